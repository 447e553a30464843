using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The tombstones and the retired lives of each partition.</summary>
internal sealed class TombstoneStore(ConnectedStore store)
{
    /// <summary>
    /// No size limit for a partition's retired lives: they come from the local store or another site, both authenticated.
    /// </summary>
    public static readonly CrdtLimits AllLives = new() { MaxBytes = int.MaxValue };

    /// <inheritdoc cref="RetiredLivesLog.ReadAsync"/>
    public Task<StoredLives> ReadLivesAsync(int partition, StoredLives? known, CancellationToken cancellationToken) =>
        store.CallAsync(partition, shard => new RetiredLivesLog(shard.Data.Tombstones).ReadAsync(partition, known, cancellationToken));

    /// <inheritdoc cref="RetiredLivesLog.AddAsync"/>
    public Task AddLivesAsync(
        int partition, string incarnation, StoredLives known, LifeSet lives, bool areUntold, CancellationToken cancellationToken) =>
        store.RunAsync(partition, shard => new RetiredLivesLog(shard.Data.Tombstones)
            .AddAsync(partition, incarnation, known, lives, areUntold, cancellationToken), PartitionNeed.Notes);

    /// <summary>The retired lives of a partition.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<RetiredLives> ReadRetiredAsync(int partition, CancellationToken cancellationToken = default) =>
        (await ReadLivesAsync(partition, null, cancellationToken).ConfigureAwait(false)).Retired;

    /// <summary>
    /// The version of a partition's retired lives that some grains have not been told of yet; empty when all have.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<string> ReadUntoldAsync(int partition, CancellationToken cancellationToken = default) =>
        (await store.CallAsync(
            partition, shard => shard.Data.Tombstones.ReadVersionAsync(partition, cancellationToken)).ConfigureAwait(false)).Untold;

    /// <summary>Retires a partition's lives in one value, which every release reads, unless others were retired since the read.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The store incarnation it must happen under.</param>
    /// <param name="before">The retired lives as they were read.</param>
    /// <param name="lives">The complete new set.</param>
    /// <param name="areUntold">Whether some grains may remember them without being told.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>What is retired now; null when the lives or the incarnation have changed: read them again.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<RetiredLives?> RetireAsync(
        int partition, string incarnation, RetiredLives before, LifeSet lives, bool areUntold,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(lives);
        return await store.CallAsync(partition, shard => shard.Data.Tombstones.ReplaceLivesAsync(
            partition, incarnation, before.Version, lives.Encode(), lives.Intervals, areUntold, cancellationToken),
            PartitionNeed.Notes).ConfigureAwait(false)
            ? new RetiredLives(before.Version + 1, lives) : null;
    }

    /// <summary>Notes that all grains that remembered retired lives were told.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken = default) =>
        store.RunAsync(partition, shard => shard.Data.Tombstones.NoteToldAsync(
            partition, incarnation, untold, cancellationToken), PartitionNeed.OnlyCopy);

    /// <summary>The tombstones of a partition that have been unchanged longest.</summary>
    /// <returns>Their hashes, and since when in ms of Unix time. May name grains that hold something again, or that do not exist; never
    /// misses a tombstone.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<IReadOnlyList<(string Grain, long Since)>> ListAsync(
        int partition, int most, CancellationToken cancellationToken = default) =>
        store.CallAsync(
            partition, shard => shard.Data.Tombstones.ListOldestAsync(partition, most, cancellationToken), PartitionNeed.AllGrains);

    /// <summary>The tombstones of a partition up to a time, latest first; see the other overload.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<IReadOnlyList<(string Grain, long Since)>> ListAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken = default) =>
        store.CallAsync(partition, shard => shard.Data.Tombstones.ListLatestAsync(
            partition, until, skip, most, cancellationToken), PartitionNeed.AllGrains);

    /// <summary>Updates the index of tombstones for those that were not collected.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">Incarnation they were seen under.</param>
    /// <param name="living">Grains that hold something again, with the version that was seen. They leave the index unless they were
    /// written since.</param>
    /// <param name="postponed">Tombstones that cannot be collected yet: they go to the back, so as not to hold up the others.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task SettleAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(living);
        ArgumentNullException.ThrowIfNull(postponed);
        return store.RunAsync(
            partition, shard => shard.Data.Tombstones.SettleAsync(partition, incarnation, living, postponed, cancellationToken));
    }
}
