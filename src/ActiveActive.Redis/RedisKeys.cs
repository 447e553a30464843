using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>The grains in Orleans' Redis storage: the application's, or the site's.</summary>
internal sealed class RedisKeys(IOptionsMonitor<RedisStorageOptions> stores, IOptions<ClusterOptions> cluster) : IKeyLister, ISiteKeys
{
    private string Prefix => $"{cluster.Value.ServiceId}/state/";

    public IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken) =>
        storage is RedisGrainStorage ? ListRedisAsync(stores.Get(wanted.Storage), $"{Prefix}{wanted.Grain}/", $"/{wanted.State}") : null;

    public Task<bool>? HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken) =>
        storage is not RedisGrainStorage ? null
        : ListRedisAsync(stores.Get(name), Prefix, "").AnyAsync(found => StoredKeys.IsApplications(found.Key), cancellationToken).AsTask();

    public IAsyncEnumerable<string> ListAsync(string beginning, string end) =>
        ListRedisAsync(stores.Get(RedisHosting.SiteStoreName), Prefix + beginning, end, hasOneMaster: true)
            .Select(found => beginning + found.Key + end);

    private static async IAsyncEnumerable<StoredKey> ListRedisAsync(
        RedisStorageOptions options, string before, string after, bool hasOneMaster = false)
    {
        if (options.GetStorageKey is not null) throw StoredKeys.Silent("a Redis with application-defined keys");
        var (redis, isShared) = await options.CreateMultiplexer(options);
        try
        {
            var servers = redis.GetServers().Where(server => !server.IsReplica && (server.IsConnected || !hasOneMaster)).ToArray();
            if (servers.Length == 0 || Array.Find(servers, server => !server.IsConnected) is not null)
                throw new SiteUnavailableException(
                    $"not every server of the Redis {redis.GetServers().FirstOrDefault()?.EndPoint} can be reached: "
                    + $"it may have more grains. Try again.");
            foreach (var server in servers)
                await foreach (var key in server.KeysAsync(
                    redis.GetDatabase().Database, $"{Literally(before)}*{Literally(after)}", pageSize: 1000))
                    yield return new StoredKey(key.ToString()[before.Length..^after.Length]);
        }
        finally
        {
            if (!isShared) await redis.DisposeAsync();
        }

        static string Literally(string text) => string.Concat(text.Select(c => c is '*' or '?' or '[' or ']' or '\\' ? $"\\{c}" : $"{c}"));
    }
}
