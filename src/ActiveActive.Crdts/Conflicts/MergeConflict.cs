using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Crdts;

/// <summary>Two concurrent writes, and how a merge resolved them. Immutable.</summary>
public sealed record MergeConflict
{
    /// <summary>Longest text of a value or key, in characters.</summary>
    public const int MaxTextLength = 200;

    /// <summary>The rule that decided.</summary>
    public required MergeRule Rule { get; init; }

    /// <summary>The visible write.</summary>
    public required ConflictingWrite Kept { get; init; }

    /// <summary>The write that was discarded, or combined with the kept one.</summary>
    public required ConflictingWrite Other { get; init; }

    /// <summary>Index of the state's field, counted as in <see cref="IDotStore{TSelf}.FieldCount"/>.</summary>
    public int Field { get; init; }

    /// <summary>The map keys on the path to it, outermost first, as text.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Whether both writes take full effect: there is nothing to choose or replay.</summary>
    public bool LosesNothing => Value is null;

    /// <summary>Where it is within the state, encoded.</summary>
    internal byte[] Place { get; init; } = [];

    /// <summary>The other write's value, encoded; null when the rule loses nothing.</summary>
    internal byte[]? Value { get; init; }

    /// <summary>An earlier losing write in the same place, since replaced by its own site.</summary>
    internal Dot? Replaced { get; init; }

    /// <summary>Restores the other write, via <see cref="ConflictReplay"/>; empty if the rule loses nothing.</summary>
    public ReadOnlyMemory<byte> Replay => Value is null ? default : (byte[])[.. Place, .. Value];

    /// <summary>The conflict's id, derived from the place and the discarded write: the same in every site that detects it.</summary>
    /// <param name="state">Uniquely identifies the state; lives are numbered per partition, so two states may contain the same
    /// dots.</param>
    public string IdIn(string state) => IdOf(state, Value is null ? default : Other.Dot);

    /// <summary>
    /// Id of an earlier conflict that this one supersedes, or null. Its discarded write was replaced by its own site before the sites
    /// synced, so a site that received both at once never saw it.
    /// </summary>
    /// <param name="state">As for <see cref="IdIn"/>.</param>
    public string? ReplacedIdIn(string state) => Replaced is { } dot ? IdOf(state, dot) : null;

    private string IdOf(string state, Dot dot) =>
        Convert.ToHexStringLower(
            SHA256.HashData([.. Encoding.UTF8.GetBytes(state), 0, .. Place, .. Encoding.UTF8.GetBytes(dot.ToString())]).AsSpan(0, 12));
}

/// <summary>How a merge resolves two concurrent writes.</summary>
public enum MergeRule
{
    /// <summary>The later write wins; the other is discarded.</summary>
    LatestWins = 0,

    /// <summary>Both stay visible until somebody chooses.</summary>
    KeepsAll = 1,

    /// <summary>Amounts add up: nothing is lost.</summary>
    AddsUp = 2,

    /// <summary>An element added by both appears once: nothing is lost.</summary>
    AddWins = 3,
}

/// <summary>One of two concurrent writes.</summary>
/// <param name="Dot">Identifies the write and, through its life, the site.</param>
/// <param name="Stamp">When it was made; the default value where the type keeps none.</param>
/// <param name="Value">The value in readable form: truncated to <see cref="MergeConflict.MaxTextLength"/> characters; hexadecimal if the
/// codec has no text form.</param>
public readonly record struct ConflictingWrite(Dot Dot, HlcTimestamp Stamp, string Value);

/// <summary>Writes a discarded value again.</summary>
public static class ConflictReplay
{
    /// <summary>
    /// The delta that assigns the discarded value to its old place. Like any assignment, it replaces the current value; empty if the value
    /// is already visible.
    /// </summary>
    /// <param name="store">The value now.</param>
    /// <param name="mutation">Names the write; its stamp is from a clock that has observed the state.</param>
    /// <param name="replay"><see cref="MergeConflict.Replay"/>; may be untrusted.</param>
    /// <exception cref="CrdtFormatException">The bytes are of another type or schema, or damaged.</exception>
    public static T Restore<T>(T store, MutationContext mutation, ReadOnlyMemory<byte> replay) where T : class, IDotStore<T>
    {
        ArgumentNullException.ThrowIfNull(store);
        var reader = new CrdtReader(replay, CrdtLimits.Default);
        var delta = store.Restore(mutation, reader);
        reader.End();
        return delta;
    }
}
