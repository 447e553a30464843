using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Arbitration;

/// <summary>Whether this silo can own state: it reaches the arbiter and serves the groups recorded as its own.</summary>
internal sealed class StrongStateHealthCheck(IOwnership engine) : IHealthCheck
{
    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var snapshot = engine.Reports.Snapshot();
        var timings = engine.Options.Timings;
        if (engine.Stores.Each.Select(store => DurableStrongStore.Behind(store)?.Admission.Mismatch).Max() is { } mismatch)
            return Task.FromResult(HealthCheckResult.Unhealthy(mismatch));
        if (snapshot.Age > timings.HolderSpan || engine.IsArbiterAway)
        {
            // Not unready: everything else still works, and an arbiter outage would take every silo of every site out of service.
            return Task.FromResult(HealthCheckResult.Degraded(snapshot.Groups.Any(group => group.IsOwnerLive)
                ? "the arbiter takes no renewals: a second fault would stop strong state."
                : "the arbiter has not responded for a full lease: strong state is closed here."));
        }

        if (engine.Trouble is { } trouble)
            return Task.FromResult(HealthCheckResult.Degraded($"the ownership state machine had to restart: {trouble}"));
        if (snapshot.Groups.Count != engine.Groups)
            return Task.FromResult(
                new HealthCheckResult(
                    // Groups may yet be created, but their number never changes.
                    snapshot.Groups.Count == 0 ? HealthStatus.Degraded : HealthStatus.Unhealthy,
                    $"{snapshot.Groups.Count} groups are recorded and Strong:Groups is {engine.Groups}: create "
                    + $"them, or correct the option."));
        var nobody = snapshot.Groups.Count(g => !g.IsOwnerLive);
        var members = engine.Reports.CountMembers();
        var single = snapshot.Groups.Count(g => g.InSync.Count < members);
        return Task.FromResult(nobody + single == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded($"{nobody} groups have no live owner, {single} lack a store in their in-sync set."));
    }
}
