using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// One silo's budget for reads that nobody has asked for: the scrub, and the recount of digests after its store has restarted. Separate
/// from the budget of repairs, which must not wait for it. Thread-safe.
/// </summary>
internal sealed class BackgroundReads(IOptions<ReplicationOptions> options, ReplicationMetrics metrics, TimeProvider time) : IDisposable
{
    /// <summary>States of one page of the scrub, which are read without a pause.</summary>
    public const int ScrubbedAtOnce = 256;

    public RepairPace Pace { get; } = new(
        options.Value.AntiEntropy.PartitionsAtOnce, options.Value.AntiEntropy.ScrubStatesPerSecond,
        options.Value.AntiEntropy.ScrubBytesPerSecond, time);

    /// <summary>Waits to pay for states that were read.</summary>
    public Task ScrubbedAsync(int states, long bytes, CancellationToken cancellationToken)
    {
        metrics.ReadInBackground("scrub", states, bytes);
        return Pace.SpendAsync(0, states, bytes, cancellationToken);
    }

    /// <summary>Waits to pay for states of which only the digests were read.</summary>
    public Task RecountedAsync(int states, CancellationToken cancellationToken)
    {
        metrics.ReadInBackground("recount", states, 0);
        return states == 0 ? Task.CompletedTask : Pace.SpendAsync(states, 0, 0, cancellationToken);
    }

    public void Dispose() => Pace.Dispose();
}
