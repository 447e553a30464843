using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Replication;

/// <summary>What a silo remembers of its store's incarnations, and so knows of one that went back (G5, F12). Thread-safe.</summary>
/// <param name="mint">Generates a new incarnation's name.</param>
/// <param name="restored">The backup being restored, if this is the restorer: nobody else is admitted meanwhile.</param>
/// <param name="logger">One line for each incarnation that is found to have lost data.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Incarnations(Func<string> mint, string restored = "", ILogger? logger = null)
{
    /// <summary>Begins the name of the restore that both stores of a move are marked with.</summary>
    public const string Move = "move-";

    /// <summary>Ended incarnations that are remembered.</summary>
    private const int MostEnded = 16;

    /// <summary>Drawn once: silos that share a process get different numbers.</summary>
    private static int _lastWriter = RandomNumberGenerator.GetInt32(WriteCounts.Writers);

    private readonly Lock _gate = new();
    private readonly Queue<string> _ended = new();
    private volatile WriteCounts? _counts;
    private volatile StoreIncarnation? _current;
    private volatile string? _damaged;

    /// <summary>For a tool that only reads.</summary>
    public static Incarnations None => new(() => throw new InvalidOperationException("a reader begins no incarnation"));

    /// <summary>This silo's number for <see cref="WriteCounts"/>.</summary>
    public int Writer { get; } = Interlocked.Increment(ref _lastWriter) % WriteCounts.Writers;

    /// <summary>The incarnation settled last.</summary>
    public StoreIncarnation Current => _current ?? throw new InvalidOperationException("the store has not been admitted yet");

    /// <summary>Forces the store to leave this incarnation: it has lost something it acknowledged.</summary>
    /// <param name="incarnation">The incarnation.</param>
    /// <param name="evidence">What shows it, for the log.</param>
    public void Condemn(string incarnation, string evidence)
    {
        if (Interlocked.Exchange(ref _damaged, incarnation) != incarnation) LogOlder(logger ?? NullLogger.Instance, evidence, incarnation);
    }

    /// <summary>The store has a lower count than it acknowledged.</summary>
    public void Condemn(WriteCounts counts) => Condemn(counts.Incarnation, "it lacks writes that it acknowledged to this silo");

    /// <summary>What was acknowledged under an incarnation. Only the current one's is kept.</summary>
    public WriteCounts CountsOf(string incarnation) =>
        _counts is { } counts && counts.Incarnation == incarnation ? counts : new WriteCounts(incarnation);

    /// <summary>Whether the store has all that it acknowledged. If not, the next admission starts a new incarnation.</summary>
    /// <param name="readCounts">Reads this silo's counts in a partition.</param>
    public async Task<bool> HasAllAsync(Func<int, Task<long[]>> readCounts)
    {
        if (_counts is not { } counts || await counts.AreInAsync(readCounts).ConfigureAwait(false) || counts != _counts) return true;
        Condemn(counts);
        return false;
    }

    /// <summary>Finds the incarnation under which the store goes on, or why it must not be used now.</summary>
    /// <param name="decide">Has the store decide, atomically. It answers with an incarnation and a <see cref="StoreIncarnationReason"/>
    /// in lower case; or with <c>restoring</c> and the backup, if that is not the caller's.</param>
    public async Task<(StoreIncarnation? Found, string? Refusal)> FindAsync(Func<IncarnationQuestion, Task<string[]?>> decide)
    {
        var question = new IncarnationQuestion(mint(), _damaged ?? "", restored);
        var answer = await decide(question).ConfigureAwait(false);
        if (answer is [var earlier, "same" or "kept"] && HasEnded(earlier))
        {
            Condemn(earlier, "it is back in an incarnation that had ended");
            answer = await decide(question with { Damaged = earlier }).ConfigureAwait(false);
        }

        return answer switch
        {
            ["restoring", ""] => (null, "it is not empty: a backup is restored to an empty store only."),
            ["restoring", var restore] => (null, WhyClosed(restore)),
            [var incarnation, var reason] => (new(incarnation, Enum.Parse<StoreIncarnationReason>(reason, ignoreCase: true)), null),
            _ => (null, "its identity record cannot be read."),
        };
    }

    /// <summary>Every partition is under this one now.</summary>
    public void Settle(StoreIncarnation settled)
    {
        lock (_gate)
        {
            if (_current is { } before && before.Value != settled.Value) _ended.Enqueue(before.Value);
            if (_ended.Count > MostEnded) _ended.Dequeue();
            if (_current?.Value != settled.Value || settled.Reason is StoreIncarnationReason.Lost or StoreIncarnationReason.Empty)
                _counts = new WriteCounts(settled.Value);
            _current = settled;
        }
    }

    /// <summary>Why silos are kept out of a store that is marked with a restore.</summary>
    internal static string WhyClosed(string restore) => restore.StartsWith(Move, StringComparison.Ordinal)
        ? "'activeactive move-store' has moved the site away from it, or has not finished moving it here. Finish the move, and set "
            + "Store:ConnectionString to the new store; or go back with 'activeactive move-store --reopen'."
        : $"the restore of backup {restore} to it is not finished: run 'activeactive restore' again, with the same backup.";

    private bool HasEnded(string incarnation)
    {
        lock (_gate) return _ended.Contains(incarnation);
    }

    [LoggerMessage(1, LogLevel.Error,
        "the store came back with older data: {Evidence}. Incarnation {Incarnation} ends, and the other site's data is recovered by "
        + "comparison")]
    private static partial void LogOlder(ILogger logger, string evidence, string incarnation);
}

/// <param name="Fresh">The name of a new incarnation, if one is needed.</param>
/// <param name="Damaged">An incarnation of which something is known to be missing; empty for none.</param>
/// <param name="Restored">The backup that the caller restores; empty for a silo.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record IncarnationQuestion(string Fresh, string Damaged, string Restored);
