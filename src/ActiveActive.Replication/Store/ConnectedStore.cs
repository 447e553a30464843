using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>What all features of <see cref="ReplicatedStore"/> share: the way to the store of each partition. Thread-safe.</summary>
internal sealed class ConnectedStore
{
    /// <summary>Partitions that one batch reads: a tenth of a millisecond, during which other calls wait.</summary>
    public const int ReadAtOnce = 32;

    private readonly StoreShard?[] _byNumber = new StoreShard?[StoreLayout.MostStores];

    public ConnectedStore(IReadOnlyList<StoreShard> shards, ReplicatedStoreOptions options, TimeProvider time)
    {
        (Shards, Options, Keys, Time) = (shards, options, options.Keys, time);
        foreach (var shard in shards) _byNumber[shard.Number] = shard;
        Leases = options.Layout is { } layout ? new(this, layout) : null;
        (Commits, Arriving) = (new(this), new(this));
    }

    public IReadOnlyList<StoreShard> Shards { get; }

    /// <summary>Null where there is one store.</summary>
    public ShardLeases? Leases { get; }

    public GrainCommits Commits { get; }

    public ArrivingGrains Arriving { get; }

    /// <summary>What belongs to no partition is in store 0.</summary>
    public INoteTables SiteNotes => this[0].Data.Notes;

    public ReplicatedKeys Keys { get; }

    public ReplicatedStoreOptions Options { get; }

    public TimeProvider Time { get; }

    public StoreShard this[int number] => _byNumber[number] ?? throw new StoreException(
        CallOutcome.NotApplied, $"the site keeps data in store {number}: set Store:Shards:{number}:ConnectionString.");

    /// <summary>As far as this silo knows.</summary>
    public PartitionRoute RouteOf(int partition) => (uint)partition < Keys.Count ? Options.Layout?.Current.RouteOf(partition) ?? default
        : throw new InvalidRequestException("partition", "there is no such partition.");

    /// <inheritdoc cref="RouteOf"/>
    public StoreShard ShardOf(int partition) => this[RouteOf(partition).Store];

    /// <exception cref="StoreException">The partition does not take such a call now.</exception>
    public static void Require(int partition, PartitionRoute route, PartitionNeed need)
    {
        if (!need.IsMetIn(route.Phase))
            throw new StoreException(
                CallOutcome.NotApplied,
                $"partition {partition} is moving to another store: try again after 'activeactive spread' has moved it.",
                new IOException());
    }

    /// <summary>Makes a call that is safe to repeat. It counts only if the partition is still in that store after the answer.</summary>
    public Task<T> CallAsync<T>(int partition, Func<StoreShard, Task<T>> call, PartitionNeed need = PartitionNeed.Nothing) =>
        CallAsync(partition, (shard, _) => call(shard), need);

    /// <inheritdoc cref="CallAsync{T}(int, Func{StoreShard, Task{T}}, PartitionNeed)"/>
    public Task RunAsync(int partition, Func<StoreShard, Task> call, PartitionNeed need = PartitionNeed.Nothing) =>
        CallAsync(partition, async (shard, _) =>
        {
            await call(shard).ConfigureAwait(false);
            return true;
        }, need);

    /// <inheritdoc cref="CallAsync{T}(int, Func{StoreShard, Task{T}}, PartitionNeed)"/>
    public Task<T> CallAsync<T>(int partition, Func<StoreShard, PartitionRoute, Task<T>> call, PartitionNeed need) =>
        ShardOf(partition) is var only && Leases is null ? call(only, default) : CallConfirmedAsync(Leases, partition, call, need);

    /// <summary>The same for one grain, which is first brought from its old store if that is due.</summary>
    public Task<T> CallAsync<T>(string grain, Func<StoreShard, Task<T>> call)
    {
        if (Leases is null) return call(this[0]);
        var partition = Keys.PartitionOfKey(grain);
        return CallConfirmedAsync(Leases, partition, async (shard, route) =>
        {
            await Arriving.BringAsync(partition, route, grain).ConfigureAwait(false);
            return await call(shard).ConfigureAwait(false);
        }, PartitionNeed.Nothing);
    }

    /// <inheritdoc cref="IGrainTable.ReadAsync"/>
    public Task<GrainRecord> ReadAsync(string grain, GrainPart part, CancellationToken cancellationToken) =>
        CallAsync(grain, shard => shard.Data.Grains.ReadAsync(grain, part, cancellationToken));

    /// <inheritdoc cref="IGrainTable.ListAsync"/>
    public Task<IReadOnlyList<string>> ListAsync(
        int partition, string after, string before, int most, CancellationToken cancellationToken) =>
        CallAsync(
            partition, shard => shard.Data.Grains.ListAsync(partition, after, before, most, cancellationToken), PartitionNeed.AllGrains);

    private async Task<T> CallConfirmedAsync<T>(
        ShardLeases leases, int partition, Func<StoreShard, PartitionRoute, Task<T>> call, PartitionNeed need)
    {
        for (var route = await leases.ConfirmAsync(partition).ConfigureAwait(false); ;)
        {
            Require(partition, route, need);
            var answer = await call(this[route.Store], route).ConfigureAwait(false);
            var after = await leases.ConfirmAsync(partition).ConfigureAwait(false);
            if (after.Arrival == route.Arrival && need.IsMetIn(after.Phase)) return answer;
            route = after;
        }
    }
}

/// <summary>A read within a partition. It names no incarnation: the answer says which one it is from.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadRequest<TKey>(int Partition, TKey Key) : IStoreRequest
{
    public string Incarnation => "";
    public int Grains => 1;
    public int Bytes => 0;
    public string? Name => null;
}
