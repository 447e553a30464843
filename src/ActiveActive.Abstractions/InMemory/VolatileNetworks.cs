using System.Collections.Concurrent;

namespace ActiveActive.InMemory;

/// <summary>A <see cref="VolatileNetwork"/> between each pair of sites. Thread-safe.</summary>
internal sealed class VolatileNetworks(TimeProvider time, int seed) : IDisposable
{
    private readonly ConcurrentDictionary<(SiteId, SiteId), Lazy<VolatileNetwork>> _pairs = new();

    /// <summary>The same in both directions.</summary>
    public VolatileNetwork Between(SiteId one, SiteId other) =>
        _pairs.GetOrAdd(one.CompareTo(other) < 0 ? (one, other) : (other, one), _ => new(() => new(time, seed))).Value;

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var network in _pairs.Values) network.Value.Dispose();
    }
}
