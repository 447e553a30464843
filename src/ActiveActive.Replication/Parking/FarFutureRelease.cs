using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Replays the events of one partition that an earlier release has parked for their stamps. Each round looks at a bounded number of them.
/// </summary>
internal sealed partial class FarFutureRelease(
    int partition, StoreConnection connection, ParkedReplay replay, IOptions<ReplicationOptions> options, TimeProvider time, ILogger logger)
{
    private const int PerRound = 16;
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly FarFutureSchedule _schedule = new(options.Value.SweepPeriod, LongestPause);

    /// <summary>One round.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task SweepAsync(PartitionCounts counts, CancellationToken cancellationToken)
    {
        var parked = counts.Parked == 0 ? [] : await connection.Store.Parking.ListAsync(partition, cancellationToken);
        foreach (var id in _schedule.Sync(parked).Take(PerRound))
            if (await connection.Store.Parking.ReadAsync(partition, id, cancellationToken) is { } content)
                _schedule.Learn(id, DueOf(ParkedEvent.Decode(content.Span)));
        foreach (var id in _schedule.Due(time.GetUtcNow(), PerRound)) await TryAsync(id, cancellationToken);
    }

    private async Task TryAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            // Any other reason for refusal is left to an operator; the partition's next owner may try once more.
            if ((await replay.ReplayAsync(partition, id, cancellationToken)).Fate == ParkedFate.Parked)
                _schedule.Refused(id, time.GetUtcNow());
        }
        catch (Exception error) when (error is ActiveActiveException or TimeoutException or OrleansException)
        {
            _schedule.Refused(id, time.GetUtcNow());
            LogNotReleased(logger, partition, id, error.Message);
        }
    }

    private DateTimeOffset? DueOf(ParkedEvent? parked) => parked?.Reason == nameof(MergeAnswer.FarFuture) ? time.GetUtcNow() : null;

    [LoggerMessage(1, LogLevel.Warning, "partition {Partition}: parked event {Id} could not be replayed now: {Reason}")]
    private static partial void LogNotReleased(ILogger logger, int partition, string id, string reason);
}

/// <summary>
/// Schedules automatic retries for a partition's parked events whose stamps were too far ahead of this site's clock. Pure.
/// </summary>
/// <remarks>While a silo of an earlier release hosts the grain and refuses it again, retries back off by doubling.
/// Holds one small entry per parked event. Not thread-safe.</remarks>
internal sealed class FarFutureSchedule(TimeSpan firstPause, TimeSpan longestPause)
{
    private readonly Backoff _retries = new(firstPause, longestPause);
    private readonly Dictionary<string, Entry> _known = new(StringComparer.Ordinal);

    /// <summary>Sets the parked events; forgets all others.</summary>
    /// <returns>Those not yet examined.</returns>
    public IReadOnlyList<string> Sync(IReadOnlyCollection<string> parked)
    {
        if (_known.Count > 0)
        {
            var there = parked.ToHashSet(StringComparer.Ordinal);
            foreach (var gone in _known.Keys.Where(id => !there.Contains(id)).ToArray()) _known.Remove(gone);
        }

        return [.. parked.Where(id => !_known.ContainsKey(id))];
    }

    /// <summary>Records when an event may first be accepted; null for no automatic retry.</summary>
    public void Learn(string id, DateTimeOffset? due) => _known[id] = new Entry(due, Refusals: 0);

    /// <summary>The events due now, most overdue first.</summary>
    public IReadOnlyList<string> Due(DateTimeOffset now, int most) =>
        [.. _known.Where(e => e.Value.Due <= now).OrderBy(e => e.Value.Due).ThenBy(e => e.Key, StringComparer.Ordinal).Take(most)
            .Select(e => e.Key)];

    /// <summary>An event was retried and its stamp is still too far ahead.</summary>
    public void Refused(string id, DateTimeOffset now)
    {
        if (!_known.TryGetValue(id, out var entry)) return;
        var refusals = entry.Refusals + 1;
        _known[id] = new Entry(now + _retries.After(refusals), refusals);
    }

    private readonly record struct Entry(DateTimeOffset? Due, int Refusals);
}
