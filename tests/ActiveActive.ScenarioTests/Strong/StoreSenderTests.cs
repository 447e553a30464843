using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S2: how the writes of many groups reach the stores.</summary>
public sealed class StoreSenderTests
{
    private const int Groups = 3;

    /// <summary>However busy the machine is, no batch counts as hanging.</summary>
    private static readonly LeaseTimings WithoutResends = new()
    {
        Duration = Patient.Duration, RenewEvery = Patient.RenewEvery, StoreFreshness = Patient.StoreFreshness,
        SiteGrace = Patient.SiteGrace, PeerSilence = Patient.PeerSilence, RejoinEvery = Patient.RejoinEvery, ResendEvery = Limit / 2,
    };

    private readonly BatchingStore _own = new(new(A));
    private readonly BatchingStore _other = new(new(B));

    [Fact]
    public async Task Writes_WhileABatchIsUnderWay_ShareTheNextAtBothStores()
    {
        await using var world = await StartAsync(WithoutResends, _other);
        var (silo, keys) = (world["a-1"], await FindKeysAsync(world));
        var release = _own.HoldNext();
        var first = GrainOf(silo, keys[0]).AddAsync(1, default);
        await Until.TrueAsync("the first write to reach its store", () => _own.IsHolding);

        Task<long>[] later = [.. keys[1..].Select(key => GrainOf(silo, key).AddAsync(1, default))];
        await Until.TrueAsync(
            "the others to be submitted", () => world.Groups.All(group => silo.Engine.FindHeld(group)!.Uncommitted == 1));
        release.SetResult();

        Assert.All(await Task.WhenAll(later.Prepend(first)).WaitAsync(Limit), sum => Assert.Equal(1, sum));
        Assert.Equal([1, Groups - 1], _own.Batches);
        Assert.Equal([1, Groups - 1], _other.Batches);
    }

    [Fact]
    public async Task Write_WhileAnotherGroupsBatchHangs_IsCommitted()
    {
        await using var world = await StartAsync(Patient, _other);
        var (silo, keys) = (world["a-1"], await FindKeysAsync(world));
        var release = _own.HoldNext();
        var first = GrainOf(silo, keys[0]).AddAsync(1, default);
        await Until.TrueAsync("the first write to reach its store", () => _own.IsHolding);

        Assert.Equal(1, await GrainOf(silo, keys[1]).AddAsync(1, default).WaitAsync(Limit));
        release.SetResult();
        Assert.Equal(1, await first.WaitAsync(Limit));
    }

    [Fact]
    public async Task Write_InABatchWithOneToADamagedLog_IsCommitted()
    {
        await using var world = await StartAsync(Patient, _other);
        var (silo, keys) = (world["a-1"], await FindKeysAsync(world));
        var release = _own.HoldNext();
        var first = GrainOf(silo, keys[0]).AddAsync(1, default);
        await Until.TrueAsync("the first write to reach its store", () => _own.IsHolding);
        _own.Damaged = world.GroupOf(keys[1]);

        var (stuck, beside) = (GrainOf(silo, keys[1]).AddAsync(1, default), GrainOf(silo, keys[2]).AddAsync(1, default));
        await Until.TrueAsync("one to be submitted", () => silo.Engine.FindHeld(world.GroupOf(keys[1]))!.Uncommitted == 1);
        release.SetResult();

        Assert.Equal(1, await beside.WaitAsync(Limit));
        _own.Damaged = null;
        Assert.All(await Task.WhenAll(first, stuck).WaitAsync(Limit), sum => Assert.Equal(1, sum));
    }

    /// <summary>A silo of 0.2.0 refuses in the same way. No resend may be needed.</summary>
    [Fact]
    public async Task Write_ToASiteThatTakesNoBatches_IsSentAloneAtOnce()
    {
        await using var world = await StartAsync(WithoutResends, new VolatileStrongStore(B));
        var keys = await FindKeysAsync(world);

        Assert.Equal(1, await GrainOf(world["a-1"], keys[0]).AddAsync(1, default).WaitAsync(Limit / 4));
        Assert.Equal(2, world.Record(world.GroupOf(keys[0])).InSync.Count);
    }

    /// <returns>A key of each group.</returns>
    private static async Task<string[]> FindKeysAsync(StrongWorld world)
    {
        await world.UntilAsync("both stores are in every set", () => world.Groups.All(group => world.Record(group).InSync.Count == 2));
        return [.. Enumerable.Range(0, 100).Select(key => $"key-{key}").DistinctBy(world.GroupOf)];
    }

    private Task<StrongWorld> StartAsync(LeaseTimings timings, IStrongStore other) => StrongWorld.StartAsync(
        silosAtA: 1, timings: timings, configure: options => options.Groups = Groups, stores: (site, _) => site == A ? _own : other);

    private sealed class BatchingStore(VolatileStrongStore store) : IStrongStore, IBatchedAppends
    {
        private TaskCompletionSource? _held;
        private volatile bool _isHolding;

        /// <summary>How many appends with entries each batch had, if any.</summary>
        public ConcurrentQueue<int> Batches { get; } = [];

        public bool IsHolding => _isHolding;

        /// <summary>The group whose requests fail, with their batches.</summary>
        public GroupId? Damaged { get; set; }

        public TaskCompletionSource HoldNext() => _held = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken)
        {
            var count = appends.Count(append => append.Request.Entries.Count > 0);
            if (count > 0) Batches.Enqueue(count);
            if (count > 0 && Interlocked.Exchange(ref _held, null) is { } held)
            {
                _isHolding = true;
                await held.Task.WaitAsync(cancellationToken);
            }

            return await Task.WhenAll(appends.Select(append => ExecuteAsync(append.Group, append.Request, cancellationToken)));
        }

        public Task<string> ProbeAsync(string silo, CancellationToken cancellationToken) => store.ProbeAsync(silo, cancellationToken);

        public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken) =>
            group == Damaged
                ? Task.FromException<LogReply>(new StoreException(CallOutcome.Unknown, "the log is damaged."))
                : store.ExecuteAsync(group, request, cancellationToken);

        public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
            store.ReadCellAsync(group, holder, name, cancellationToken);

        public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
            store.ReadCellsAsync(group, holder, from, cancellationToken);

        public Task<bool> ReceiveCellsAsync(
            GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
            store.ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken);

        public Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken) =>
            store.PrepareAsync(groups, cancellationToken);
    }
}
