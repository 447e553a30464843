namespace ActiveActive.Protocol.Arbiter;

/// <summary>
/// A multi-key compare-and-swap: if every key still has its expected revision, all writes apply atomically; otherwise none does. A write
/// without a comparison cannot be expressed.
/// </summary>
/// <remarks>
/// <para>A blind put is unsafe at any arbiter: one whose caller gave up may be applied seconds later, over a newer value.
/// A comparison makes such a straggler harmless, because a revision is never reused.</para>
/// <para>One exception: expecting a key to be absent cannot tell two absences apart. If a straggler must not recreate a deleted key, write
/// a tombstone instead of deleting.</para>
/// <para>Immutable. Not larger than <see cref="ArbiterLimits"/> allows.</para>
/// </remarks>
public sealed class ArbiterTransaction
{
    private ArbiterTransaction(IReadOnlyList<ArbiterWrite> writes) => Writes = writes;

    /// <summary>The empty transaction, from which all others are built.</summary>
    public static ArbiterTransaction Empty { get; } = new([]);

    /// <summary>Every key of the transaction, each exactly once.</summary>
    public IReadOnlyList<ArbiterWrite> Writes { get; }

    /// <summary>Adds the condition that the key is unchanged since it was read.</summary>
    /// <exception cref="ArgumentException">The key is illegal or already part of the transaction, or there are too many.</exception>
    public ArbiterTransaction Expect(string key, ArbiterRevision expected) => With(new(key, expected, ArbiterWriteKind.Compare, default));

    /// <summary>Adds the condition that the key is unchanged since it was read, and replaces its value.</summary>
    /// <exception cref="ArgumentException">The key is illegal or already part of the transaction, there are too many, or the value is too
    /// large.</exception>
    public ArbiterTransaction Put(string key, ArbiterRevision expected, ReadOnlyMemory<byte> value)
    {
        if (value.Length > ArbiterLimits.MaxValueBytes)
            throw new ArgumentException(
                $"the value of '{key}' has {value.Length} bytes; at most {ArbiterLimits.MaxValueBytes} are allowed.", nameof(value));
        return With(new(key, expected, ArbiterWriteKind.Put, value));
    }

    /// <summary>Adds the condition that the key is unchanged since it was read, and deletes it.</summary>
    /// <exception cref="ArgumentException">The key is illegal or already part of the transaction, there are too many, or the key is
    /// expected to be absent.</exception>
    public ArbiterTransaction Delete(string key, ArbiterRevision expected)
    {
        if (expected.IsAbsent)
            throw new ArgumentException($"deleting '{key}' only if it is absent changes nothing; use Expect.", nameof(expected));
        return With(new(key, expected, ArbiterWriteKind.Delete, default));
    }

    private ArbiterTransaction With(ArbiterWrite write)
    {
        ArbiterLimits.RequireKey(write.Key);
        if (Writes.Any(w => w.Key == write.Key)) throw new ArgumentException($"'{write.Key}' is already part of the transaction.");
        if (Writes.Count == ArbiterLimits.MaxKeys) throw new ArgumentException($"a transaction has at most {ArbiterLimits.MaxKeys} keys.");
        return new([.. Writes, write]);
    }
}

/// <summary>What every arbiter accepts; the smallest limit of the implementations.</summary>
public static class ArbiterLimits
{
    /// <summary>Maximum keys per transaction or read. etcd refuses more than 128 operations by default.</summary>
    public const int MaxKeys = 64;

    /// <summary>Longest key, in characters of printable ASCII without blanks.</summary>
    public const int MaxKeyLength = 200;

    /// <summary>Largest value, in bytes.</summary>
    public const int MaxValueBytes = 16 * 1024;

    /// <summary>Throws unless the text is a legal key.</summary>
    /// <exception cref="ArgumentException">Empty, too long, or not printable ASCII.</exception>
    public static void RequireKey(string key)
    {
        if (string.IsNullOrEmpty(key) || key.Length > MaxKeyLength || key.Any(c => c is <= ' ' or > '~'))
            throw new ArgumentException(
                $"'{key}' is not an arbiter key: 1 to {MaxKeyLength} characters of printable ASCII without blanks.", nameof(key));
    }
}

/// <summary>What a transaction does to one key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Expected">The revision the key must still have; <see cref="ArbiterRevision.Absent"/>: it must not exist.</param>
/// <param name="Kind">Whether the key is only compared, written or deleted.</param>
/// <param name="Value">The new bytes of a put; empty otherwise.</param>
public sealed record ArbiterWrite(string Key, ArbiterRevision Expected, ArbiterWriteKind Kind, ReadOnlyMemory<byte> Value);

