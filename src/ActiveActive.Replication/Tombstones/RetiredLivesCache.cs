using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// The retired lives of each partition as this silo last read them, so that an activation does not have to. May be behind: the store
/// refuses what depends on lives that were retired since, and then they are read again. Safe for concurrent use.
/// </summary>
internal sealed class RetiredLivesCache(ReplicationRuntime runtime)
{
    private readonly ConcurrentDictionary<int, (string Incarnation, RetiredLives Lives)> _known = new();

    /// <summary>The retired lives of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="least">Least version wanted.</param>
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

    /// <summary>Keeps what was read or written, unless more is known.</summary>
    public void Keep(int partition, string incarnation, RetiredLives lives) =>
        _known.AddOrUpdate(
            partition, (incarnation, lives), (
                _, known) => known.Incarnation == incarnation && known.Lives.Version > lives.Version ? known : (incarnation, lives));

    /// <summary>The store has others: they are to be read again.</summary>
    public void Forget(int partition) => _known.TryRemove(partition, out _);
}
