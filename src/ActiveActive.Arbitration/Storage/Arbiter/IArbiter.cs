using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Arbitration;

/// <summary>
/// The small, majority-replicated register that decides who owns what. Deliberately has no locks, leases or blind puts: the first two
/// cannot be guaranteed over a network, and a delayed blind put overwrites newer state.
/// </summary>
/// <remarks>
/// <para>Calls may be concurrent, and end within the implementation's deadline. The only exceptions are <see cref="ArgumentException"/>,
/// for an invalid request, and <see cref="OperationCanceledException"/>; network failures are returned as outcomes.</para>
/// <para>A cancelled <see cref="CommitAsync"/> may have been applied.</para>
/// </remarks>
public interface IArbiter
{
    /// <summary>
    /// Reads several keys in one linearizable snapshot: it shows every transaction that was committed before the call began.
    /// </summary>
    /// <param name="keys">1 to <see cref="ArbiterLimits.MaxKeys"/> different keys.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken);

    /// <summary>Lists all keys that begin with a prefix in one linearizable snapshot.</summary>
    /// <param name="prefix">A legal key; usually ends with '/'.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>
    /// Applies a compare-and-swap transaction over several keys, once or not at all. Never retried once a member may have seen it.
    /// </summary>
    /// <param name="transaction">Not empty.</param>
    /// <param name="cancellationToken">Cancels it; the outcome is then unknown.</param>
    Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken);

    /// <summary>
    /// Signals that keys below the prefix may have changed. Only a hint: it may come late, too often, or not at all, and carries no values.
    /// The first signal comes when observation is established, and again after each interruption.
    /// </summary>
    /// <param name="prefix">A legal key.</param>
    /// <param name="cancellationToken">Ends the observation; nothing else does.</param>
    IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, CancellationToken cancellationToken);
}

/// <summary>Something below an observed prefix may have changed; read it to know.</summary>
/// <param name="Revision">Of the arbiter when the hint was made.</param>
public readonly record struct ArbiterHint(ArbiterRevision Revision);

/// <summary>The checks every implementation makes before it sends anything.</summary>
internal static class ArbiterRequests
{
    public static void RequireKeys(IReadOnlyList<string> keys)
    {
        if (keys.Count is 0 or > ArbiterLimits.MaxKeys)
            throw new ArgumentException($"{keys.Count} keys; a read names 1 to {ArbiterLimits.MaxKeys}.", nameof(keys));
        foreach (var key in keys) ArbiterLimits.RequireKey(key);
        if (keys.Distinct(StringComparer.Ordinal).Count() != keys.Count) throw new ArgumentException("a key is named twice.", nameof(keys));
    }

    public static void RequireNotEmpty(ArbiterTransaction transaction)
    {
        if (transaction.Writes.Count == 0) throw new ArgumentException("an empty transaction decides nothing.", nameof(transaction));
    }
}
