using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Notes members of the arbiter that run a release of etcd whose reads can be stale.</summary>
internal sealed class EtcdConcerns(IServiceProvider services, TimeProvider time) : BackgroundService, IConcernSource
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    private volatile Concern[] _concerns = [];

    public static void AddTo(IServiceCollection services) => services.AddSingleton<EtcdConcerns>()
        .AddSingleton<IConcernSource>(provider => provider.GetRequiredService<EtcdConcerns>())
        .AddHostedService(provider => provider.GetRequiredService<EtcdConcerns>());

    /// <inheritdoc/>
    public IEnumerable<Concern> Read() => _concerns;

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        (services.GetService<ArbiterPair>()?.City ?? services.GetService<IArbiter>()) is EtcdArbiter etcd
            ? new Periodic(Period, time) { RunsAtOnce = true }.RunAsync(stop => CheckAsync(etcd, stop), stoppingToken)
            : Task.CompletedTask;

    private async Task CheckAsync(EtcdArbiter etcd, CancellationToken stop)
    {
        try
        {
            _concerns = [.. (await etcd.ReadVersionsAsync(stop)).Distinct().SelectMany(Of)];
        }
        catch (JsonException)
        {
            // It is no etcd, which the silo's own requests report.
        }
    }

    private static IEnumerable<Concern> Of(string version)
    {
        if (EtcdVersions.UpdateOf(version) is { } update)
            yield return new(
                "ArbiterOutdated", version, $"has an arbiter on etcd {version}, which can serve a stale read after a pause",
                $"update its members to {update} or later, one at a time", IsCurrent: false, TimeSpan.Zero);
    }
}
