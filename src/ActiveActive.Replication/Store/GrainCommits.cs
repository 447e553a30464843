using System.Diagnostics.Metrics;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Commits the writes of grains, in batches. Thread-safe.</summary>
internal sealed class GrainCommits(ConnectedStore store)
{
    private static readonly Meter Meter = new("ActiveActive.Replication");
    private static readonly Histogram<int> BatchSizes = Meter.CreateHistogram<int>(
        "activeactive.replication.commit.batch", "{write}", "Writes in one commit.");

    private readonly ShardLanes<WriteRequest, GrainCommit> _lanes = new(store, CommitAsync, store.Options.BatchSize)
    {
        AtOnce = data => data.CommitsAtOnce, BatchSizes = BatchSizes,
    };

    /// <summary>The answer to a write for another incarnation than its partition has.</summary>
    public static GrainCommit Outdated(GrainWrite write) => new(GrainCommitStatus.NewIncarnation, write.ExpectedVersion, 0);

    /// <summary>In the store that has the partition.</summary>
    public Task<GrainCommit> WriteAsync(int partition, GrainWrite write) =>
        store.Leases is { } leases ? WriteConfirmedAsync(leases, partition, write) : WriteAsync(store[0], partition, write);

    public Task<GrainCommit> WriteAsync(StoreShard shard, int partition, GrainWrite write) => _lanes.RunAsync(shard, new(partition, write));

    private static async Task<IReadOnlyList<GrainCommit>> CommitAsync(StoreShard shard, IReadOnlyList<WriteRequest> batch)
    {
        await shard.Vouched.Value.ConfigureAwait(false);
        if (await shard.Data.Grains.CommitAsync(batch).ConfigureAwait(false) is not var (commits, unlisted))
            return [.. batch.Select(request => Outdated(request.Write))];
        await RequireNothingLostAsync(shard, batch, commits).ConfigureAwait(false);
        ConflictMetrics.Committed(batch, commits, unlisted);
        return commits;
    }

    /// <summary>
    /// Notices a store that has silently lost writes. A grain's version only rises, so a lower one under the same incarnation is proof.
    /// Dots that are in use might be handed out again, so the store gets a new incarnation before anything else is written.
    /// </summary>
    private static async Task RequireNothingLostAsync(StoreShard shard, IReadOnlyList<WriteRequest> batch, GrainCommit[] commits)
    {
        for (var i = 0; i < commits.Length; i++)
        {
            var (found, expected) = (commits[i].Version, batch[i].Write.ExpectedVersion);
            if (commits[i].Status != GrainCommitStatus.Conflict || found >= expected) continue;
            // A missing grain may have been collected. The partition remembers the highest version that it removed.
            if (found == 0
                && (await shard.Data.Tombstones.ReadVersionAsync(batch[i].Partition, default).ConfigureAwait(false)).Version >= expected)
                continue;
            await shard.CondemnAsync(batch[i].Incarnation, $"{batch[i].Write.Key} is at version {found} but was at {expected}", default)
                .ConfigureAwait(false);
            for (var k = 0; k < commits.Length; k++)
                if (commits[k].Status == GrainCommitStatus.Conflict)
                    commits[k] = Outdated(batch[k].Write);
            return;
        }
    }

    /// <summary>A write that reached the old store of a partition that has left counts only if the new store got it too (G10).</summary>
    private async Task<GrainCommit> WriteConfirmedAsync(ShardLeases leases, int partition, GrainWrite write)
    {
        var route = await leases.ConfirmAsync(partition).ConfigureAwait(false);
        if (write.Removes) ConnectedStore.Require(partition, route, PartitionNeed.OnlyCopy);
        if (write.ExpectedVersion == 0) await store.Arriving.BringAsync(partition, route, write.Key).ConfigureAwait(false);
        var commit = await WriteAsync(store[route.Store], partition, write).ConfigureAwait(false);
        if (commit.Status != GrainCommitStatus.Committed) return commit;
        try
        {
            if ((await leases.ConfirmAsync(partition).ConfigureAwait(false)).Arrival == route.Arrival) return commit;
            var arrived = await store.ReadAsync(write.Key, GrainPart.Version, default).ConfigureAwait(false);
            if (CopyName.Parse(arrived.WriteName) is { } copy && copy.Incarnation == write.Incarnation)
                return copy.Version >= commit.Version ? commit : Outdated(write);
        }
        catch (ActiveActiveException error)
        {
            throw new StoreException(CallOutcome.Unknown, $"a write could not be confirmed: {error.Message}", new IOException());
        }

        throw new StoreException(CallOutcome.Unknown, $"partition {partition} moved to another store during a write.", new IOException());
    }
}
