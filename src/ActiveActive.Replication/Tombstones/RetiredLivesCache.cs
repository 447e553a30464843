using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// Caches each partition's retired lives, so that activations need not read them. May be stale: the store rejects anything that depends on
/// lives retired since, and they are then reread. Thread-safe.
/// </summary>
internal sealed class RetiredLivesCache(ReplicationRuntime runtime)
{
    private readonly ConcurrentDictionary<int, (string Incarnation, RetiredLives Lives)> _known = new();

    /// <summary>The retired lives of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="least">Minimum version.</param>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async ValueTask<RetiredLives> GetAsync(int partition, long least = 0)
    {
        // Taken before the read, so that the result is at least that new.
        var incarnation = runtime.Store.Incarnation.Value;
        if (_known.TryGetValue(partition, out var known) && known.Incarnation == incarnation && known.Lives.Version >= least)
            return known.Lives;
        var lives = await runtime.Store.Tombstones.ReadRetiredAsync(partition);
        Keep(partition, incarnation, lives);
        return lives;
    }

    /// <summary>Caches what was read or written, unless the cache is newer.</summary>
    public void Keep(int partition, string incarnation, RetiredLives lives) =>
        _known.AddOrUpdate(
            partition, (incarnation, lives), (
                _, known) => known.Incarnation == incarnation && known.Lives.Version > lives.Version ? known : (incarnation, lives));

    /// <summary>The cache is stale: they must be reread.</summary>
    public void Forget(int partition) => _known.TryRemove(partition, out _);
}
