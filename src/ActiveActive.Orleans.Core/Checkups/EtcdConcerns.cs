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
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if ((services.GetService<ArbiterPair>()?.City ?? services.GetService<IArbiter>()) is not EtcdArbiter etcd) return;
        using var timer = new PeriodicTimer(Period, time);
        do
        {
            try
            {
                _concerns = [.. (await etcd.ReadVersionsAsync(stoppingToken)).Distinct().SelectMany(Of)];
            }
            catch (JsonException)
            {
                // It is no etcd, which the silo's own requests report.
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private static IEnumerable<Concern> Of(string version)
    {
        if (EtcdVersions.UpdateOf(version) is { } update)
            yield return new(
                "ArbiterOutdated", version, $"has an arbiter on etcd {version}, which can serve a stale read after a pause",
                $"update its members to {update} or later, one at a time", IsCurrent: false, TimeSpan.Zero);
    }
}
