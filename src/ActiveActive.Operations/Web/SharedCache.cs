using System.Globalization;
using System.IO.Hashing;
using Microsoft.Extensions.Caching.Distributed;
using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Operations.Web;

/// <summary>The cache as an application sees it (T8). It keeps nothing itself. Thread-safe.</summary>
internal sealed class SharedCache(IGrainFactory grains, long sizeLimit, TimeProvider time) : IDistributedCache
{
    private const int MostKeyBytes = 4096;
    private const int MostValueBytes = 2 << 20;
    private const int MostAttempts = 3;

    private readonly ICacheGrain?[] _shards = new ICacheGrain?[ICacheGrain.Shards];

    private long Room => sizeLimit / ICacheGrain.Shards;

    /// <summary>Made late: a front end knows no grain class before it has connected.</summary>
    public ICacheGrain Shard(int number) =>
        _shards[number] ??= grains.GetGrain<ICacheGrain>(number.ToString(CultureInfo.InvariantCulture));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await RepeatAsync(key, shard => shard.GetAsync(key, wantsValue: true), token).ConfigureAwait(false))?.ToArray();

    public Task RefreshAsync(string key, CancellationToken token = default) =>
        RepeatAsync(key, shard => shard.GetAsync(key, wantsValue: false), token);

    public Task RemoveAsync(string key, CancellationToken token = default) => RepeatAsync(key, async shard =>
    {
        await shard.RemoveAsync(key).ConfigureAwait(false);
        return true;
    }, token);

    /// <remarks>Never repeated: that could bring back an entry which somebody has read and removed meanwhile.</remarks>
    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        token.ThrowIfCancellationRequested();
        var shard = ShardOf(key);
        if (Math.Min(MostValueBytes, Room / 2) is var most && value.Length > most)
            throw new InvalidRequestException(
                nameof(value),
                $"the entry has {value.Length} bytes. The most is 2 MiB, or a 64th of the cache's size limit: here {most}. "
                + (most < MostValueBytes ? "Raise the sizeLimit of AddActiveActiveCache." : "Split it, or keep it elsewhere."));
        var lifetime = options.AbsoluteExpirationRelativeToNow ?? options.AbsoluteExpiration - time.GetUtcNow();
        if (lifetime <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(options), options.AbsoluteExpiration, "The expiry must be in the future.");
        await shard.SetAsync(new(key, [.. value], lifetime, options.SlidingExpiration, Room)).WaitAsync(token).ConfigureAwait(false);
    }

    public byte[]? Get(string key) => Task.Run(() => GetAsync(key)).GetAwaiter().GetResult();

    public void Refresh(string key) => Task.Run(() => RefreshAsync(key)).GetAwaiter().GetResult();

    public void Remove(string key) => Task.Run(() => RemoveAsync(key)).GetAwaiter().GetResult();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Task.Run(() => SetAsync(key, value, options)).GetAwaiter().GetResult();

    private static bool IsCutShort(Exception error) =>
        error is OutcomeUnknownException or NotOwnerException or OrleansMessageRejectionException or SiloUnavailableException;

    private ICacheGrain ShardOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        // Text that is not Unicode would be stored as another key.
        var bytes = StrictUtf8.Encoding.GetBytes(key);
        if (bytes.Length > MostKeyBytes)
            throw new InvalidRequestException(nameof(key), $"a key has at most {MostKeyBytes} bytes: use a hash of this one.");
        return Shard((int)(XxHash32.HashToUInt32(bytes) % ICacheGrain.Shards));
    }

    /// <summary>Makes a call that may be repeated, again if it was under way when its silo was lost.</summary>
    private async Task<T> RepeatAsync<T>(string key, Func<ICacheGrain, Task<T>> call, CancellationToken token)
    {
        var shard = ShardOf(key);
        for (var attempt = 1; ; attempt++)
        {
            token.ThrowIfCancellationRequested();
            try
            {
                return await call(shard).WaitAsync(token).ConfigureAwait(false);
            }
            catch (Exception error) when (attempt < MostAttempts && IsCutShort(error))
            {
                // The next call waits for the shard's next owner.
            }
        }
    }
}
