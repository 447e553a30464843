using Assignments = ActiveActive.Crdts.DotValues<ActiveActive.Crdts.Assignment, ActiveActive.Crdts.AssignmentCodec>;
using Parts = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.MergedValue, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Crdts;

/// <summary>Format 2 of a <see cref="MergedValue"/>. It can hold the dots of format 1 too, so no state is ever converted.</summary>
/// <remarks>A value is a header, then its assignments, additions, shares and parts. Dots and stamps are written relative to the ones before
/// them, because most come from one write.</remarks>
internal sealed class MergedEncoding
{
    public const byte Format = 2;

    // The header: these flags, and above them the number of assignments.
    private const ulong HasParts = 1;
    private const ulong HasShares = 2;
    private const ulong HasAdditions = 4;
    private const int FlagBits = 3;

    // An assignment's first byte: its role, its rank, and whether its dot follows the one before.
    private const int RoleBits = 4;
    private const int IsNextDot = 0x80;

    /// <summary>In place of the rank: inherited, and <see cref="Assignment.After"/> follows the dot.</summary>
    private const Rank InheritedAfter = Rank.Assigned + 1;

    private Dot _next;
    private ulong _milliseconds;

    public static void Write(CrdtWriter writer, MergedValue value) => new MergedEncoding().WriteValue(writer, value);

    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding, or exceed a cap.</exception>
    public static MergedValue Read(CrdtReader reader) => new MergedEncoding().ReadValue(reader);

    /// <summary>Whether an assignment has a stamp; any other's would not be stored.</summary>
    public static bool HasStamp(Role role, Rank rank) => role is Role.Value or Role.Move && rank == Rank.Assigned;

    private static bool HasText(Role role) => role is Role.Value or Role.Entry or Role.Item or Role.Move;

    private void WriteValue(CrdtWriter writer, MergedValue value)
    {
        writer.WriteVarint(
            ((ulong)value.Assignments.Entries.Length << FlagBits) | (value.Additions.IsEmpty ? 0 : HasAdditions)
            | (value.Shares.IsEmpty ? 0 : HasShares) | (value.Parts.IsEmpty ? 0 : HasParts));
        foreach (var (dot, assignment) in value.Assignments.Entries) WriteAssignment(writer, dot, assignment);
        if (!value.Additions.IsEmpty) value.Additions.Write(writer);
        if (!value.Shares.IsEmpty) value.Shares.Write(writer);
        if (value.Parts.IsEmpty) return;
        writer.Enter();
        writer.WriteVarint((ulong)value.Parts.Count);
        for (var i = 0; i < value.Parts.Count; i++)
        {
            writer.WriteString(value.Parts.KeySpan[i]);
            WriteValue(writer, value.Parts.ValueSpan[i]);
        }

        writer.Leave();
    }

    private void WriteAssignment(CrdtWriter writer, Dot dot, Assignment assignment)
    {
        var kind = assignment.IsOld
            ? 0 : (int)assignment.Role | ((int)(assignment.After > 0 ? InheritedAfter : assignment.Rank) << RoleBits);
        writer.WriteByte((byte)(kind | (dot == _next ? IsNextDot : 0)));
        if (dot != _next) writer.WriteDot(dot);
        _next = dot with { Counter = dot.Counter + 1 };
        if (assignment.After > 0) writer.WriteByte(assignment.After);
        if (assignment.IsOld) AssignmentCodec.Write(writer, assignment);
        if (HasStamp(assignment.Role, assignment.Rank))
        {
            writer.WriteSigned(unchecked((long)(assignment.Stamp.Milliseconds - _milliseconds)));
            writer.WriteVarint(assignment.Stamp.Counter);
            _milliseconds = assignment.Stamp.Milliseconds;
        }

        if (HasText(assignment.Role)) writer.WriteString(assignment.Text);
    }

    private MergedValue ReadValue(CrdtReader reader)
    {
        var header = reader.ReadVarint();
        var assigned = new List<KeyValuePair<Dot, Assignment>>(2); // grown as read: a count alone reserves nothing
        for (var left = header >> FlagBits; left > 0; left--)
        {
            assigned.Add(ReadAssignment(reader));
            if (assigned is [.., var before, var last] && before.Key.CompareTo(last.Key) >= 0)
                throw new CrdtFormatException("dots are not in order.");
        }

        var added = (header & HasAdditions) == 0 ? default : DotValues<decimal, DecimalCodec>.Read(reader);
        var shares = (header & HasShares) == 0 ? default : DotValues<Share, ShareCodec>.Read(reader);
        var parts = (header & HasParts) == 0 ? Parts.Empty : ReadParts(reader);
        if (added.IsEmpty != ((header & HasAdditions) == 0) || shares.IsEmpty != ((header & HasShares) == 0)
            || parts.IsEmpty != ((header & HasParts) == 0)) throw new CrdtFormatException("a header announces what is not there.");
        return MergedValue.Of(assigned.Count == 0 ? default : Assignments.Of([.. assigned]), added, shares, parts);
    }

    private Parts ReadParts(CrdtReader reader)
    {
        reader.Enter();
        var (names, values) = (new List<string>(), new List<MergedValue>());
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            names.Add(reader.ReadString());
            if (names is [.., var before, var last] && TextCodec.Compare(before, last) >= 0)
                throw new CrdtFormatException("keys are not in order.");
            values.Add(ReadValue(reader));
            if (values[^1].IsEmpty) throw new CrdtFormatException("a key without a value.");
        }

        reader.Leave();
        return Parts.OfSorted([.. names], [.. values]);
    }

    private KeyValuePair<Dot, Assignment> ReadAssignment(CrdtReader reader)
    {
        var first = reader.ReadByte();
        var (isNext, kind) = ((first & IsNextDot) != 0, first & ~IsNextDot);
        var dot = isNext ? _next : reader.ReadDot();
        if (isNext ? dot.Counter == 0 || !reader.Context.Contains(dot) : dot == _next)
            throw new CrdtFormatException("a dot is not in the context, or not in its shortest form.");
        _next = dot with { Counter = dot.Counter + 1 };
        if (kind == 0) return new(dot, AssignmentCodec.Read(reader));
        var (role, rank) = ((Role)(kind & ((1 << RoleBits) - 1)), (Rank)(kind >> RoleBits));
        var after = rank == InheritedAfter ? reader.ReadByte() : (byte)0;
        if (after > 0) rank = Rank.Inherited;
        if (role is < Role.Value or > Role.Removed || rank > Rank.Assigned)
            throw new CrdtFormatException($"{kind} is not a valid assignment kind.");
        HlcTimestamp stamp = default;
        if (HasStamp(role, rank))
        {
            _milliseconds = unchecked(_milliseconds + (ulong)reader.ReadSigned());
            stamp = reader.ReadVarint() is <= uint.MaxValue and var counter
                ? new(_milliseconds, (uint)counter) : throw new CrdtFormatException("a stamp's counter exceeds 32 bits.");
        }

        return new(dot, new(stamp, dot.Life.Site, default, role, rank, HasText(role) ? reader.ReadString() : "") { After = after });
    }
}
