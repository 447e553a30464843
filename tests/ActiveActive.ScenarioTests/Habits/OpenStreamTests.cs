using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace ActiveActive.Tests.Habits;

/// <summary>S12: a request that never ends, at a silo that stops.</summary>
public sealed class OpenStreamTests
{
    [Fact]
    public async Task Stop_WithAnOpenStream_EndsItAndLetsGrainsSave()
    {
        var stream = new EndlessStream();
        await using var sites = await ScriptedSites.StartAsync(
            silo => silo.Services.AddHostedService<ShortShares>()
                .Configure<KestrelServerOptions>(kestrel => kestrel.Listen(IPAddress.Loopback, 0))
                .Insert(0, ServiceDescriptor.Singleton<IStartupFilter>(stream)),
            silos: 1);
        var hasSaved = false;
        await sites.B.Grains.Script<Bare>("x").ReadAsync(g => g.OnDeactivate = () => Task.FromResult(hasSaved = true));
        using var browser = new HttpClient { Timeout = LastResort.Limit };
        var server = sites.B.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Last();
        var request = browser.GetAsync(new Uri(server + EndlessStream.Path), TestContext.Current.CancellationToken);
        await await Task.WhenAny(stream.Opened.WaitAsync(), request);

        await sites.B.StopAsync(TestContext.Current.CancellationToken);

        await Assert.ThrowsAsync<HttpRequestException>(() => request);
        Assert.True(hasSaved);
    }

    private sealed class EndlessStream : IStartupFilter
    {
        public const string Path = "/events";

        public Signal Opened { get; } = new();

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Map(Path, events =>
            events.Run(context =>
            {
                Opened.TrySetResult();
                return new Signal().Task.WaitAsync(context.RequestAborted);
            })));
    }

    /// <summary>The host has set its deadline by then. So the shares are short, and a busy machine has minutes for the rest.</summary>
    private sealed class ShortShares(IOptions<HostOptions> host) : IHostedLifecycleService
    {
        public Task StoppingAsync(CancellationToken cancellationToken)
        {
            host.Value.ShutdownTimeout = TimeSpan.FromSeconds(1);
            return Task.CompletedTask;
        }

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
