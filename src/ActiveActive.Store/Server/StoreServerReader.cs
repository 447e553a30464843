using System.ComponentModel;
using System.Security.Cryptography;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>Reads a server's identity.</summary>
internal static class StoreServerReader
{
    private const string CommitWait = "aof-commit-wait";
    private static readonly string[] Settings =
        ["appendonly", "appendfsync", "no-appendfsync-on-rewrite", "maxmemory-policy", CommitWait, "aof-commit-freq", "logdir"];

    /// <summary>Everything that decides whether it may be used.</summary>
    public static async Task<StoreServerFacts> ReadAsync(IServer server) =>
        await ReadServerAsync(server).ConfigureAwait(false) with { Masters = await CountMastersAsync(server).ConfigureAwait(false) };

    private static async Task<StoreServerFacts> ReadServerAsync(IServer server)
    {
        var identity = ReadIdentityAsync(server);
        var settings = await ReadSettingsAsync(server).ConfigureAwait(false);
        if (settings is not null && (ShowsHowItFlushes(settings) || (await identity.ConfigureAwait(false)).Kind == StoreServerKind.Garnet))
        {
            var facts = await identity.ConfigureAwait(false) with { Settings = settings };
            if (facts.Kind == StoreServerKind.Garnet && facts.Setting(CommitWait) == "no"
                && await CommitsFirstAsync(server).ConfigureAwait(false))
            {
                settings[CommitWait] = "yes";
                return facts with { IsolatesScripts = true };
            }

            return facts;
        }

        var inferred = await InferSettingsAsync(server).ConfigureAwait(false);
        foreach (var (name, value) in settings ?? []) inferred[name] = value;
        return await identity.ConfigureAwait(false) with { Settings = inferred, HidesSettings = true };
    }

    /// <summary>A managed service may allow <c>CONFIG GET</c>, and answer it for a few settings only.</summary>
    private static bool ShowsHowItFlushes(Dictionary<string, string> settings) =>
        settings.TryGetValue("appendonly", out var appends) && (appends != "yes" || settings.ContainsKey("appendfsync"));

    /// <summary>The identity and status of the responding process, without its settings.</summary>
    public static async Task<StoreServerFacts> ReadIdentityAsync(IServer server)
    {
        var (process, history) = (InfoAsync(server, "server"), InfoAsync(server, "replication"));
        if ((await process.ConfigureAwait(false), await history.ConfigureAwait(false)) is not ({ } info, { } replication))
            return await InferIdentityAsync(server).ConfigureAwait(false);
        var isGarnet = info.TryGetValue("garnet_version", out var garnet);
        var former = replication.GetValueOrDefault("master_replid2", string.Empty);
        var historyId = replication.GetValueOrDefault("master_replid", string.Empty);
        var hidesHistory = !isGarnet && historyId.Length == 0;
        return new StoreServerFacts(
            isGarnet ? StoreServerKind.Garnet : StoreServerKind.Redis,
            isGarnet ? garnet! : info.GetValueOrDefault("redis_version", "unknown"),
            info.GetValueOrDefault("run_id", string.Empty),
            new Dictionary<string, string>())
        {
            IsReplica = replication.GetValueOrDefault("role") == "slave",
            // The history it shares with its former master; all zeros when there was none.
            IsPromoted = replication.GetValueOrDefault("role") == "master" && former.AsSpan().ContainsAnyExcept('0'),
            ReplicationId = hidesHistory ? await StoreRunName.ReadAsync(server).ConfigureAwait(false) : historyId,
            HidesHistory = hidesHistory,
            FormerReplicationId = former,
        };
    }

    /// <summary>Infers its identity from its behavior; whether it is or was a replica stays unknown.</summary>
    private static async Task<StoreServerFacts> InferIdentityAsync(IServer server)
    {
        var version = (string?)await server.ExecuteAsync("EVAL", "return redis.REDIS_VERSION or ''", 0).ConfigureAwait(false);
        return new StoreServerFacts(
            StoreServerKind.Redis, version ?? "", await StoreRunName.ReadAsync(server).ConfigureAwait(false),
            new Dictionary<string, string>())
        { HidesIdentity = true };
    }

