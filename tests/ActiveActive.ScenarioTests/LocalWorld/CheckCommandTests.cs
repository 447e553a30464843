using System.CommandLine;
using ActiveActive.LocalWorld.Commands;

namespace ActiveActive.Tests.LocalWorld;

/// <summary><c>activeactive check</c>, on the shop's silo.</summary>
public sealed class CheckCommandTests
{
    private static readonly string Shop = Path.Combine(AppContext.BaseDirectory, "Silo.dll");

    [Theory]
    [InlineData("Sharing:Import=None", 0, "CartGrain: active in each site")]
    [InlineData("Orleans:Streaming:chat:ProviderType=Memory", 2, "warning: stream chat")]
    [InlineData("Sharing:SiteLocal:0=Shop.Grain", 1, "Did you mean 'Shop.Grains'?")]
    [InlineData("Sharing:Default=Sideways", 1, "Sideways")]
    [InlineData("--strict", 1, "write KEY=VALUE")]
    public async Task Check_OfTheShop_ReportsWithoutTouchingItsStores(string setting, int code, string expected)
    {
        using var store = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        store.Start();
        var members = Path.Combine(TestFolder.Create(), "members.db");

        var told = await CheckAsync(
            Shop, "--timeout", "10m", "Silo:Site=a", "Replication:Enabled=false", $"Store:ConnectionString={store.LocalEndpoint}",
            "Membership:Invariant=System.Data.SQLite", $"Membership:ConnectionString=Data Source={members}", setting);

        Assert.True(told.Code == code && told.Text.Contains(expected, StringComparison.Ordinal), $"{told}");
        Assert.False(store.Pending() || File.Exists(members));
    }

    [Theory]
    [InlineData("", "no such file")]
    [InlineData("App.dll", "class library")]
    [InlineData("App.dll App.runtimeconfig.json", "AddActiveActiveSilo")]
    [InlineData("App.dll App.runtimeconfig.json ActiveActive.Orleans.dll", "older release")]
    public async Task Check_OfWhatCannotReport_SaysWhy(string files, string expected)
    {
        var folder = TestFolder.Create();
        foreach (var file in files.Split(' ', StringSplitOptions.RemoveEmptyEntries)) File.Copy(Shop, Path.Combine(folder, file));

        var (code, text) = await CheckAsync(Path.Combine(folder, "App.dll"));

        Assert.Equal(1, code);
        Assert.Contains(expected, text, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Text)> CheckAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        var code = await CheckCommand.Create().Parse(arguments).InvokeAsync(
            new InvocationConfiguration { Output = text, Error = text, ProcessTerminationTimeout = null },
            TestContext.Current.CancellationToken);
        return (code, text.ToString());
    }
}
