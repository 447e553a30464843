using System.Diagnostics.CodeAnalysis;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Merges another site's delta into an activation's state, and maps each kind of failure to an answer.</summary>
internal static partial class RemoteMerges
{
    public static async Task<MergeAnswer> MergeAsync<T>(ReplicatedStateFacet<T> facet, EncodedDelta delta)
        where T : class, IDotStore<T>
    {
        if (!TryDecode(facet, delta.Schema, delta.Bytes, out var decoded, out var refusal)) return refusal;
        try
        {
            await facet.Loader.LoadAsync();
        }
        catch (SchemaTooNewException)
        {
            // Newer code ran here and was rolled back. The event waits for its return, without holding up other grains' events.
            return MergeAnswer.SchemaTooNew;
        }
        catch (SiteUnavailableException error) when (error.InnerException is FormatException)
        {
            // The stored state is damaged. Other grains must not wait for this one.
            LogUndecodable(facet.Logger, facet.Context.GrainId, facet.Name, error.Message);
            return MergeAnswer.Undecodable;
        }
        catch (SiteUnavailableException error) when (error.InnerException is SiteLinkException { Error: SiteLinkError.ResponseTooLarge })
        {
            // Nor for a missing state that does not fit the site link.
            return MergeAnswer.TooLarge;
        }

        Observe(facet, decoded);
        try
        {
            // All are queued before the first is awaited, so that no retry gets between them.
            var outcomes = await Task.WhenAll(Array.ConvertAll(PortionsOf(delta, facet.Shared.Limits), operations =>
            {
                var change = new AwaitedMerge<T>(decoded, facet.Loader) { Operations = operations };
                facet.Enqueue(change);
                return change.Task;
            }));
            return outcomes[0] == ChangeOutcome.Applied ? MergeAnswer.Applied : MergeAnswer.AlreadyApplied;
        }
        catch (Exception error) when (error is StateTooLargeException or CausalGapException)
        {
            return MergeAnswer.TooLarge;
        }
        catch (Exception error)
            when (error is not (StoreException or SiteUnavailableException or OutcomeUnknownException or OverloadedException))
        {
            // Thrown by the state's own type. Store failures are transient, so they propagate and are retried.
            LogMergeFailed(facet.Logger, error, facet.Context.GrainId, facet.Name);
            return MergeAnswer.MergeFailed;
        }
    }

    /// <summary>
    /// A delta's operations as the writes can take them; at least one portion. Each is merged with the delta, so that none is remembered
    /// without its write.
    /// </summary>
    public static OperationSlot[][] PortionsOf(EncodedDelta delta, ReplicaLimits limits) =>
        delta.Operations.IsEmpty ? [[]] : [.. SentOperations.Decode(delta.Operations.Span).Chunk(limits.OperationsPerMerge)];

    /// <summary>
    /// Shows the grain's clock what is about to be merged. A stamp that is too far ahead is merged all the same: it wins only over
    /// concurrent writes, as it would if it were held back, and later writes may depend on it.
    /// </summary>
    public static void Observe<T>(ReplicatedStateFacet<T> facet, Causal<T> delta) where T : class, IDotStore<T>
    {
        if (!facet.Replica.Accepts(delta.Value.LatestStamp, facet.Shared.Time.GetUtcNow()) && facet.Shared.Merges.IsClockWarningDue())
            LogClockAhead(facet.Logger, facet.Context.GrainId, facet.Name, facet.Shared.Limits.MaxClockAhead);
    }

    public static bool TryDecode<T>(
        ReplicatedStateFacet<T> facet, int schema, ReadOnlyMemory<byte> delta, [NotNullWhen(true)] out Causal<T>? decoded,
        out MergeAnswer refusal) where T : class, IDotStore<T>
    {
        (decoded, refusal) = (null, MergeAnswer.SchemaTooNew);
        if (schema > facet.Schema) return false;
        try
        {
            decoded = Causal<T>.Decode(delta, facet.Shared.Limits.Decoding, isOlder: schema < facet.Schema);
            return true;
        }
        catch (CrdtFormatException error)
        {
            LogUndecodable(facet.Logger, facet.Context.GrainId, facet.Name, error.Message);
            refusal = MergeAnswer.Undecodable;
            return false;
        }
    }

    [LoggerMessage(2, LogLevel.Error, "{Grain}/{State}: a delta of another site cannot be decoded: {Reason}")]
    private static partial void LogUndecodable(ILogger logger, GrainId grain, string state, string reason);

    [LoggerMessage(5, LogLevel.Warning,
        "{Grain}/{State}: another site's write is stamped more than {Limit} ahead of this clock (Replication:MaxClockAhead). One of the "
        + "clocks is wrong, or was; until they agree, the one ahead wins every conflict")]
    private static partial void LogClockAhead(ILogger logger, GrainId grain, string state, TimeSpan limit);

    [LoggerMessage(3, LogLevel.Error, "{Grain}/{State}: merging a delta of another site threw")]
    private static partial void LogMergeFailed(ILogger logger, Exception error, GrainId grain, string state);
}

/// <summary>Reports what merges find: conflicts, and clocks that are ahead. One per silo. Thread-safe.</summary>
internal sealed class MergeReporter(ReplicationPeers peers, ReplicationLags lags, TimeProvider time)
{
    private long _clockWarnedAt;

    /// <summary>Counts the conflicts that a committed write has found.</summary>
    public void Count(string grain, ConflictEntries conflicts)
    {
        foreach (var conflict in conflicts.Found)
        {
            var (kept, other) = (conflict.Kept.Dot.Life.Site, conflict.Other.Dot.Life.Site);
            // A removal names no site.
            var peer = new[] { kept, other }.Concat(peers.All).FirstOrDefault(site => !site.IsNone && site != peers.OwnSite, other);
            if (!conflict.LosesNothing) lags.Conflict(peer, GrainTypes.Of(grain));
        }
    }

    /// <summary>True at most once a minute: a wrong clock stamps every write of its site.</summary>
    public bool IsClockWarningDue()
    {
        var last = Volatile.Read(ref _clockWarnedAt);
        return (last == 0 || time.GetElapsedTime(last) >= TimeSpan.FromMinutes(1))
            && Interlocked.CompareExchange(ref _clockWarnedAt, time.GetTimestamp(), last) == last;
    }
}

/// <summary>
/// Outcome of a delta at its grain. All but the first two mean that it cannot be applied now, however often it is retried.
/// </summary>
[GenerateSerializer]
public enum MergeAnswer
{
    /// <summary>It is part of the durable state now.</summary>
    Applied = 0,

    /// <summary>It was part of the durable state already.</summary>
    AlreadyApplied = 1,

    /// <summary>Its bytes are not a delta of this state.</summary>
    Undecodable = 2,

    /// <summary>A silo of an earlier release found its stamp too far ahead of its clock.</summary>
    FarFuture = 3,

    /// <summary>It was written by newer code.</summary>
    SchemaTooNew = 4,

    /// <summary>The grain has no such state, or there is no such grain.</summary>
    NoSuchState = 5,

    /// <summary>The merged state would be too large, or have too many gaps.</summary>
    TooLarge = 6,

    /// <summary>Merging it threw.</summary>
    MergeFailed = 7,
}
