using System.Collections.Concurrent;

namespace ActiveActive.Replication;

/// <summary>
/// Arrivals and their recent lag, by origin and grain type. For reports; the meter keeps the long-term view. Thread-safe.
/// </summary>
/// <remarks>Only this cluster's grain types are recorded, so there are as many windows as types.</remarks>
internal sealed class ReplicationLags
{
    private readonly ConcurrentDictionary<(SiteId Origin, string Type), Window> _windows = new();
    private readonly ConcurrentDictionary<SiteId, long> _gaps = new();

    public void Record(SiteId origin, string type, bool duplicate, long lagMilliseconds, int bytes) =>
        _windows.GetOrAdd((origin, type), static _ => new Window()).Add(duplicate, lagMilliseconds, bytes);

    /// <summary>Another site's write met a concurrent one, and the merge did not keep both.</summary>
    public void Conflict(SiteId origin, string type) => _windows.GetOrAdd((origin, type), static _ => new Window()).Conflict();

    public void Gap(SiteId origin) => _gaps.AddOrUpdate(origin, 1, static (_, gaps) => gaps + 1);

    public List<ArrivedEvents> Read() => [.. _windows.Select(w => w.Value.Read(w.Key.Origin, w.Key.Type))];

    public Dictionary<SiteId, long> Gaps() => new(_gaps);

    private sealed class Window
    {
        private const int Size = 512;
        private readonly Lock _gate = new();
        private readonly long[] _lags = new long[Size];
        private long _applied;
        private long _duplicates;
        private long _bytes;
        private long _conflicts;

        public void Add(bool duplicate, long lag, int bytes)
        {
            lock (_gate)
            {
                _bytes += bytes;
                if (duplicate) _duplicates++;
                else _lags[_applied++ % Size] = lag;
            }
        }

        public void Conflict() => Interlocked.Increment(ref _conflicts);

        public ArrivedEvents Read(SiteId origin, string type)
        {
            lock (_gate) return new ArrivedEvents(
                origin, type, _applied, _duplicates, _bytes, _lags.AsSpan(0, (int)Math.Min(_applied, Size)).ToArray(),
                Interlocked.Read(ref _conflicts));
        }
    }
}

/// <summary>Arrivals of one grain type from one site at one silo.</summary>
/// <param name="Origin">The site.</param>
/// <param name="Type">The grain type.</param>
/// <param name="Applied">Events that were new.</param>
/// <param name="Duplicates">Events that were not.</param>
/// <param name="Bytes">Bytes of all of them.</param>
/// <param name="Lags">Lag until durable of the latest new events, in ms by the origin's clock; unordered.</param>
/// <param name="Conflicts">Conflicts with what this site wrote.</param>
[GenerateSerializer, Immutable, Alias("aa.ArrivedEvents")]
internal sealed record ArrivedEvents(
    [property: Id(0)] SiteId Origin, [property: Id(1)] string Type, [property: Id(2)] long Applied, [property: Id(3)] long Duplicates,
    [property: Id(4)] long Bytes,
    [property: Id(5)] long[] Lags, [property: Id(6)] long Conflicts);
