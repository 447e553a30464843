using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Checks whether a grain is a tombstone: a state with only a causal context. If so, this site's life of it ends durably. The next write
/// begins a new one, so the lives the tombstone remembers can be retired.
/// </summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="retired">The partition's retired lives, as stored under the incarnation the grain is expected to be read from.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class BurialChange<T>(RetiredLives retired) : ReplicaChange<T> where T : class, IDotStore<T>
{
    /// <summary>The partition's retired lives.</summary>
    public RetiredLives Retired => retired;

    /// <summary>The grain's read count when this was requested.</summary>
    internal int AskedAt { get; set; }

    /// <summary>What was found. Set when the change was carried out.</summary>
    public BurialOutcome Found { get; internal set; }

    /// <summary>The lives a tombstone remembers; for any other grain, the retired lives it still remembers.</summary>
    public LifeSet Lives { get; internal set; } = LifeSet.Empty;
}

/// <summary>
/// A partition's finished grain lives: nothing more will be written under them, and all their writes have been removed. A life belongs to
/// one grain forever, so its grain treats it as fully seen without having to remember it. Immutable.
/// </summary>
/// <param name="Version">Increases whenever lives are added, and past the version of every removed grain. A new grain starts at the next
/// one, so a key's versions always increase, even across removals.</param>
/// <param name="Lives">The lives.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RetiredLives(long Version, LifeSet Lives)
{
    /// <summary>Nothing was ever removed.</summary>
    public static RetiredLives None { get; } = new(0, LifeSet.Empty);
}

/// <summary>What a site finds when asked to bury a grain.</summary>
[GenerateSerializer]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum BurialOutcome
{
    /// <summary>The grain holds something.</summary>
    Alive = 0,

    /// <summary>Unknown for now: the grain still has writes to ship or recent conflicts, or is unreachable.</summary>
    Busy = 1,

    /// <summary>It is a tombstone, or does not exist: buried.</summary>
    Buried = 2,
}

/// <summary>Result of asking one site to bury one grain (<see cref="BurialChange{T}"/>).</summary>
/// <param name="Outcome">What the site found.</param>
/// <param name="Lives">The lives a tombstone remembers; for any other grain, the retired lives it still remembers.</param>
/// <param name="Version">The grain's version there.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Burial(BurialOutcome Outcome, LifeSet Lives, long Version);

/// <summary>Makes a grain forget retired lives. If nothing is left, it is removed from the store.</summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="retired">The partition's retired lives, as stored under the incarnation the grain is expected to be read from.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ForgettingChange<T>(RetiredLives retired) : ReplicaChange<T> where T : class, IDotStore<T>
{
    /// <summary>The partition's retired lives.</summary>
    public RetiredLives Retired => retired;
}
