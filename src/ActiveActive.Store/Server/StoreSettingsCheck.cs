using System.ComponentModel;
using System.Globalization;

namespace ActiveActive.Store;

/// <summary>Decides from a server's version and settings what may be stored in it. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreSettingsCheck
{
    /// <summary>
    /// Older versions of redis-server logged loaded scripts and kept them across a restart, so the restart went unnoticed.
    /// </summary>
    private const int FirstRedisThatForgetsScripts = 7;

    /// <summary>The settings that Garnet needs to keep acknowledged writes and to run scripts one at a time.</summary>
    internal const string GarnetRemedy =
        "Start it with --aof --aof-commit-freq 0 --aof-commit-wait --lua --lua-transaction-mode --storage-tier --recover.";

    /// <summary>What an acknowledged write survives.</summary>
    /// <remarks>Garnet acknowledges before the flush unless <c>aof-commit-wait</c> is on; with a commit period and no wait, it was measured
    /// to lose acknowledged writes when killed. Redis leaves its log in kernel buffers with <c>appendfsync everysec</c>, which survives a
    /// crash but not power loss; with <c>no-appendfsync-on-rewrite yes</c> it does so during a rewrite, whatever <c>appendfsync</c> says.
    /// If a server hides its settings, the operator's declaration counts; without one, the weakest are assumed.</remarks>
    public static StoreDurability Durability(StoreServerFacts facts)
    {
        ArgumentNullException.ThrowIfNull(facts);
        return facts.Declared is { } declared && !Contradicts(facts) ? declared : Shown(facts);
    }

    /// <summary>The durability as reports name it, which includes how it is known.</summary>
    internal static string Describe(StoreServerFacts facts)
    {
        if (IsUnknown(facts)) return "unknown";
        var name = Durability(facts) switch
        {
            StoreDurability.PowerLoss => "power-loss",
            StoreDurability.ProcessDeath => "process-death",
            _ => "none",
        };
        return IsOnlyDeclared(facts) ? $"declared-{name}" : name;
    }

    /// <summary>Whether neither the server nor the operator says what its writes survive.</summary>
    internal static bool IsUnknown(StoreServerFacts facts) => facts is { HidesSettings: true, Declared: null };

    /// <summary>Whether the durability rests on the operator's word alone.</summary>
    internal static bool IsOnlyDeclared(StoreServerFacts facts) =>
        facts.Declared is not null && (facts.HidesSettings || Durability(facts) != Shown(facts));

    /// <summary>
    /// Whether the server shows that its own log is weaker than declared. Having no such log contradicts nothing: a service may keep
    /// writes by other means. Garnet has none.
    /// </summary>
    private static bool Contradicts(StoreServerFacts facts) => facts.Declared > Shown(facts) && !facts.HidesSettings
        && (facts.Kind == StoreServerKind.Garnet || facts.Setting("appendonly") == "yes");

    private static StoreDurability Shown(StoreServerFacts facts)
    {
        if (facts.Setting("appendonly") != "yes") return StoreDurability.None;
        return facts.Kind switch
        {
            StoreServerKind.Garnet when facts.Setting("aof-commit-wait") == "yes" => StoreDurability.PowerLoss,
            StoreServerKind.Garnet => StoreDurability.None,
            _ => facts.Setting("appendfsync") == "always" && facts.Setting("no-appendfsync-on-rewrite") != "yes"
                ? StoreDurability.PowerLoss : StoreDurability.ProcessDeath,
        };
    }

    /// <summary>
    /// Why this server must not hold state that needs <paramref name="needed"/>; null when it may. The text names setting, value and
    /// remedy.
    /// </summary>
    public static string? Refusal(StoreServerFacts facts, StoreDurability needed)
    {
        ArgumentNullException.ThrowIfNull(facts);
        if (facts.Kind == StoreServerKind.Redis && !ForgetsScripts(facts.Version))
            return $"its version is '{facts.Version}': before {FirstRedisThatForgetsScripts} a restart goes unnoticed, because the "
                + $"server has its scripts again from its log. "
                + $"Use redis-server {FirstRedisThatForgetsScripts} or later, and run BGREWRITEAOF once after an upgrade.";
        if (facts.IsReplica)
            return "it is a replica, which takes no writes and may lack the newest ones: connect to its master, or promote it "
                + "with 'REPLICAOF NO ONE'.";
        if (facts.Masters > 1)
            return $"it is one of {facts.Masters} masters of a Redis Cluster, but a site's store must be one server: data lost by one "
                + "master would go unnoticed. Give all slots to one master (redis-cli --cluster reshard), which may have replicas, or use "
                + "a standalone redis-server.";
        // Reported by newer versions; empty without a storage tier.
        if (facts.Kind == StoreServerKind.Garnet && facts.Settings.TryGetValue("logdir", out var tier) && tier.Length == 0)
            return $"it has no storage tier, and forgets what it acknowledged when its memory is full. {GarnetRemedy}";
        var eviction = facts.Setting("maxmemory-policy");
        if (eviction is not ("" or "noeviction"))
            return $"its maxmemory-policy is '{eviction}': a full store would forget state silently. Set 'maxmemory-policy noeviction'"
                + " (on a managed service: its eviction policy, or that parameter of its parameter group).";
        return DurabilityRefusal(facts, needed);
    }

    /// <summary>Why a silo needs the operator's word for a server that <see cref="Refusal"/> admits; null if it needs none.</summary>
    internal static string? RefuseUndeclared(StoreServerFacts facts)
    {
        const string Declare = "make sure that it never evicts, and set Store:Durability to what its acknowledged writes survive: "
            + "PowerLoss or ProcessDeath.";
        if (facts.Declared is not null) return null;
        if (facts.HidesSettings)
            return $"it hides whether it flushes and evicts. Allow 'ACL SETUSER name +config|get'. On a managed service, {Declare}";
        if (facts.Kind == StoreServerKind.Redis && facts.Setting("maxmemory-policy").Length == 0)
            return $"it hides its eviction policy. Allow 'ACL SETUSER name +info'. On a managed service, {Declare}";
        return Shown(facts) == StoreDurability.PowerLoss ? null
            : $"a loss of power would take acknowledged writes ({Settings(facts)}). {Remedy(facts, StoreDurability.PowerLoss)} "
                + "To accept that for replicated state, set Store:Durability to ProcessDeath.";
    }

    private static string? DurabilityRefusal(StoreServerFacts facts, StoreDurability needed)
    {
        var durability = Durability(facts);
        if (Contradicts(facts))
            return $"Store:Durability is {facts.Declared}, but its settings show that acknowledged writes survive {Name(durability)} "
                + $"({Settings(facts)}). {Remedy(facts, facts.Declared!.Value)} Or remove Store:Durability.";
        // Many services hide their settings and flush correctly. A silo asks for a declaration; a command has none, and relies on that.
        if (durability >= needed || (facts.HidesSettings && (facts.Declared is not null || facts.Setting("appendonly") != "no")))
            return null;
        if (facts.Declared is { } declared && Shown(facts) != declared)
            return $"Store:Durability is {declared}, and {Name(needed)} must be survived. Use a store that does, and declare {needed} or "
                + "remove Store:Durability.";
        var otherMeans = facts.Kind == StoreServerKind.Redis && facts.Setting("appendonly") != "yes"
            ? " If it is a managed service that keeps every acknowledged write by other means, such as a transaction log, set "
                + "Store:Durability to PowerLoss. A service that is only a cache cannot be used."
            : "";
        return $"its acknowledged writes survive {Name(durability)}, and {Name(needed)} is needed ({Settings(facts)}). "
            + $"{Remedy(facts, needed)}{otherMeans}";
    }

    private static string Remedy(StoreServerFacts facts, StoreDurability needed) =>
        (facts.Kind, needed) switch
        {
            (StoreServerKind.Garnet, _) => GarnetRemedy,
            (_, StoreDurability.PowerLoss) => "Set 'appendonly yes', 'appendfsync always' and 'no-appendfsync-on-rewrite no'.",
            _ => "Set 'appendonly yes'.",
        };

    private static string Settings(StoreServerFacts facts) =>
        $"appendonly '{facts.Setting("appendonly")}', appendfsync '{facts.Setting("appendfsync")}', "
        + $"no-appendfsync-on-rewrite '{facts.Setting("no-appendfsync-on-rewrite")}', aof-commit-wait '{facts.Setting("aof-commit-wait")}'";

    private static bool ForgetsScripts(string version) =>
        int.TryParse(version.Split('.')[0], CultureInfo.InvariantCulture, out var major) && major >= FirstRedisThatForgetsScripts;

    private static string Name(StoreDurability durability) => durability switch
    {
        StoreDurability.PowerLoss => "a loss of power",
        StoreDurability.ProcessDeath => "the death of its process only",
        _ => "nothing",
    };
}

/// <summary>What an acknowledged write of a store survives.</summary>
public enum StoreDurability
{
    /// <summary>Nothing: the server process must stay alive.</summary>
    None = 0,

    /// <summary>A crash of the server process; power loss may lose the newest writes.</summary>
    ProcessDeath = 1,

    /// <summary>Loss of power: the write was flushed before it was acknowledged.</summary>
    PowerLoss = 2,
}
