using System.Collections.Concurrent;

namespace ActiveActive.Replication;

/// <summary>The replicated states active in this silo. Thread-safe.</summary>
internal sealed class ReplicaDirectory
{
    private readonly ConcurrentDictionary<string, IReplica> _replicas;
    private readonly ConcurrentDictionary<string, IReplica>.AlternateLookup<(string Grain, string State)> _byName;

    public ReplicaDirectory(ReplicatedKeys keys)
    {
        _replicas = new ConcurrentDictionary<string, IReplica>(new KeyComparer(keys));
        _byName = _replicas.GetAlternateLookup<(string Grain, string State)>();
    }

    /// <summary>Number of active replicated states.</summary>
    public int Count => _replicas.Count;

    /// <exception cref="InvalidOperationException">The activation has a state of that name.</exception>
    public void Add(IReplica replica)
    {
        if (Find(replica.Key) is { } other && other.Context == replica.Context)
            throw new InvalidOperationException($"two states are named '{replica.Name}': give each its own name.");
        _replicas[replica.Key] = replica;
    }

    public void Remove(IReplica replica) => _replicas.TryRemove(new KeyValuePair<string, IReplica>(replica.Key, replica));

    /// <summary>By its key in the store.</summary>
    public IReplica? Find(string key) => _replicas.GetValueOrDefault(key);

    /// <summary>By its grain and its name there.</summary>
    public IReplica? Find(string grain, string state) => _byName.TryGetValue((grain, state), out var replica) ? replica : null;

    /// <summary>Finds a key by the grain and state it ends with, so that one index serves both.</summary>
    private sealed class KeyComparer(
        ReplicatedKeys keys) : IEqualityComparer<string>, IAlternateEqualityComparer<(string Grain, string State), string>
    {
        private readonly int _start = keys.BucketStart(0, 0).Length;

        public bool Equals(string? x, string? y) => string.Equals(x, y, StringComparison.Ordinal);

        public int GetHashCode(string key) =>
            key.Length > _start && key.IndexOf('/', _start) is >= 0 and var slash ? string.GetHashCode(key.AsSpan(slash + 1)) : 0;

        public bool Equals((string Grain, string State) alternate, string other) =>
            other.Length == _start + alternate.State.Length + 1 + alternate.Grain.Length && other[_start + alternate.State.Length] == '/'
            && string.CompareOrdinal(other, _start, alternate.State, 0, alternate.State.Length) == 0
            && other.EndsWith(alternate.Grain, StringComparison.Ordinal);

        public int GetHashCode((string Grain, string State) alternate) => string.GetHashCode(alternate.Grain);

        public string Create((string Grain, string State) alternate) => keys.Grain(alternate.Grain, alternate.State).ToString();
    }
}
