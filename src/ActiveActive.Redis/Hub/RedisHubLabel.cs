using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// Keeps one connection off the hub of another service, site or installation (O7). A hub's first writer labels it. Thread-safe.
/// </summary>
/// <param name="hub">The hub.</param>
/// <param name="connection">The connection.</param>
/// <param name="writes">Whether it is a writer's.</param>
/// <param name="time">The clock.</param>
internal sealed class RedisHubLabel(RedisHub hub, RedisHubConnection connection, bool writes, TimeProvider time)
{
    private const string LabelScript = """
        -- KEYS: the head. ARGV: the owner, its installation or nothing, and 1 to label a hub that has no other. Answers the label.
        local head = redis.call('HMGET', KEYS[1], 'id', 'owner', 'installation')
        if ARGV[3] == '1' and head[1] and (head[2] or ARGV[1]) == ARGV[1] then
          if not head[2] then redis.call('HSET', KEYS[1], 'owner', ARGV[1]) end
          if not head[3] and ARGV[2] ~= '' then redis.call('HSET', KEYS[1], 'installation', ARGV[2]) end
        end
        return {head[2], head[3]}
        """;

    /// <summary>A hub that a reader has created anew has no label.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private volatile Match? _match;

    /// <summary>Has the next call look at the hub again.</summary>
    public void Forget() => _match = null;

    /// <exception cref="HubUnavailableException">It is another's, or the server does not answer.</exception>
    public async Task RequireAsync()
    {
        if (hub.Options.Owner?.Invoke() is not { } owner) return;
        if (_match is { Link.IsOver: false } last && last.Owner == owner && time.GetElapsedTime(last.At) < Period) return;
        RedisValue[] arguments = [owner.Name, owner.Installation ?? "", writes];
        var (link, label) = await connection.AskAsync(async link =>
            (link, await link.Database.ScriptEvaluateAsync(LabelScript, [hub.Head], arguments, link.Flags).ConfigureAwait(false)))
            .ConfigureAwait(false);
        if (WhoseIs(label, owner) is { } other)
            throw new HubUnavailableException(
                $"{hub} belongs to {other}: check its address, or give this one another name with the setting Hub. If it is left from "
                + $"before a restore, delete the key {hub.Head}.");
        _match = new(link, owner, time.GetTimestamp());
    }

    /// <summary>A writer waits until it knows its installation. A reader need not, since it verifies each event.</summary>
    /// <returns>Null if it may be the owner's.</returns>
    private string? WhoseIs(RedisResult label, HubOwner owner) =>
        (string?)label[0] is { } name && name != owner.Name ? $"{name}, not to {owner.Name}"
        : (string?)label[1] is { } id && id != owner.Installation && (writes || owner.Installation is not null)
            ? $"another installation ({id})" : null;

    private sealed record Match(StoreLink Link, HubOwner Owner, long At);
}
