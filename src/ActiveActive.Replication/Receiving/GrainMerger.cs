using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>
/// Delivers other sites' writes to grain states. A grain active in this silo gets them without a message; <see cref="GrainReach"/> handles
/// all others.
/// </summary>
internal sealed class GrainMerger(
    StoreConnection connection, PartitionAssignment assignment, ReplicaDirectory directory, StandIns standIns, SilentGrains silentGrains,
    IGrainFactory grains, GrainPropertiesResolver types)
{
    /// <summary>Merges deltas of one state of one grain, in order.</summary>
    /// <param name="grain">Type and key.</param>
    /// <param name="state">Name of the state.</param>
    /// <param name="deltas">The deltas.</param>
    /// <param name="incarnation">The local store incarnation they must be durable under; null for any.</param>
    /// <param name="isWhole">Whether this is another site's full state in one delta, so it need not be asked again.</param>
    /// <returns>The outcome of each.</returns>
    /// <exception cref="Exception">The store did not answer; retry.</exception>
    public async Task<MergeAnswer[]> MergeAsync(
        string grain, string state, EncodedDelta[] deltas, string? incarnation = null, bool isWhole = false)
    {
        if (incarnation is null && !silentGrains.Has(grain) && directory.Find(grain, state)?.TryMergeAsync(deltas) is { } here)
        {
            if (await silentGrains.IsAnsweredAsync(here)) return await here;
            silentGrains.Add(grain);
        }

        if (Reach(grain) is not { } reached) return [.. deltas.Select(_ => MergeAnswer.NoSuchState)];
        if (isWhole) MissingStates.SendWithCall(connection.Keys.Grain(grain, state).ToString(), deltas[0]);
        return await reached.Merge(state, deltas, incarnation);
    }

    /// <summary>The replicated states of a grain; null when no silo has its type.</summary>
    public IReplicaExtension? Reach(string grain) =>
        GrainId.TryParse(grain, null, out var id) && types.TryGetGrainProperties(id.Type, out _) ? new GrainReach(this, id, grain) : null;

    /// <summary>Asks the grain or its stand-in, as <see cref="GrainReach"/> says.</summary>
    public async Task<T> AskAsync<T>(
        GrainId id, string grain, string state, Func<IReplicaExtension, Task<T>> askGrain, Func<IReplica, Task<T>> askState)
    {
        // Its class is in other silos only.
        if (standIns.KindOf(id.Type, state) is not { } kind) return await AskGrainAsync();
        // New activations then land here and wait for the stand-in, so one check for others is enough.
        var comesHere = kind.IsPlaced && assignment.IsPlacedHere(connection.Keys.PartitionFor(grain));
        if (!silentGrains.Has(grain) && !(comesHere && standIns.Has(grain, state)) && await IsActiveAsync(id, grain, state))
        {
            var asked = AskGrainAsync();
            if (await silentGrains.IsAnsweredAsync(asked) && !IsApplicationsFault(asked)) return await asked;
            silentGrains.Add(grain);
        }

        var answer = await AskStandInAsync(id, grain, state, kind, askState);
        // A grain that was activated meanwhile may have read the store before the merge.
        if (directory.Find(grain, state) is { } here) here.Doubt();
        else if (!comesHere && !silentGrains.Has(grain) && await IsActiveAsync(id, grain, state))
            await silentGrains.IsAnsweredAsync(AskGrainAsync());
        return answer;

        Task<T> AskGrainAsync() => askGrain(grains.GetGrain(id).AsReference<IReplicaExtension>());
    }

    private async Task<T> AskStandInAsync<T>(GrainId id, string grain, string state, StandIns.Kind kind, Func<IReplica, Task<T>> ask)
    {
        while (true)
        {
            var standIn = standIns.Get(id, grain, state, kind);
            try
            {
                if (await standIn.TryAskAsync(ask) is not (true, var answer)) continue;
                standIns.Weigh(grain, state, standIn);
                return answer;
            }
            catch
            {
                standIns.Drop(grain, state, standIn);
                throw;
            }
        }
    }

    /// <summary>Whether the grain is active in this cluster, as far as its directory knows.</summary>
    private async Task<bool> IsActiveAsync(GrainId id, string grain, string state)
    {
        if (directory.Find(grain, state) is { } here) return here.IsActive;
        // A grain may have strong state too, and then run in another site.
        RequestContext.Set(HiddenContext.OwnSiteOnly, true);
        try
        {
            return await grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grains.GetGrain(id)) is not null;
        }
        catch (ArgumentException)
        {
            // Orleans cannot look up a generic grain. Call it, which activates it if needed.
            return true;
        }
        catch (Exception error) when (error is OrleansException or TimeoutException)
        {
            // Membership is changing. If the grain is active, it finds out by itself within its maximum memory age.
            return false;
        }
    }

    /// <summary>Whether the failure is the grain's own. A store failure would hit a stand-in too.</summary>
    private static bool IsApplicationsFault(Task asked) =>
        asked.Exception?.InnerException is { } error && error is not (ActiveActiveException or OperationCanceledException);
}

