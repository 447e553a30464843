using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The digests by which sites compare their grains, and by which damage in the store is found.</summary>
/// <remarks>
/// <para>A bucket's digest is the sum of its grains' digests (<see cref="GrainDigest"/>). Commits keep it current. A Redis that dies in
/// the middle of a commit leaves it wrong, so its digests are trusted only until the server restarts.</para>
/// <para>A damaged state no longer matches the digest it was written with, and only another copy can repair it. The rest of a grain's
/// hash can be reset (<see cref="RenewAsync(int, string, CancellationToken)"/>).</para>
/// </remarks>
internal sealed class DigestStore(ConnectedStore store)
{
    /// <summary>Grains per call: a few tenths of a millisecond, during which other calls wait.</summary>
    public const int CountedAtOnce = 256;

    /// <summary>States that are read at once, unless a single one has more bytes. Callers' replies wait behind them.</summary>
    private const int StatesAtOnce = 64;

    /// <inheritdoc cref="StatesAtOnce"/>
    private const int BytesAtOnce = 1 << 20;

    /// <summary>Counting uses this fraction (1/n) of the store's time.</summary>
    private const int Leisure = 5;

    /// <summary>Identifies the server process; changes with every restart.</summary>
    public string Run => store[0].Data.Session.Admitted.Run;

    /// <summary>The digests of a partition's buckets; null when they were not counted since the server started.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<long[]?> ReadDigestsAsync(int partition, CancellationToken cancellationToken = default) =>
        store.CallAsync(partition, shard => shard.Data.Digests.ReadAsync(partition, cancellationToken), PartitionNeed.AllGrains);

    /// <summary>
    /// Recounts the digests of a partition while it is being written, with pauses that leave the store to others.
    /// </summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task CountDigestsAsync(int partition, CancellationToken cancellationToken = default) =>
        CountDigestsAsync(partition, _ => Task.CompletedTask, cancellationToken);

    /// <inheritdoc cref="CountDigestsAsync(int, CancellationToken)"/>
    /// <param name="partition">The partition.</param>
    /// <param name="pay">Waits to pay for a number of grains that were counted.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task CountDigestsAsync(int partition, Func<int, Task> pay, CancellationToken cancellationToken)
    {
        // Counts from before a restart prove nothing after it: the last step then records a server that is gone.
        var run = store.ShardOf(partition).Data.Session.Admitted.Run;
        for (var bucket = 0; bucket < ReplicatedKeys.Buckets;)
        {
            var started = store.Time.GetTimestamp();
            (bucket, var grains) =
                await store.CallAsync(
                    partition, shard => shard.Data.Digests.CountAsync(partition, bucket, ReplicatedKeys.Buckets, run, cancellationToken))
                    .ConfigureAwait(false);
            var pause = bucket < ReplicatedKeys.Buckets ? store.Time.GetElapsedTime(started) * (Leisure - 1) : TimeSpan.Zero;
            await Task.WhenAll(pay(grains), Task.Delay(pause, store.Time, cancellationToken)).ConfigureAwait(false);
        }
    }

    /// <summary>Recounts the digest of one bucket, which does not match its grains.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    /// <returns>The number of its grains.</returns>
    public async Task<int> CountDigestAsync(int partition, int bucket, CancellationToken cancellationToken = default) =>
        (await store.CallAsync(partition, shard => shard.Data.Digests.CountAsync(
            partition, bucket, bucket + 1, "", cancellationToken)).ConfigureAwait(false)).Grains;