    /// <summary>Null if this user may not ask.</summary>
    private static async Task<Dictionary<string, string>?> ReadSettingsAsync(IServer server)
    {
        try
        {
            var answers = await Task.WhenAll(Settings.Select(name => server.ConfigGetAsync(name))).ConfigureAwait(false);
            return answers.SelectMany(pairs => pairs).GroupBy(pair => pair.Key.ToLowerInvariant(), StringComparer.Ordinal)
                .ToDictionary(pairs => pairs.Key, pairs => pairs.First().Value, StringComparer.Ordinal);
        }
        catch (Exception error) when (error is RedisCommandException or RedisServerException && !IsTransient(error))
        {
            return null;
        }
    }

    /// <summary>Whether a Garnet has its own way of waiting for the disk, as the local world's does. No other knows the command.</summary>
    private static async Task<bool> CommitsFirstAsync(IServer server)
    {
        try
        {
            return (string?)await server.ExecuteAsync("COMMITSFIRST").ConfigureAwait(false) == "yes";
        }
        catch (RedisServerException error) when (!IsTransient(error))
        {
            return false;
        }
    }

    /// <summary>Number of servers the keys are sharded across.</summary>
    private static async Task<int> CountMastersAsync(IServer server)
    {
        if (server.ServerType != ServerType.Cluster) return 1;
        try
        {
            return await server.ClusterNodesAsync().ConfigureAwait(false) is { } cluster
                ? Math.Max(1, cluster.Nodes.Count(node => !node.IsReplica && node.Slots.Count > 0)) : 1;
        }
        catch (Exception error) when (error is RedisCommandException or RedisServerException && !IsTransient(error))
        {
            return 1;
        }
    }

    /// <summary>Settings inferred from other replies; these omit how it flushes.</summary>
    private static async Task<Dictionary<string, string>> InferSettingsAsync(IServer server)
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        if (await InfoAsync(server, "persistence").ConfigureAwait(false) is { } log && log.TryGetValue("aof_enabled", out var appends))
            settings["appendonly"] = appends == "0" ? "no" : "yes";
        if (await InfoAsync(server, "memory").ConfigureAwait(false) is { } memory
            && memory.TryGetValue("maxmemory_policy", out var eviction)) settings["maxmemory-policy"] = eviction;
        return settings;
    }

    /// <summary>Null if this user may not ask.</summary>
    private static async Task<Dictionary<string, string>?> InfoAsync(IServer server, string section)
    {
        try
        {
            return (await server.InfoAsync(section).ConfigureAwait(false))
                .SelectMany(section => section).GroupBy(p => p.Key, StringComparer.Ordinal)
                .ToDictionary(g => g.Key, g => g.First().Value, StringComparer.Ordinal);
        }
        catch (Exception error) when (error is RedisCommandException or RedisServerException && !IsTransient(error))
        {
            return null;
        }
    }

    /// <summary>Whether the server's error is temporary rather than permanent.</summary>
    private static bool IsTransient(Exception error) =>
        StoreFailures.OutcomeOf(error) == CallOutcome.NotApplied && !error.Message.StartsWith("NOPERM ", StringComparison.Ordinal);
}

