using System.ComponentModel;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Copies all of a site's replicated state into a backup while silos keep writing.</summary>
/// <remarks>
/// <para>Each grain is read atomically. Different grains are read at different times, as another site would receive them,
/// so every such copy is a valid state of a site (G4).</para>
/// <para>Pending deltas and the grain life of this site's writes are left out. A restored store begins new lives (G5), and the other site
/// is filled by comparison. A state is copied whole, however it is stored.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReplicatedBackup
{
    /// <summary>Backup names of a partition's retired lives and parked events. No grain has such a name.</summary>
    internal const string Lives = "/lives";

    /// <inheritdoc cref="Lives"/>
    internal const string Parked = "/parked";

    private const int PageSize = 32;

    /// <summary>Copies.</summary>
    /// <param name="store">The site's store; nothing is written to it.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="backup">The destination.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Hashes of states that are damaged in the store and so left out. The other site has them.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    /// <exception cref="ConflictException">It may have lost data, and the other site has not refilled it yet.</exception>
    public static Task<IReadOnlyList<string>> SaveAsync(
        ScriptedStore store, string serviceId, BackupWriter backup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(backup);
        return SaveAsync(RedisReplicatedData.ToRead(store, new() { ServiceId = serviceId }), serviceId, backup, cancellationToken);
    }

    /// <summary>The same from any kind of store.</summary>
    internal static async Task<IReadOnlyList<string>> SaveAsync(
        IReplicatedData store, string serviceId, BackupWriter backup, CancellationToken cancellationToken)
    {
        var notes = await LayoutNotes.ReadAsync(store, cancellationToken).ConfigureAwait(false);
        if (notes is { Partitions: > ReplicatedKeys.Partitions } or { Layout: not null })
            throw new ConflictException("this site has several stores, or more than 64 partitions: use 'activeactive backup'.");
        var (site, filled) = (backup.Header.Site, await ReadRefillAsync().ConfigureAwait(false));
        if (filled is { HasSites: true, Unfilled: > 0 })
            throw new ConflictException(
                $"{filled.Unfilled} partitions of site {site} wait to be filled from the other site: back up that one, or try again.");
        var damaged = await SaveAsync(_ => store, new ReplicatedKeys(serviceId), backup, cancellationToken).ConfigureAwait(false);
        (await ReadRefillAsync().ConfigureAwait(false)).RequireNoLossSince(filled, site);
        return damaged;

        Task<RefillStanding> ReadRefillAsync() => RefillStanding.ReadAsync(
            backup.Header.Site, store.Notes, Enumerable.Repeat(store, ReplicatedKeys.Partitions), cancellationToken);
    }

    /// <summary>The same from the store of each partition.</summary>
    internal static async Task<IReadOnlyList<string>> SaveAsync(
        Func<int, IReplicatedData> storeOf, ReplicatedKeys keys, IRecordWriter backup, CancellationToken cancellationToken)
    {
        if (keys.Count != ReplicatedKeys.Partitions) await backup.RequireVersionTwoAsync(cancellationToken).ConfigureAwait(false);
        var damaged = new List<string>();
        for (var partition = 0; partition < keys.Count; partition++)
        {
            var store = storeOf(partition);
            var marks = await SaveGrainsAsync(store.Grains, keys, partition, backup, damaged, cancellationToken).ConfigureAwait(false);
            // After the grains, so that it includes the lives of any grain that was collected before its turn.
            var lives = (await new RetiredLivesLog(store.Tombstones).ReadAsync(partition, null, cancellationToken).ConfigureAwait(false))
                .Retired.Lives;
            if (!lives.IsEmpty)
                await backup.WriteAsync(
                    new BackupRecord(BackupPart.Replicated, partition, Lives, [new BackupField("rl", lives.Encode())]), cancellationToken)
                    .ConfigureAwait(false);
            await ArchiveBackup.SaveAsync(store.Operations, partition, marks, backup, cancellationToken).ConfigureAwait(false);
            // One at a time: each may be as large as a state.
            foreach (var id in await store.Notes.ListParkedAsync(partition, cancellationToken).ConfigureAwait(false))
            {
                if (await store.Notes.ReadParkedAsync(partition, id, cancellationToken).ConfigureAwait(false) is not { } parked) continue;
                await backup.WriteAsync(
                    new BackupRecord(BackupPart.Replicated, partition, Parked, [new BackupField(id, parked)]), cancellationToken)
                    .ConfigureAwait(false);
            }
        }

        return damaged;
    }

    /// <returns>The marks of the grains that have something in the archive.</returns>
    private static async Task<Dictionary<UInt128, long>> SaveGrainsAsync(
        IGrainTable store, ReplicatedKeys keys, int partition, IRecordWriter backup, List<string> damaged,
        CancellationToken cancellationToken)
    {
        Dictionary<UInt128, long> marks = [];
        IReadOnlyList<string> page = [];
        do
        {
            var after = page.Count == 0 ? keys.BucketStart(partition, 0) : page[^1];
            page = await store.ListAsync(partition, after, keys.BucketStart(partition, ReplicatedKeys.Buckets), PageSize, cancellationToken)
                .ConfigureAwait(false);
            var grains = await Task.WhenAll(page.Select(key => ReadSoundAsync(store, key, cancellationToken))).ConfigureAwait(false);
            for (var i = 0; i < page.Count; i++)
            {
                // The index may name one that was never written.
                if (grains[i] is { Version: 0 }) continue;
                if (grains[i] is not { } grain)
                {
                    damaged.Add(page[i]);
                    continue;
                }

                if (!IsReadByEarlierReleases(grain)) await backup.RequireVersionTwoAsync(cancellationToken).ConfigureAwait(false);
                if (grain.Archived.Newest > 0) marks[ArchivePage.DigestOf(page[i])] = grain.Archived.Count;
                await backup.WriteAsync(
                    new BackupRecord(BackupPart.Replicated, partition, ReplicatedKeys.ShortNameOf(page[i]), GrainHash.ToBackup(grain)),
                    cancellationToken).ConfigureAwait(false);
            }
        }
        while (page.Count == PageSize);
        return marks;
    }

    private static bool IsReadByEarlierReleases(GrainRecord grain) =>
        grain.State.Length <= ClassFormats.EarlierReadableBytes && grain.State.Span is not [MergedEncoding.Format, ..];

    private static async Task<GrainRecord?> ReadSoundAsync(IGrainTable store, string key, CancellationToken cancellationToken)
    {
        try
        {
            var grain = await store.ReadAsync(key, GrainPart.All, cancellationToken).ConfigureAwait(false);
            return GrainHash.IsSound(key, grain) ? grain : null;
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            return null;
        }
    }
}