    /// <summary>All grains of a bucket that have a digest.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="readsStates">Whether to check each state against its recorded digest. A damaged state is listed with a digest that
    /// matches no other site's.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<ListedGrain>> ListBucketAsync(
        int partition, int bucket, bool readsStates = false, CancellationToken cancellationToken = default) =>
        (await ListAsync(partition, new AskedBucket(bucket, []), readsStates, ListingSize.Unlimited, cancellationToken)
            .ConfigureAwait(false)).Grains;

    /// <summary>The first grains of a range of a bucket; see <see cref="ListBucketAsync"/>.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="range">The bucket and the range; its marks do not matter.</param>
    /// <param name="readsStates">Whether to check each state against its recorded digest.</param>
    /// <param name="most">Ends the page; more than nothing.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<(IReadOnlyList<ListedGrain> Grains, string? Until, ListingSize Read)> ListAsync(
        int partition, AskedBucket range, bool readsStates, ListingSize most, CancellationToken cancellationToken)
    {
        var (listed, read) = (new List<ListedGrain>(), default(ListingSize));
        var after = range.After ?? store.Keys.BucketStart(partition, range.Bucket);
        var before = range.Until is { } until ? until + '\0' : store.Keys.BucketStart(partition, range.Bucket + 1);
        while (true)
        {
            var wanted = Math.Min(CountedAtOnce, most.Grains - read.Grains);
            var keys = await store.ListAsync(partition, after, before, wanted, cancellationToken).ConfigureAwait(false);
            foreach (var portion in readsStates ? await PortionAsync(keys, cancellationToken).ConfigureAwait(false) : keys.Chunk(wanted))
            {
                var found = await Task.WhenAll(portion.Select(async key => readsStates
                    ? await CheckDigestAsync(key, cancellationToken).ConfigureAwait(false)
                    : (Digest: await ReadDigestAsync(key, cancellationToken).ConfigureAwait(false), Bytes: 0))).ConfigureAwait(false);
                foreach (var (key, (digest, _)) in portion.Zip(found))
                    if (digest != GrainDigest.Absent) listed.Add(new ListedGrain(key, digest));
                read = read.Plus(new ListingSize(portion.Length, found.Sum(grain => (long)grain.Bytes)));
                after = portion[^1];
                if (most.Minus(read).IsSpent) return (listed, after, read);
            }

            if (keys.Count < wanted) return (listed, null, read);
        }
    }

    /// <summary>Divides grains of one partition into portions whose states may be read at once, in order.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IEnumerable<string[]>> PortionAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var (sizes, portions) = (await MeasureAsync(grains, cancellationToken).ConfigureAwait(false), new List<string[]>());
        for (var at = 0; at < grains.Count; at += portions[^1].Length)
            portions.Add([.. grains.Skip(at).Take(RepairMessage.Fitting(sizes.Skip(at).Take(StatesAtOnce), size => size, BytesAtOnce))]);
        return portions;
    }

    /// <summary>The first grains of one partition whose states have about so many bytes; at least one, if there is any.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<string[]> FittingAsync(IReadOnlyList<string> grains, int bytes, CancellationToken cancellationToken) =>
        [.. grains.Take(RepairMessage.Fitting(await MeasureAsync(grains, cancellationToken).ConfigureAwait(false), size => size, bytes))];

    /// <summary>The recorded digest of a grain's state.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<long> ReadDigestAsync(string grain, CancellationToken cancellationToken = default)
    {
        try
        {
            return (await store.ReadAsync(grain, GrainPart.Version, cancellationToken).ConfigureAwait(false)).Digest;
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            return GrainHash.Unreadable;
        }
    }

    /// <summary>Reads a grain's state and checks that it is intact.</summary>
    /// <returns>The state, and false if it is damaged; <see cref="GrainRecord.None"/> if even its version is unreadable.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<(GrainRecord Record, bool IsSound)> ReadCheckedAsync(string grain, CancellationToken cancellationToken = default)
    {
        try
        {
            var record = await store.ReadAsync(grain, GrainPart.State, cancellationToken).ConfigureAwait(false);
            return (record, GrainHash.IsSound(grain, record));
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            return (GrainRecord.None, false);
        }
    }

    /// <summary>As <see cref="ReadCheckedAsync"/>; if wanted with the operations, unless the grain's other fields are damaged.</summary>
    public async Task<(GrainRecord Record, bool IsSound)> ReadToSendAsync(
        string grain, bool withOperations, CancellationToken cancellationToken)
    {
        try
        {
            if (withOperations && await store.ReadAsync(grain, GrainPart.All, cancellationToken).ConfigureAwait(false) is var all)
                return (all, GrainHash.IsSound(grain, all));
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            // The state itself may be intact.
        }

        var (record, isSound) = await ReadCheckedAsync(grain, cancellationToken).ConfigureAwait(false);
        return (record with { OperationCount = 0 }, isSound);
    }

    /// <summary>
    /// Resets the metadata in a grain's hash: version, life and pending delta, which becomes the whole state. Does nothing if
    /// somebody else has written the grain since.
    /// </summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task RenewAsync(int partition, string grain, CancellationToken cancellationToken = default)
    {
        await store.RunAsync(partition, shard => shard.Data.Grains.RenewAsync(
            partition, shard.Incarnation.Value, grain, cancellationToken)).ConfigureAwait(false);
        // The grain's digest may have changed.
        await CountDigestAsync(partition, ReplicatedKeys.BucketOf(grain), cancellationToken).ConfigureAwait(false);
    }

    private Task<long[]> MeasureAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) =>
        grains.Count <= 1 ? Task.FromResult(new long[grains.Count]) : store.CallAsync(
            store.Keys.PartitionOfKey(grains[0]), shard => shard.Data.Digests.MeasureAsync(
            grains, cancellationToken), PartitionNeed.AllGrains);

    private async Task<(long Digest, int Bytes)> CheckDigestAsync(string grain, CancellationToken cancellationToken)
    {
        var (record, isSound) = await ReadCheckedAsync(grain, cancellationToken).ConfigureAwait(false);
        return (isSound ? record.Digest : GrainHash.Unreadable, record.State.Length);
    }
}
