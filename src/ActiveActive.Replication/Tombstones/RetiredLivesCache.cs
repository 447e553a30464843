using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// Caches each partition's retired lives, so that activations need not read them. May be stale: the store rejects anything that depends on
/// lives retired since, and what was added is then read, once for all who wait. Thread-safe.
/// </summary>
internal sealed class RetiredLivesCache(StoreConnection connection)
{
    private readonly Entry[] _entries = [.. Enumerable.Range(0, ReplicatedKeys.MostPartitions).Select(_ => new Entry())];

    /// <summary>The retired lives of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="least">Minimum version.</param>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async ValueTask<RetiredLives> GetAsync(int partition, long least = 0) => (await GetStoredAsync(partition, least)).Retired;

    /// <inheritdoc cref="GetAsync"/>
    public async ValueTask<StoredLives> GetStoredAsync(int partition, long least = 0)
    {
        var entry = _entries[partition];
        var (incarnation, doubts) = (connection.Store.IncarnationOf(partition), Volatile.Read(ref entry.Doubts));
        if (entry.Known is { } known && Suffices(known)) return known.Lives;
        // The first read may have begun before this call; the second cannot have.
        var read = await JoinReadAsync(partition, entry);
        return Suffices(read) ? read.Lives : (await JoinReadAsync(partition, entry)).Lives;

        bool Suffices(Reading reading) =>
            reading.Incarnation == incarnation && reading.Doubts >= doubts && reading.Lives.Retired.Version >= least;
    }

    /// <summary>The retired lives of a partition as they are stored now.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public ValueTask<RetiredLives> ReadAsync(int partition)
    {
        Forget(partition);
        return GetAsync(partition);
    }

    /// <summary>The cache is stale: they must be reread.</summary>
    public void Forget(int partition) => Interlocked.Increment(ref _entries[partition].Doubts);

    private Task<Reading> JoinReadAsync(int partition, Entry entry)
    {
        // Not on the caller's scheduler: a grain that blocks must not hold up the others.
        lock (entry.Gate)
            return entry.Reading is { IsCompleted: false } reading ? reading : entry.Reading = Task.Run(() => ReadAsync(partition, entry));
    }

    private async Task<Reading> ReadAsync(int partition, Entry entry)
    {
        // Taken before the read, so that the result is at least that new.
        var (incarnation, doubts) = (connection.Store.IncarnationOf(partition), Volatile.Read(ref entry.Doubts));
        var lives = await connection.Store.Tombstones.ReadLivesAsync(partition, entry.Known?.Lives, CancellationToken.None);
        return entry.Known = new Reading(incarnation, doubts, lives);
    }

    private sealed record Reading(string Incarnation, long Doubts, StoredLives Lives);

    private sealed class Entry
    {
        public readonly Lock Gate = new();

        /// <summary>How often the cache was found stale.</summary>
        public long Doubts;

        public volatile Reading? Known;
        public Task<Reading>? Reading;
    }
}
