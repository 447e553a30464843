using System.Net.Http.Headers;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Shop;
using ActiveActive.Operations;
using ActiveActive.Tests.Traffic;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Gateway;

/// <summary>A gateway on real sockets in this process, in a folder of its own.</summary>
internal sealed class RunningGateway : IAsyncDisposable
{
    private static readonly SocketsHttpHandler Handler =
        new() { UseCookies = false, AllowAutoRedirect = false, Expect100ContinueTimeout = LastResort.Limit };

    private RunningGateway(GatewayHost host, string folder)
    {
        Host = host;
        Folder = folder;
        Key = OperationsKeyFile.Read(Path.Combine(folder, "admin.key"));
        Public = new HttpClient(Handler, disposeHandler: false) { BaseAddress = new Uri(host.Public.Urls.Single()) };
        Admin = new HttpClient(Handler, disposeHandler: false)
        {
            BaseAddress = new Uri(host.Admin.Urls.Single()),
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", Key.Text) },
        };
    }

    public GatewayHost Host { get; }

    public string Folder { get; }

    public OperationsKey Key { get; }

    /// <summary>The public listener.</summary>
    public HttpClient Public { get; }

    /// <summary>The admin listener, with the key.</summary>
    public HttpClient Admin { get; }

    public ITrafficControl Traffic => Host.Public.Services.GetRequiredService<ITrafficControl>();

    /// <summary>
    /// Starts a gateway at home in the first site. Calls can be made once the sites are up: see <see cref="WaitForSitesAsync"/>.
    /// </summary>
    /// <param name="sites">The sites; the first is the gateway's own.</param>
    /// <param name="folder">Folder of an earlier run; null makes a new one.</param>
    /// <param name="settings">Further settings, e.g. <c>Gateway:MaxQueuedRequests=0</c>.</param>
    public static async Task<RunningGateway> StartAsync(IReadOnlyList<IGatewaySite> sites, string? folder = null, params string[] settings)
    {
        folder ??= TestFolder.Create();
        var home = sites[0];
        string[] args =
        [
            $"--Gateway:Site={home.Site}", $"--Gateway:Name=gateway-{home.Site}", "--Gateway:PublicUrl=http://127.0.0.1:0",
            "--Gateway:AdminUrl=http://127.0.0.1:0", $"--Gateway:AdminKeyFile={Path.Combine(folder, "admin.key")}",
            $"--Gateway:DataFolder={Path.Combine(folder, $"data-{home.Site}")}", "--Logging:LogLevel:Default=None",
            "--Logging:LogLevel:Microsoft=None",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=None", "--Logging:LogLevel:Orleans=None",
            // Only the test may cut a call short, never a slow machine.
            $"--Gateway:AttemptTimeout={LastResort.Limit}", $"--Gateway:CallTimeout={LastResort.Limit}", "--Gateway:ProbeTimeout=00:01:00",
            "--Gateway:BusyLimit=1",
            .. sites.SelectMany(s => new[]
            {
                $"--Clusters:{s.Site}:ClusterId={s.ClusterId}", $"--Clusters:{s.Site}:Membership:Invariant=System.Data.SQLite",
                $"--Clusters:{s.Site}:Membership:ConnectionString=Data Source={Path.Combine(folder, "unused.db")}",
            }),
            .. settings.Select(s => $"--{s}"),
        ];
        var host = ShopHost.Build(args, (site, client) => sites.Single(s => s.Site == site).Connect(client));
        try
        {
            await host.StartAsync(TestContext.Current.CancellationToken);
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }

        return new RunningGateway(host, folder);
    }

    /// <summary>Waits until a snapshot of the traffic is as wanted.</summary>
    public Task WaitForTrafficAsync(string phase, Func<TrafficSnapshot, bool> wanted) => Traffic.WaitForAsync(phase, wanted);

    /// <summary>Waits until all sites are up.</summary>
    public Task WaitForSitesAsync() =>
        WaitForTrafficAsync("waiting for all sites to be up", s => s.Sites.All(x => x.Health == SiteHealth.Up));

    public async ValueTask DisposeAsync()
    {
        Public.Dispose();
        Admin.Dispose();
        await Host.DisposeAsync();
    }
}

/// <summary>A site that a <see cref="RunningGateway"/> can call.</summary>
internal interface IGatewaySite
{
    SiteId Site { get; }

    string ClusterId { get; }

    void Connect(IClientBuilder client);
}
