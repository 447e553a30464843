using ActiveActive.Operations.Web;
using Microsoft.AspNetCore.SignalR;

namespace ActiveActive.Tests.Web;

/// <summary>What an application keeps in one server is named.</summary>
public sealed class WebStateReportTests
{
    [Fact]
    public void Application_WithItsDefaults_IsWarnedOfItsSessionAndHubAndOnceDeployedOfItsKeys()
    {
        Assert.Equal(["session", nameof(Talk)], WarnedOf(_ => { }, isDeployed: false));
        Assert.Equal(["data-protection", "session", nameof(Talk)], WarnedOf(_ => { }, isDeployed: true));
    }

    [Fact]
    public void Application_WithTheCacheAndABackplane_IsNot() => Assert.Empty(WarnedOf(
        services => services.AddActiveActiveCache().AddSingleton(typeof(HubLifetimeManager<>), typeof(Backplane<>)), isDeployed: false));

    [Theory]
    [InlineData("web:other", 2, "warning: web session: Users lose it")]
    [InlineData("web:session", 0, "web       session: in one server's memory")]
    public void FrontEnd_WithASessionInMemory_FailsTheCheckUnlessThatIsIntended(string intended, int code, string line)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("ActiveActive:Sharing:SiteLocal:0", intended)]).Build();
        var services = new ServiceCollection().AddLogging().AddDistributedMemoryCache().AddSession().AddActiveActiveClient(settings);
        using var provider = services.BuildServiceProvider();

        var result = provider.GetRequiredService<FrontEndReport>().Check();

        Assert.Equal(code, result.Code);
        Assert.Contains(result.Lines, one => one.StartsWith(line, StringComparison.Ordinal));
        Assert.Equivalent(new { HasConnections = false }, result.Facts!());
    }

    /// <summary>O14.</summary>
    [Fact]
    public async Task FrontEnd_WithASessionAndKeysOfItsOwn_StartsOnlyIfBothAreIntended()
    {
        var refused = await Assert.ThrowsAsync<ActiveActive.Operations.ConfigurationException>(() => StartAsync());
        await StartAsync("Sharing:SiteLocal:0=web:session", "Sharing:SiteLocal:1=web:data-protection");

        Assert.Equal(["web data-protection", "web session"], refused.Problems.Select(problem => problem.Key));

        static async Task StartAsync(params string[] settings)
        {
            await using var provider = new ServiceCollection().AddLogging().AddDistributedMemoryCache().AddSession()
                .AddActiveActiveClient(new ConfigurationBuilder().AddCommandLine(settings).Build()).BuildServiceProvider();
            await provider.GetRequiredService<FrontEndReport>().StartAsync(TestContext.Current.CancellationToken);
        }
    }

    private static string[] WarnedOf(Action<IServiceCollection> add, bool isDeployed)
    {
        var services = new ServiceCollection().AddLogging().AddDistributedMemoryCache().AddSession();
        services.AddSignalR();
        add(services);
        using var provider = services.BuildServiceProvider();
        var report = WebStateReport.Read(services, provider, assemblies: [], isDeployed);
        return [.. report.Where(part => part.Warning is not null).Select(part => part.Name)];
    }

    private sealed class Backplane<THub>(ILogger<DefaultHubLifetimeManager<THub>> logger) : DefaultHubLifetimeManager<THub>(logger)
        where THub : Hub;
}
