using System.Diagnostics;
using ActiveActive.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

[assembly: AssemblyFixture(typeof(TestHosts))]

namespace ActiveActive.Tests;

/// <summary>Keeps every silo of this process, however its test builds it, from slowing down the other tests.</summary>
/// <remarks>Orleans collects the whole heap as it builds a silo. So each test pays for what all hosts hold, running or leaked.</remarks>
public sealed class TestHosts : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private readonly IDisposable _subscription;

    public TestHosts() => _subscription = DiagnosticListener.AllListeners.Subscribe(this);

    public void OnNext(DiagnosticListener value)
    {
        // Each host has a listener of its own, and ends the subscription when it is built.
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilding", Value: IHostBuilder host })
            host.ConfigureServices(services =>
            {
                if (services.Any(service => service.ServiceType == typeof(Orleans.Runtime.Silo)))
                    services.AddHostedService<FailedStart>().PostConfigure<GrainDirectoryOptions>(Shrink);
            });
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _subscription.Dispose();

    /// <summary>The default sets 18 MB aside.</summary>
    private static void Shrink(GrainDirectoryOptions options)
    {
        if (options.CacheSize == GrainDirectoryOptions.DEFAULT_CACHE_SIZE) options.CacheSize = 10_000;
    }

    /// <summary>Stops a silo that failed to start: its grain directory would spin for ever. It is the last service to be started.</summary>
    private sealed class FailedStart(Orleans.Runtime.Silo silo) : IHostedService, IAsyncDisposable
    {
        private bool _hasStarted;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _hasStarted = true;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            if (!_hasStarted)
                await silo.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
