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

    /// <summary>The password, when the connection string has none: of any characters. Never logged.</summary>
    public string? Password { get; set; }

    /// <summary>In the place of <see cref="Password"/>: is asked for each new connection.</summary>
    internal Func<string>? CurrentPassword { get; set; }

    /// <summary>Longest wait for an answer. A call that exceeds it has an unknown outcome. Default 2 s; 50 ms to 60 s.</summary>
    /// <remarks>Shorter reports a slow store sooner; too short turns slow flushes into unknown outcomes.</remarks>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Longest time a server that was connected to, or has restarted, may take to be looked at. Default 30 s. Callers wait for it no longer
    /// than they want to.
    /// </summary>
    public TimeSpan AdmissionTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// What acknowledged writes have to survive; a server that offers less is refused at connecting. Default: loss of power.
    /// </summary>
    public StoreDurability Needed { get; set; } = StoreDurability.PowerLoss;

    /// <summary>Where it is said whether the store takes writes; null for a tool, which finds out by itself.</summary>
    internal StoreStandings? Standings { get; set; }

    /// <summary>The key that trial writes go to; on a clustered store with any hash tag.</summary>
    internal RedisKey TrialKey { get; set; }
}

/// <summary>
/// Decides whether a server may be written to after it was connected to, or found restarted. This is where a store that may have lost data
/// is noticed: its <see cref="StoreServerFacts.RunId"/> is compared with the recorded one, and a new incarnation is minted where it has to
/// be.
/// </summary>
public interface IStoreAdmission
{
    /// <summary>
    /// Called before the first script of every connection to a server process not admitted yet; nothing is written meanwhile.
    /// </summary>
    /// <param name="facts">What the server says about itself.</param>
    /// <param name="store">Runs scripts on this very server while nobody else's are loaded.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null to admit it; otherwise why not, as a sentence that names the remedy.</returns>
    /// <exception cref="StackExchange.Redis.RedisException">It went away or became another one meanwhile, which says nothing against it:
    /// the next call looks at it anew.</exception>
    ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken);
}

/// <summary>Runs scripts by their text during admission, when none is loaded yet.</summary>
public interface IStoreEvaluator
{
    /// <summary>Runs a script.</summary>
    /// <param name="script">The script.</param>
    /// <param name="keys">The keys it touches; all carry the same hash tag.</param>
    /// <param name="arguments">Its arguments.</param>
    Task<RedisResult> EvaluateAsync(StoreScript script, RedisKey[] keys, RedisValue[] arguments);
}

/// <summary>
/// The store did not carry out a call. <see cref="ActiveActiveException.Outcome"/> says whether it may still have had its effect.
/// </summary>
[GenerateSerializer, Alias("aa.StoreException")]
public sealed class StoreException(CallOutcome outcome, string message, Exception? inner = null)
    : ActiveActiveException(
        outcome == CallOutcome.NotApplied ? ErrorSlugs.SiteUnavailable : ErrorSlugs.OutcomeUnknown, outcome, message, inner);
