using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Shop;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Replication;

/// <summary>A gateway of site A, and the client's commands against its admin listener.</summary>
internal sealed class AdminGateway : IAsyncDisposable
{
    private readonly GatewayHost _host;
    private readonly string _folder;

    private AdminGateway(GatewayHost host, string folder)
    {
        (_host, _folder) = (host, folder);
        Http = new HttpClient { BaseAddress = new Uri(host.Admin.Urls.Single()) };
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", OperationsKeyFile.Read(KeyFile).Text);
    }

    public HttpClient Http { get; }

    private string KeyFile => Path.Combine(_folder, "admin.key");

    public static async Task<AdminGateway> StartAsync(string service, IReadOnlyDictionary<SiteId, string> memberships)
    {
        var folder = TestFolder.Create();
        var host = ShopHost.Build(
        [
            "--Gateway:Site=a", "--Gateway:Name=gateway-a", "--Gateway:PublicUrl=http://127.0.0.1:0",
            "--Gateway:AdminUrl=http://127.0.0.1:0",
            $"--Gateway:AdminKeyFile={Path.Combine(folder, "admin.key")}", $"--Gateway:DataFolder={Path.Combine(folder, "data")}",
            "--Gateway:AttemptTimeout=00:01:00", "--Gateway:CallTimeout=00:01:00", // an operator asks once
            "--Logging:LogLevel:Default=None", "--Logging:LogLevel:Microsoft=None", "--Logging:LogLevel:Orleans=None",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=None",
            $"--Gateway:ServiceId={service}",
            .. memberships.SelectMany(site => new[]
            {
                $"--Clusters:{site.Key}:Membership:Invariant=System.Data.SQLite",
                $"--Clusters:{site.Key}:Membership:ConnectionString={site.Value}",
            }),
        ]);
        await host.StartAsync(CancellationToken.None);
        var gateway = new AdminGateway(host, folder);
        await Until.AnswerAsync("the gateway to reach all sites", gateway.ReportAsync, sites => sites.All(s => s.Report is not null));
        return gateway;
    }

    public async Task<IReadOnlyList<SiteReplication>> ReportAsync() =>
        (await Http.GetFromJsonAsync("/admin/replication", ReplicationJson.Default.ReplicationDocument))!.Sites;

    public async Task<(int Code, string Output)> RunAsync(params string[] command)
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var code = await ClientProgram.RunAsync(
            [.. command, "--admin", Http.BaseAddress!.ToString(), "--key-file", KeyFile], output, error, _ => null,
            TestContext.Current.CancellationToken);
        return (code, output + error.ToString());
    }

    /// <summary>Exit code and number of states.</summary>
    public async Task<(int Code, long States)> VerifyAsync(string wait)
    {
        var (code, output) = await RunAsync("verify", "--wait", wait, "--json");
        Assert.True(JsonElement.Parse(output).TryGetProperty("states", out var states), output);
        return (code, states.GetInt64());
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _host.DisposeAsync();
    }
}
