using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>One shard of the distributed cache, in strong state (T8). Its key is its number.</summary>
[Alias("aa.ICacheGrain")]
internal interface ICacheGrain : IGrainWithStringKey
{
    /// <summary>Part of the stored form.</summary>
    const int Shards = 32;

    /// <summary>Renews an entry's sliding expiry.</summary>
    /// <param name="key">The entry.</param>
    /// <param name="wantsValue">False to get none.</param>
    /// <remarks>It may write, but nothing that a repetition would not.</remarks>
    [Alias("Get"), ReadOnly]
    Task<ReadOnlyMemory<byte>?> GetAsync(string key, bool wantsValue);

    [Alias("Set")]
    Task SetAsync(CacheWrite write);

    [Alias("Remove")]
    Task RemoveAsync(string key);

    /// <summary>Deletes what has expired.</summary>
    /// <returns>The size of what is left.</returns>
    [Alias("Sweep")]
    Task<long> SweepAsync();
}

/// <summary>An entry for the cache.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Lifetime">How long it may stay; null for ever. A duration, since the caller has another clock.</param>
/// <param name="Sliding">How long it may stay unread; null for ever.</param>
/// <param name="Room">How many bytes the shard may hold.</param>
[GenerateSerializer, Immutable, Alias("aa.CacheWrite")]
internal sealed record CacheWrite(
    [property: Id(0)] string Key, [property: Id(1)] byte[] Value, [property: Id(2)] TimeSpan? Lifetime,
    [property: Id(3)] TimeSpan? Sliding, [property: Id(4)] long Room);
