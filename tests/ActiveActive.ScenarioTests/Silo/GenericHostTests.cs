using System.Net;
using ActiveActive.Silo.Streams;
using ActiveActive.SiteLink;
using ActiveActive.Tests.Testing;

namespace ActiveActive.Tests.Silo;

/// <summary>A silo need not be a web application.</summary>
public sealed class GenericHostTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <remarks>In development a host also validates its services.</remarks>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Worker_RegistersProvidersAfterTheCall_SharesThem_AndServesItsPages(bool isHostBuilder)
    {
        var pages = $"http://127.0.0.1:{FreePorts.Take()}";
        string[] args = ["--environment=Development", "--Sharing:Default=Strong", $"--Silo:OperationsUrl={pages}"];
        using var host = isHostBuilder ? OfHostBuilder() : OfApplicationBuilder();
        using var http = new HttpClient { BaseAddress = new(pages) };

        await host.StartAsync(Stop);

        Assert.Equal(1, (await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IVisitGrain>("tea").VisitAsync()).Count);
        Assert.Equal(["news"], host.Services.GetRequiredService<SharedStreams>().Names);
        await Until.HoldsAsync("the silo to be ready", async () => await AskAsync("readyz") == HttpStatusCode.OK ? null : "it is not");
        Assert.Contains("activeactive_", await http.GetStringAsync(new Uri("metrics", UriKind.Relative), Stop), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, await AskAsync("elsewhere"));
        Assert.NotEqual(HttpStatusCode.OK, await AskAsync("dashboard"));
        await host.StopAsync(Stop);
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync("healthz"));

        IHost OfHostBuilder() => Host.CreateDefaultBuilder(args).ConfigureLogging(logs => logs.ClearProviders())
            .AddActiveActiveSilo().UseOrleans(silo => new VisitConfigurator().Configure(silo)).Build();

        IHost OfApplicationBuilder()
        {
            var builder = Host.CreateApplicationBuilder(args);
            builder.Logging.ClearProviders();
            builder.AddActiveActiveSilo().UseOrleans(silo => new VisitConfigurator().Configure(silo));
            return builder.Build();
        }

        async Task<HttpStatusCode> AskAsync(string page)
        {
            using var response = await http.GetAsync(new Uri(page, UriKind.Relative), Stop);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Workers_OneWithAWebServerOfItsOwn_AreLinkedOverTls_AndThatServerKeepsItsAddress()
    {
        using TestSilo a = new("a"), b = new("b");
        var files = SiteLinkCertificateFiles.Ensure(
            Path.Combine(a.Folder, "certs"), [SiteId.Parse("a"), SiteId.Parse("b")], ["127.0.0.1"], TimeProvider.System);
        var own = $"http://127.0.0.1:{FreePorts.Take()}";
        using var worker = Describe(a, b).Build();
        using var web = Describe(b, a)
            .ConfigureWebHostDefaults(server => server.UseUrls(own).Configure(app => app.Run(http => http.Response.WriteAsync("own"))))
            .Build();
        using var http = new HttpClient();

        await Task.WhenAll(worker.StartAsync(Stop), web.StartAsync(Stop));

        foreach (var host in new[] { worker, web })
            await host.Services.GetRequiredService<ISiteLink>().Peers.Single().WaitForConnectionAsync(Stop)
                .WaitAsync(LastResort.Limit, Stop);
        Assert.Equal("own", await http.GetStringAsync(new Uri($"{own}/healthz"), Stop));
        Assert.Contains("alive", await http.GetStringAsync(new Uri($"{b.OperationsUrl}/healthz"), Stop), StringComparison.Ordinal);
        await Task.WhenAll(worker.StopAsync(Stop), web.StopAsync(Stop));

        IHostBuilder Describe(TestSilo silo, TestSilo peer)
        {
            var keys = files[SiteId.Parse(silo["Silo:Site"])];
            silo["SiteLink:ListenUrl"] = silo.LinkUrl;
            silo["SiteLink:CertificateFile"] = keys.CertificateFile;
            silo["SiteLink:PrivateKeyFile"] = keys.PrivateKeyFile;
            silo["SiteLink:AuthorityFile"] = keys.AuthorityFile;
            silo[$"SiteLink:Peers:{peer["Silo:Site"]}:0"] = peer.LinkUrl;
            return Host.CreateDefaultBuilder(silo.Arguments).ConfigureLogging(logs => logs.ClearProviders()).AddActiveActiveSilo();
        }
    }
}