/// <summary>What a store server reports about itself on connect.</summary>
/// <param name="Kind">The implementation.</param>
/// <param name="Version">Its own version.</param>
/// <param name="RunId">Regenerated on every process start: a different value means a restart or another server.</param>
/// <param name="Settings">The settings it reports, by lower-case name.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreServerFacts(StoreServerKind Kind, string Version, string RunId, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>Whether it replicates another server now.</summary>
    public bool IsReplica { get; init; }

    /// <summary>
    /// Whether it was promoted from replica, so it may lack its master's last acknowledged writes. Redis reports this until it restarts, or
    /// has had no replica for its <c>repl-backlog-ttl</c> (an hour).
    /// </summary>
    public bool IsPromoted { get; init; }

    /// <summary>Identifies its data's history; changes on promotion, even within one process. Empty if not reported.</summary>
    /// <remarks>Redis also changes it in other cases, e.g. for its first replica; <see cref="IsPromoted"/> tells the two apart.</remarks>
    public string ReplicationId { get; init; } = "";

    /// <summary>For a promoted server, the <see cref="ReplicationId"/> of its last master.</summary>
    public string FormerReplicationId { get; init; } = "";

    /// <summary>Whether this user is denied <c>CONFIG GET</c>, so the durability of its writes is unknown.</summary>
    public bool HidesSettings { get; init; }

    /// <summary>Whether this user is denied <c>INFO</c>, so it is unknown whether the server is or was a replica.</summary>
    public bool HidesIdentity { get; init; }

    /// <summary>
    /// Whether it reports no history, as a proxy does whose <see cref="RunId"/> may outlive the servers behind it. Then
    /// <see cref="ReplicationId"/> is a name kept in the server's script cache, which another process normally lacks.
    /// </summary>
    internal bool HidesHistory { get; init; }

    /// <summary>What the operator says that its acknowledged writes survive; null if nothing was declared.</summary>
    internal StoreDurability? Declared { get; init; }

    /// <summary>Whether it must count as a promoted replica. One that is declared to lose nothing fails over without loss.</summary>
    internal bool MayBePromoted => IsPromoted || (HidesHistory && Declared != StoreDurability.PowerLoss);

    /// <summary>Number of servers a cluster shards keys across; 1 if not clustered or not reported.</summary>
    internal int Masters { get; init; } = 1;

    /// <summary>Whether it is known to run scripts serializably, as the local world's Garnet does.</summary>
    internal bool IsolatesScripts { get; init; }

    /// <summary>A setting's value; empty if the server does not report it.</summary>
    public string Setting(string name) => Settings.TryGetValue(name, out var value) ? value : string.Empty;

    /// <summary>
    /// Whether it is the process checked earlier and has not been a replica since. If so, it has every write it acknowledged.
    /// </summary>
    /// <param name="earlier">What it reported then.</param>
    public bool Continues(StoreServerFacts earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return RunId.Length > 0 && RunId == earlier.RunId && !IsReplica
            && (ReplicationId == earlier.ReplicationId || !(IsPromoted || HidesHistory));
    }
}

/// <summary>The store's implementation. Determines how durability is checked.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StoreServerKind
{
    /// <summary>redis-server, or a compatible server.</summary>
    Redis = 0,

    /// <summary>Microsoft Garnet.</summary>
    Garnet = 1,
}

/// <summary>
/// Names a server process whose <c>run_id</c> is hidden or proves nothing. A process remembers scripts while it runs, so the subset of
/// these scripts it knows serves as its name.
/// </summary>
internal static class StoreRunName
{
    private const int Bits = 64;

    /// <summary>One per bit, plus a last one that marks the name as set.</summary>
    private static readonly StoreScript[] Scripts =
        [.. Enumerable.Range(0, Bits + 1).Select(bit => new StoreScript($"run-{bit}", $"return 'bit {bit} of the name of this run'"))];

    /// <summary>
    /// Reads the name, assigning one if needed. If two callers assign at once, the name changes once more and is then stable.
    /// </summary>
    public static async Task<string> ReadAsync(IServer server)
    {
        var known = await KnownAsync(server).ConfigureAwait(false);
        if (!known[Bits])
        {
            var name = RandomNumberGenerator.GetBytes(Bits / 8);
            for (var bit = 0; bit < Bits; bit++)
                if ((name[bit / 8] >> (bit % 8) & 1) == 1)
                    await server.ExecuteAsync("SCRIPT", "LOAD", Scripts[bit].Text).ConfigureAwait(false);
            await server.ExecuteAsync("SCRIPT", "LOAD", Scripts[Bits].Text).ConfigureAwait(false);
            known = await KnownAsync(server).ConfigureAwait(false);
        }

        var value = 0UL;
        for (var bit = 0; bit < Bits; bit++)
            if (known[bit]) value |= 1UL << bit;
        return $"scripts-{value:x16}";
    }

    private static async Task<bool[]> KnownAsync(IServer server) =>
        Array.ConvertAll(
            (RedisValue[])(await server.ExecuteAsync("SCRIPT", ["EXISTS", .. Scripts.Select(script => script.Digest)])
                .ConfigureAwait(false))!, known => (long)known == 1);
}