/// <summary>
/// The arbiter-wide counter value at a key's last change. Increases with every change and is never reused, so an unchanged revision means
/// an unchanged key.
/// </summary>
/// <param name="Value">0 for a key that does not exist, else at least 1.</param>
public readonly record struct ArbiterRevision(long Value) : IComparable<ArbiterRevision>
{
    /// <summary>The revision of a key that does not exist.</summary>
    public static ArbiterRevision Absent => default;

    /// <summary>True when no such key exists.</summary>
    public bool IsAbsent => Value == 0;

    /// <inheritdoc/>
    public int CompareTo(ArbiterRevision other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => IsAbsent ? "absent" : $"@{Value}";
}

/// <summary>What a transaction does to a key after all comparisons held.</summary>
public enum ArbiterWriteKind
{
    /// <summary>Nothing: the key only takes part in the comparison.</summary>
    Compare = 0,

    /// <summary>Replace or create its value.</summary>
    Put = 1,

    /// <summary>Delete it.</summary>
    Delete = 2,
}

/// <summary>
/// Outcome of a transaction. After <see cref="ArbiterCommitStatus.Unknown"/>, a read that does not show the change proves nothing: it may
/// be applied later. To settle it, send another transaction on the same keys: once that commits, or conflicts with a newer revision, the
/// earlier one can no longer be applied.
/// </summary>
/// <param name="Status">What is known.</param>
/// <param name="Revision">Of the keys written, if committed; else unused.</param>
/// <param name="Current">On conflict every key of the transaction as it was at that instant, in the order of the transaction; else
/// empty.</param>
/// <param name="Reason">Why the outcome is unknown or unavailable; otherwise empty.</param>
public sealed record ArbiterCommit(ArbiterCommitStatus Status, ArbiterRevision Revision, IReadOnlyList<ArbiterEntry> Current, string Reason)
{
    /// <summary>It was applied at that revision.</summary>
    public static ArbiterCommit Committed(ArbiterRevision revision) => new(ArbiterCommitStatus.Committed, revision, [], string.Empty);

    /// <summary>It was refused because of these current values.</summary>
    public static ArbiterCommit Conflict(IReadOnlyList<ArbiterEntry> current) =>
        new(ArbiterCommitStatus.Conflict, default, current, string.Empty);

    /// <summary>Outcome unknown.</summary>
    public static ArbiterCommit Unknown(string reason) => new(ArbiterCommitStatus.Unknown, default, [], reason);

    /// <summary>Known not applied.</summary>
    public static ArbiterCommit Unavailable(string reason) => new(ArbiterCommitStatus.Unavailable, default, [], reason);
}

/// <summary>What is known about a transaction.</summary>
public enum ArbiterCommitStatus
{
    /// <summary>
    /// It may or may not have been applied, or may still be. Re-read and look for your own nonce; see <see cref="ArbiterCommit"/>.
    /// </summary>
    Unknown = 0,

    /// <summary>It was applied.</summary>
    Committed = 1,

    /// <summary>A comparison failed: it was not and will not be applied.</summary>
    Conflict = 2,

    /// <summary>It never reached an arbiter member that could apply it: it was not and will not be applied.</summary>
    Unavailable = 3,
}

/// <summary>One key at the arbiter as a linearizable read found it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its bytes; empty when the key does not exist.</param>
/// <param name="Revision">When it was last changed; <see cref="ArbiterRevision.Absent"/> when it does not exist.</param>
public sealed record ArbiterEntry(string Key, ReadOnlyMemory<byte> Value, ArbiterRevision Revision)
{
    /// <summary>True when the key exists.</summary>
    public bool Exists => !Revision.IsAbsent;

    /// <summary>The entry of a key that does not exist.</summary>
    public static ArbiterEntry Missing(string key) => new(key, ReadOnlyMemory<byte>.Empty, ArbiterRevision.Absent);
}

/// <summary>Outcome of a linearizable read: one snapshot of all keys asked for, or the reason why there is none.</summary>
/// <param name="IsAvailable">False when no majority answered in time; then there are no entries.</param>
/// <param name="Revision">Of the arbiter as a whole at the instant of the snapshot.</param>
/// <param name="Entries">For a read of named keys one entry for each, in that order, missing ones included; for a listing the existing keys
/// in ordinal order.</param>
/// <param name="Reason">Why it is unavailable; otherwise empty.</param>
public sealed record ArbiterRead(bool IsAvailable, ArbiterRevision Revision, IReadOnlyList<ArbiterEntry> Entries, string Reason)
{
    /// <summary>A snapshot.</summary>
    public static ArbiterRead Found(ArbiterRevision revision, IReadOnlyList<ArbiterEntry> entries) =>
        new(true, revision, entries, string.Empty);

    /// <summary>No snapshot.</summary>
    public static ArbiterRead Unavailable(string reason) => new(false, default, [], reason);
}
