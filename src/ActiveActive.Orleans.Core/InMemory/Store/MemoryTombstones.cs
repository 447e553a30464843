using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="ITombstoneTable"/>
internal sealed class MemoryTombstones(ReplicatedCalls store) : ITombstoneTable
{
    public Task<IReadOnlyList<(string Grain, long Since)>> ListOldestAsync(int partition, int most, CancellationToken cancellationToken) =>
        store.ListAsync<(string, long)>(tables => tables.Partitions[partition].Tombstones.OldestFirst.Take(most), cancellationToken);

    public Task<IReadOnlyList<(string Grain, long Since)>> ListLatestAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken) => store.ListAsync<(string, long)>(
        tables => tables.Partitions[partition].Tombstones.LatestFirst(until).Skip(skip).Take(most), cancellationToken);

    public Task SettleAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken) => store.ChangeAsync(incarnation, tables =>
        {
            var tombstones = tables.Partitions[partition].Tombstones;
            // One that was written since may have been emptied again.
            foreach (var (grain, version) in living)
                if (tables.Grains.GetValueOrDefault(grain)?.Head.Version == version) tombstones.Remove(grain);
            foreach (var grain in postponed.Where(tombstones.Contains)) tombstones.Set(grain, store.Now);
        }, cancellationToken);

    public Task<(long Version, string Untold)> ReadVersionAsync(int partition, CancellationToken cancellationToken) =>
        store.CallAsync(tables => (tables.Partitions[partition].Lives.Version, tables.Partitions[partition].Untold), cancellationToken);

    public Task<LivesPage> ReadLivesAsync(int partition, long after, int places, CancellationToken cancellationToken) =>
        store.CallAsync(tables =>
        {
            var lives = tables.Partitions[partition].Lives;
            return lives with
            {
                Incarnation = tables.Incarnation,
                Parts = [.. lives.Parts.Where((_, i) => lives.Trimmed + i >= after && lives.Trimmed + i - after < places)],
            };
        }, cancellationToken);

    public Task<bool> ReplaceLivesAsync(
        int partition, string incarnation, long version, byte[] lives, int intervals, bool areUntold,
        CancellationToken cancellationToken) => store.WriteAsync(incarnation, tables =>
        {
            var own = tables.Partitions[partition];
            if (own.Lives.Version != version) return false;
            own.Lives = own.Lives with { OneValue = lives };
            Retire(own, new(Weight: 0, intervals, areUntold));
            return true;
        }, cancellationToken);

    public Task<bool> AppendLivesAsync(
        int partition, string incarnation, byte[] part, AddedLives? added, CancellationToken cancellationToken) =>
        store.ChangeAsync(incarnation, tables =>
        {
            var own = tables.Partitions[partition];
            own.Lives = own.Lives with { LastPart = own.Lives.LastPart + 1, Parts = [.. own.Lives.Parts, part] };
            if (added is not null) Retire(own, added);
        }, cancellationToken);

    public Task TrimLivesAsync(int partition, StoredLives read, CancellationToken cancellationToken) =>
        store.ChangeAsync(read.Incarnation, tables =>
        {
            var lives = tables.Partitions[partition].Lives;
            tables.Partitions[partition].Lives = lives with
            {
                Parts = [.. lives.Parts.Skip((int)(read.LastPart - lives.Trimmed))],
                Trimmed = Math.Max(lives.Trimmed, read.LastPart),
                Weight = 0,
                OneValue = lives.OneValue.Span.SequenceEqual(read.OneValue.Span) ? default : lives.OneValue,
            };
        }, cancellationToken);

    public Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken) =>
        store.ChangeAsync(incarnation, tables =>
        {
            if (tables.Partitions[partition].Untold == untold) tables.Partitions[partition].Untold = "";
        }, cancellationToken);

    private static void Retire(MemoryPartition partition, AddedLives added)
    {
        partition.Lives = partition.Lives with { Version = partition.Lives.Version + 1, Weight = partition.Lives.Weight + added.Weight };
        partition.RetiredIntervals = added.Intervals;
        if (added.AreUntold) partition.Untold = $"{partition.Lives.Version}";
    }
}
