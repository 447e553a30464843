using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>How a <see cref="ScriptedStore"/> reaches its server.</summary>
public sealed class ScriptedStoreOptions
{
    /// <summary>
    /// Address and options as <see cref="StoreConnectionString"/> reads them, e.g. <c>localhost:6379,password=…</c>. May hold a secret: not
    /// logged.
    /// </summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>The password, if the connection string has none; any characters. Never logged.</summary>
    public string? Password { get; set; }

    /// <summary>Replaces <see cref="Password"/>; called for each new connection.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public Func<string>? CurrentPassword { get; set; }

    /// <summary>
    /// Lets the application change the options of the store's client library. Call it with them before each client is made.
    /// </summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public Action<object>? ConfigureClient { get; set; }

    /// <summary>Longest wait for an answer. A call that exceeds it has an unknown outcome. Default 2 s; 50 ms to 60 s.</summary>
    /// <remarks>Shorter reports a slow store sooner; too short turns slow flushes into unknown outcomes.</remarks>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Timeout for checking a newly connected or restarted server. Default 30 s. Callers can stop waiting earlier.</summary>
    public TimeSpan AdmissionTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>What acknowledged writes must survive; a server that offers less is refused on connect. Default: power loss.</summary>
    public StoreDurability Needed { get; set; } = StoreDurability.PowerLoss;

    /// <summary>What the operator says that acknowledged writes survive, where the server does not show it; null for nothing.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StoreDurability? Declared { get; set; }

    /// <summary>Where to report whether the store accepts writes; null for tools, which find out themselves.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StoreStandings? Standings { get; set; }

    /// <summary>What each server is compared with before it is written to; null for tools, which look once.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StoreClaim? Claim { get; internal set; }

    /// <summary>Whether nothing will be written. Connecting then writes nothing either, and needs no right to.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public bool OnlyReads { get; internal set; }

    /// <summary>The kind of store that the connection string is for; null for Redis.</summary>
    internal IStoreProvider? Provider { get; set; }

    /// <summary>The key for trial writes; on a clustered store, any hash tag will do.</summary>
    internal RedisKey TrialKey { get; set; }
}

/// <summary>
/// Decides whether a newly connected or restarted server may be written to. This is where possible data loss is detected:
/// <see cref="StoreServerFacts.RunId"/> is compared with the recorded one, and a new incarnation is minted if necessary.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreAdmission
{
    /// <summary>
    /// Called before the first script on each connection to a server process not yet admitted; nothing is written meanwhile.
    /// </summary>
    /// <param name="facts">What the server says about itself.</param>
    /// <param name="store">Runs scripts on this exact server while no others are loaded.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null to admit it; otherwise why not, as a sentence that names the remedy.</returns>
    /// <exception cref="StackExchange.Redis.RedisException">The server went away or changed meanwhile. This is not a refusal: the next call
    /// checks it again.</exception>
    ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken);
}

/// <summary>For callers that accept any store incarnation: they only read, or name the intended incarnation in every request.</summary>
internal sealed class AdmitAny : IStoreAdmission
{
    public ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken) =>
        new((string?)null);
}

/// <summary>An admission that remembers what the store acknowledged, and so can find a loss that the server does not report.</summary>
internal interface IStoreAudit
{
    /// <summary>Whether the store still has all of it. If not, the next admission starts a new incarnation.</summary>
    Task<bool> HasAllAsync(IDatabase store);
}

/// <summary>Runs scripts by their text during admission, when none is loaded yet.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreEvaluator
{
    /// <summary>Runs a script.</summary>
    /// <param name="script">The script.</param>
    /// <param name="keys">The keys it touches; all carry the same hash tag.</param>
    /// <param name="arguments">Its arguments.</param>
    Task<RedisResult> EvaluateAsync(StoreScript script, RedisKey[] keys, RedisValue[] arguments);
}

/// <summary>A store call failed. <see cref="ActiveActiveException.Outcome"/> says whether it may still have taken effect.</summary>
[GenerateSerializer, Alias("aa.StoreException")]
public sealed class StoreException(CallOutcome outcome, string message, Exception? inner = null)
    : ActiveActiveException(
        outcome == CallOutcome.NotApplied ? ErrorSlugs.SiteUnavailable : ErrorSlugs.OutcomeUnknown, outcome, message, inner);
