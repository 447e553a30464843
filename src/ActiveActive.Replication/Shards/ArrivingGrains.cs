using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// Copies a grain from its partition's old store before the new one is asked for it. Whoever needs it first does that, and the first
/// copy stays. Thread-safe, and safe however long a caller stalls.
/// </summary>
internal sealed class ArrivingGrains(ConnectedStore store)
{
    /// <summary>Stands for a state of which nothing could be read. An empty one would remove the grain.</summary>
    private static readonly byte[] Damaged = [0];

    /// <exception cref="ActiveActiveException">A store did not answer, or has no room. Never of unknown outcome: a copy changes no
    /// state.</exception>
    public async Task BringAsync(int partition, PartitionRoute route, string grain)
    {
        if (route.Phase != MovePhase.Filling) return;
        try
        {
            while (!IsThere(await LookAsync(store[route.Store], grain).ConfigureAwait(false)))
                if (await CopyAsync(partition, route, grain).ConfigureAwait(false)) return;
        }
        catch (StoreException error) when (error.Outcome != CallOutcome.NotApplied)
        {
            throw new StoreException(
                CallOutcome.NotApplied, $"a grain was not copied to its new store: {error.Message}", new IOException());
        }
    }

    private static bool IsThere(GrainRecord? found) =>
        found is null || (found.Version > 0 && CopyName.Parse(found.WriteName) is not { Left: > 0 });

    /// <returns>Null for a grain that is damaged.</returns>
    private static async Task<GrainRecord?> LookAsync(StoreShard shard, string grain)
    {
        try
        {
            return await shard.Data.Grains.ReadAsync(grain, GrainPart.Version, default).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            return null;
        }
    }

    private static async Task<GrainRecord> ReadAsync(StoreShard shard, int partition, string grain)
    {
        try
        {
            return await shard.Data.Grains.ReadAsync(grain, GrainPart.All, default).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            await shard.Data.Grains.RenewAsync(partition, shard.Incarnation.Value, grain, default).ConfigureAwait(false);
            return await shard.Data.Grains.ReadAsync(grain, GrainPart.All, default).ConfigureAwait(false);
        }
    }

    /// <summary>Makes the next write of a copy.</summary>
    /// <returns>Whether nothing is left to do.</returns>
    private async Task<bool> CopyAsync(int partition, PartitionRoute route, string key)
    {
        var (from, to) = (store[route.From], store[route.Store]);
        // In this order. A grain that is copied by somebody else and collected meanwhile raises the first, so that it cannot come back.
        var incarnation = to.Incarnation.Value;
        var (retired, _) = await to.Data.Tombstones.ReadVersionAsync(partition, default).ConfigureAwait(false);
        // So does a later move to this store, during which the old one still takes writes that an early copy would hide (G10).
        if ((await store.Leases!.ConfirmAsync(partition).ConfigureAwait(false)).Arrival != route.Arrival) return true;
        if (await LookAsync(to, key).ConfigureAwait(false) is not { } found || IsThere(found)) return true;
        var grain = await ReadAsync(from, partition, key).ConfigureAwait(false);
        if (grain.Version == 0 && found.Version == 0) return true;
        // The old store has lost it half way: what has come stays.
        if (grain.Version == 0) grain = await ReadAsync(to, partition, key).ConfigureAwait(false) with { Version = 0, Operations = [] };
        var writes = GrainCopy.WritesOf(grain);
        var name = new CopyName(from.Incarnation.Value, grain.Version, writes - 1);
        if (CopyName.Parse(found.WriteName) is { } begun && begun with { Left = name.Left } == name && begun.Left < writes)
            name = name with { Left = begun.Left - 1 };
        var state = grain.State.IsEmpty ? Damaged : grain.State;
        var commit = await store.Commits.WriteAsync(to, partition, GrainCopy.Write(grain, writes - 1 - name.Left, key, incarnation) with
        {
            ExpectedVersion = found.Version,
            DigestBefore = found.Digest,
            Retired = retired,
            State = state,
            Name = grain.WriteName == GrainHash.Unread && name.Left == 0 ? GrainHash.Unread : $"{name}",
            // Its life has ended with the move, so what it had not shipped goes as the whole state (G1).
            Pending = grain.Delta.IsEmpty ? null : new(state, 0, 0, grain.Since),
        }).ConfigureAwait(false);
        return commit.Status != GrainCommitStatus.OutboxFull ? commit.Status == GrainCommitStatus.Committed && name.Left == 0
            : throw new OverloadedException("too many grains of this partition are waiting to be shipped.", TimeSpan.FromSeconds(1));
    }
}
