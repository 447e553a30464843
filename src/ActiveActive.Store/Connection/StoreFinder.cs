using System.Net;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>Finds a store's currently writable server, among its configured addresses or through its Sentinels.</summary>
internal sealed class StoreFinder(ConfigurationOptions configuration)
{
    /// <summary>Connects to the writable server or, if there is none, to a replica, which reports its role.</summary>
    /// <param name="before">The last writable server; null at first.</param>
    /// <exception cref="RedisException">None answers.</exception>
    public async Task<FoundStore> FindAsync(StoreServerFacts? before)
    {
        IEnumerable<EndPoint> addresses = configuration.ServiceName is null
            ? configuration.EndPoints : [await AskSentinelsAsync().ConfigureAwait(false)];
        var attempts = addresses.Select(ConnectAsync).ToArray();
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        FoundStore[] found = [.. attempts.Where(attempt => attempt.IsCompletedSuccessfully).Select(attempt => attempt.Result)];
        if (found.Length == 0) return await attempts[0].ConfigureAwait(false);
        var chosen = Choose(found, before);
        foreach (var other in found)
            if (other != chosen) await other.Link.DisposeAsync().ConfigureAwait(false);
        return chosen;
    }

    /// <summary>
    /// A replaced master that came back unaware also accepts writes. Prefer the previous server; then one that no other was promoted from;
    /// and among those, one that was itself promoted, since a restarted master has forgotten its history.
    /// </summary>
    private static FoundStore Choose(IReadOnlyList<FoundStore> found, StoreServerFacts? before) => found
        .OrderBy(store => store.Facts.IsReplica)
        .ThenByDescending(store => before is not null && store.Facts.Continues(before))
        .ThenBy(store => found.Any(other => other.Facts.IsPromoted && other.Facts.FormerReplicationId == store.Facts.ReplicationId))
        .ThenByDescending(store => store.Facts.IsPromoted)
        .First();

    private async Task<FoundStore> ConnectAsync(EndPoint address)
    {
        var link = await StoreLink.ConnectAsync(configuration, address).ConfigureAwait(false);
        try
        {
            return new FoundStore(link, await StoreServerReader.ReadAsync(link.Server).ConfigureAwait(false));
        }
        catch
        {
            await link.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task<EndPoint> AskSentinelsAsync()
    {
        var sentinels = configuration.Clone();
        sentinels.ServiceName = null;
        sentinels.DefaultDatabase = null;
        await using var connection = await ConnectionMultiplexer.SentinelConnectAsync(sentinels).ConfigureAwait(false);
        var answers = connection.GetServers().Where(server => server.IsConnected)
            .Select(server => server.SentinelGetMasterAddressByNameAsync(configuration.ServiceName!)).ToList();
        // The first answer wins: a Sentinel that is cut off would hold up the others.
        while (answers.Count > 0)
        {
            var answer = await Task.WhenAny(answers).ConfigureAwait(false);
            if (answer.IsCompletedSuccessfully && answer.Result is { } address) return address;
            answers.Remove(answer);
        }

        throw new RedisConnectionException(
            ConnectionFailureType.UnableToConnect, CommandFlags.None,
            $"no Sentinel knows a master called '{configuration.ServiceName}' (serviceName).");
    }
}

/// <summary>A server that answers.</summary>
/// <param name="Link">The connection to it.</param>
/// <param name="Facts">What it reported over that connection.</param>
internal sealed record FoundStore(StoreLink Link, StoreServerFacts Facts);
