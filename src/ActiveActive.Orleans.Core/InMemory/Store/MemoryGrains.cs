using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IGrainTable"/>
internal sealed class MemoryGrains(ReplicatedCalls store, ReplicatedStoreOptions options) : IGrainTable
{
    public Task<GrainRecord> ReadAsync(string grain, GrainPart part, CancellationToken cancellationToken) =>
        store.CallAsync(tables => Read(tables, grain, part), cancellationToken);

    public Task<IReadOnlyList<GrainRecord?>> ReadVersionsAsync(IReadOnlyList<string> grains) =>
        store.ListAsync<GrainRecord?>(tables => grains.Select(grain => Read(tables, grain, GrainPart.Version)));

    public Task<IReadOnlyList<string>> ListAsync(
        int partition, string after, string before, int most, CancellationToken cancellationToken) =>
        store.ListAsync(tables => tables.Partitions[partition].KeysBetween(after, before).Take(most), cancellationToken);

    public Task<(GrainCommit[] Commits, long Unlisted)?> CommitAsync(IReadOnlyList<WriteRequest> batch) =>
        store.WriteAsync<(GrainCommit[], long)?>(batch[0].Incarnation, tables => (
            [.. batch.Select(request => Commit(tables, tables.Partitions[request.Partition], request.Write))],
            batch.Sum(request => tables.Partitions[request.Partition].Conflicts.KeepLatest(options.MaxConflicts))));

    public Task RenewAsync(int partition, string incarnation, string grain, CancellationToken cancellationToken) =>
        store.ChangeAsync(incarnation, tables =>
        {
            if (!tables.Grains.TryGetValue(grain, out var found)) return;
            found.Renew(store.Now);
            tables.Partitions[partition].Dirty.Set(grain, store.Now);
        }, cancellationToken);

    public Task<ReservedNumbers?> ReserveAsync(
        int partition, string incarnation, Numbering what, int count, CancellationToken cancellationToken) =>
        store.WriteAsync<ReservedNumbers?>(incarnation, tables =>
        {
            var counts = tables.Partitions[partition];
            var last = what == Numbering.Lives ? counts.LastLife += count : counts.LastShipment += count;
            tables.Reservations++;
            return new(incarnation, last - count + 1, last, counts.Confirmed);
        }, cancellationToken);

    public Task<IReadOnlyList<PartitionCounts>> CountAsync(IReadOnlyList<int> partitions) => store.ListAsync(tables =>
        from number in partitions
        let p = tables.Partitions[number]
        select new PartitionCounts(number, p.Keys.Count, p.Dirty.Count, p.Dirty.OldestTime, p.Parked.Count, tables.Incarnation, p.Confirmed)
        {
            Tombstones = p.Tombstones.Count, OldestTombstone = p.Tombstones.OldestTime, RetiredIntervals = p.RetiredIntervals,
            HasUntoldLives = p.Untold is not "",
        });

    private static GrainRecord Read(ReplicatedTables tables, string grain, GrainPart part) =>
        tables.Grains.GetValueOrDefault(grain)?.Read(part) ?? GrainRecord.None;

    /// <summary>The version of the retired lives rises to the grain's, and a new grain's begins there: versions never repeat.</summary>
    private static GrainCommit Remove(ReplicatedTables tables, MemoryPartition partition, GrainWrite write)
    {
        tables.Grains.Remove(write.Key);
        partition.Keys.Remove(write.Key);
        partition.Dirty.Remove(write.Key);
        partition.Tombstones.Remove(write.Key);
        partition.Lives = partition.Lives with { Version = Math.Max(partition.Lives.Version, write.ExpectedVersion) };
        return new(GrainCommitStatus.Committed, write.Version, 0);
    }

    private GrainCommit Commit(ReplicatedTables tables, MemoryPartition partition, GrainWrite write)
    {
        var grain = tables.Grains.GetValueOrDefault(write.Key) ?? new();
        var becomesDirty = write is { Pending: not null, EndsLife: false, Removes: false } && grain.Pending is null;
        var status = grain.Head.Version != write.ExpectedVersion ? GrainCommitStatus.Conflict
            : write.Retired is { } retired && retired != partition.Lives.Version ? GrainCommitStatus.LivesRetired
            : becomesDirty && partition.Dirty.Count >= options.MaxDirtyGrains ? GrainCommitStatus.OutboxFull
            : GrainCommitStatus.Committed;
        if (status != GrainCommitStatus.Committed) return new(status, grain.Head.Version, 0);

        partition.Digests[ReplicatedKeys.BucketOf(write.Key)] += write.Digest - write.DigestBefore;
        if (write.Removes) return Remove(tables, partition, write);
        var shipped = write.BeginsLife ? 0 : grain.Head.Shipped;
        grain.Apply(write);
        if (tables.Grains.TryAdd(write.Key, grain)) partition.Keys.Add(write.Key);
        if (becomesDirty) partition.Dirty.Set(write.Key, store.Now);
        if (write.EndsLife) partition.Dirty.Remove(write.Key);
        if (write.IsTombstone) partition.Tombstones.Set(write.Key, store.Now);
        foreach (var conflict in write.Conflicts?.Slots ?? []) partition.Conflicts.Set($"{conflict.Slot}:{write.Key}", conflict.At);
        return new(status, write.Version, shipped);
    }
}