/// <summary>
/// The replicated states of one grain, wherever it is. An active grain merges by itself, so that its callers see the result at once. An
/// inactive grain stays inactive and a <see cref="StandIn"/> merges for it, so merges do not depend on whether the application can
/// activate it (G7). The stand-in also takes over when an active grain does not answer, because its code blocks or its activation hangs.
/// </summary>
/// <remarks>Every request here is safe to repeat.</remarks>
internal sealed class GrainReach(GrainMerger merger, GrainId id, string grain) : IReplicaExtension
{
    public Task<MergeAnswer[]> Merge(string state, EncodedDelta[] deltas, string? incarnation) => merger.AskAsync(
        id, grain, state, there => there.Merge(state, deltas, incarnation), here => here.MergeAsync(deltas, incarnation));

    public Task<bool> Restore(string state, EncodedDelta replay) => merger.AskAsync(
        id, grain, state, there => there.Restore(state, replay), here => here.RestoreAsync(replay.Schema, replay.Bytes));

    public Task<BuriedGrain?> Bury(string state, string incarnation, long retired) => merger.AskAsync(
        id, grain, state, there => there.Bury(state, incarnation, retired), here => here.BuryAsync(incarnation, retired));

    public Task Forget(string state, string incarnation, long retired) => merger.AskAsync(
        id, grain, state,
        async there =>
        {
            await there.Forget(state, incarnation, retired);
            return true;
        },
        async here =>
        {
            await here.ForgetAsync(incarnation, retired);
            return true;
        });
}

/// <summary>
/// Active grains that did not take a merge: their code blocks, or their activation fails or hangs. They are skipped for 30 s, and merges
/// reach them through the store. Thread-safe.
/// </summary>
internal sealed partial class SilentGrains(TimeProvider time, ReplicationMetrics metrics, ILogger<SilentGrains> logger)
{
    /// <summary>More than ever hang at once; any beyond it are waited for every time.</summary>
    private const int Most = 10_000;

    /// <summary>Maximum named in reports.</summary>
    public const int MostRead = 16;

    /// <summary>Minimum time a grain gets. The rest of the delivery waits meanwhile.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, long> _since = new(StringComparer.Ordinal);
    private volatile Limit? _limit;
    private int _count;

    /// <summary>Whether a grain was silent recently.</summary>
    public bool Has(string grain)
    {
        // Called for every merge.
        if (Volatile.Read(ref _count) == 0 || !_since.TryGetValue(grain, out var since)) return false;
        if (time.GetElapsedTime(since) < Memory) return true;
        if (_since.TryRemove(new(grain, since))) Interlocked.Decrement(ref _count);
        return false;
    }

    public void Add(string grain)
    {
        metrics.Silent(GrainTypes.Of(grain));
        if (Volatile.Read(ref _count) >= Most || !_since.TryAdd(grain, time.GetTimestamp())) return;
        Interlocked.Increment(ref _count);
        LogSilent(logger, grain);
    }

    /// <summary>Some of them.</summary>
    public string[] Read() => Volatile.Read(ref _count) == 0 ? [] : [.. _since.Keys.Where(Has).Take(MostRead)];

    /// <summary>Waits for an answer, for one to two seconds; one timer serves all who wait.</summary>
    /// <returns>Whether it answered, even with a failure.</returns>
    public async ValueTask<bool> IsAnsweredAsync(Task asked)
    {
        if (asked.IsCompleted) return true;
        var now = time.GetTimestamp();
        if (_limit is not { } limit || time.GetElapsedTime(limit.Begun, now) > Patience)
            _limit = limit = new Limit(now, Task.Delay(2 * Patience, time));
        return await Task.WhenAny(asked, limit.Reached) == asked;
    }

    private sealed record Limit(long Begun, Task Reached);

    [LoggerMessage(1, LogLevel.Warning,
        "{Grain} is active but does not accept another site's writes, so they are stored without it: its code blocks, or its activation "
        + "fails or hangs")]
    private static partial void LogSilent(ILogger logger, string grain);
}
