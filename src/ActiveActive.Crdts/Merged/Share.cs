using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Crdts;

/// <summary>A piece of a counter. A life's additions form a <i>series</i> of two dots, however many there are.</summary>
/// <param name="Kind">Which piece.</param>
/// <param name="Series">For a total, the counter of its series' first dot; for what was taken, <see cref="NameOf"/> that dot.</param>
/// <param name="UpTo">For what was taken, the counter of the series' latest dot then.</param>
/// <param name="Amount">The amount.</param>
internal readonly record struct Share(ShareKind Kind, ulong Series, ulong UpTo, decimal Amount)
{
    /// <summary>Names a series in a delta, whose context does not have the series' life.</summary>
    public static ulong NameOf(Dot first) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{first}")));

    /// <summary>What all series have added since they were last taken.</summary>
    public static decimal Sum(ReadOnlySpan<KeyValuePair<Dot, Share>> shares)
    {
        var sum = 0m;
        foreach (var (dot, share) in shares)
        {
            if (share.Kind != ShareKind.First) continue;
            var total = TotalOf(shares, dot);
            var amount = CounterSums.Sum(share.Amount, total?.Value.Amount ?? 0);
            if (TakenOf(shares, dot) is { } taken)
                amount = taken.UpTo >= (total?.Key ?? dot).Counter ? 0 : CounterSums.Sum(amount, -taken.Amount);
            sum = CounterSums.Sum(sum, amount);
        }

        return sum;
    }

    /// <summary>The latest total of a series; null if it has only its first addition.</summary>
    public static KeyValuePair<Dot, Share>? TotalOf(ReadOnlySpan<KeyValuePair<Dot, Share>> shares, Dot first)
    {
        for (var i = shares.Length - 1; i >= 0; i--)
            if (shares[i].Value.Kind == ShareKind.Total && FirstOf(shares[i]) == first) return shares[i];
        return null;
    }

    /// <summary>The most that any assignment has taken of a series; null if none has.</summary>
    public static Share? TakenOf(ReadOnlySpan<KeyValuePair<Dot, Share>> shares, Dot first)
    {
        var (most, name) = ((Share?)null, (ulong?)null);
        foreach (var (_, share) in shares)
            if (share.Kind == ShareKind.Taken && share.Series == (name ??= NameOf(first)) && share.UpTo > (most?.UpTo ?? 0)) most = share;
        return most;
    }

    /// <summary>Whether a total has outlived the removal of its series.</summary>
    public static bool HasEndedSeries(DotValues<Share, ShareCodec> shares)
    {
        foreach (var entry in shares.Entries)
            if (IsOfEndedSeries(entry, shares)) return true;
        return false;
    }

    /// <summary>Whether one of the shares is such a total.</summary>
    public static bool IsOfEndedSeries(KeyValuePair<Dot, Share> share, DotValues<Share, ShareCodec> shares) =>
        share.Value.Kind == ShareKind.Total && !shares.Holds(FirstOf(share));

    /// <summary>The first dot of a total's series.</summary>
    public static Dot FirstOf(KeyValuePair<Dot, Share> total) => new(total.Key.Life, total.Value.Series);
}

/// <summary>The pieces of a counter. The numbers are stored.</summary>
internal enum ShareKind : byte
{
    /// <summary>A series' first addition. It is never rewritten, so a removal that has seen any of the series ends all of it.</summary>
    First = 0,

    /// <summary>The sum of its later additions.</summary>
    Total = 1,

    /// <summary>How much of another life's series an assignment had seen. Two that saw the same take it only once.</summary>
    Taken = 2,
}

/// <summary>How the pieces of a counter are written.</summary>
internal readonly struct ShareCodec : IValueCodec<Share>
{
    public static int Compare(Share left, Share right) =>
        (left.Kind, left.Series, left.UpTo).CompareTo((right.Kind, right.Series, right.UpTo)) is not 0 and var order
            ? order : DecimalCodec.Compare(left.Amount, right.Amount);

    public static void Write(CrdtWriter writer, Share value)
    {
        writer.WriteByte((byte)value.Kind);
        if (value.Kind != ShareKind.First) writer.WriteVarint(value.Series);
        if (value.Kind == ShareKind.Taken) writer.WriteVarint(value.UpTo);
        DecimalCodec.Write(writer, value.Amount);
    }

    public static Share Read(CrdtReader reader)
    {
        var kind = (ShareKind)reader.ReadByte();
        if (kind > ShareKind.Taken) throw new CrdtFormatException($"{kind} is no piece of a counter.");
        return new(
            kind, kind == ShareKind.First ? 0 : reader.ReadVarint(), kind == ShareKind.Taken ? reader.ReadVarint() : 0,
            DecimalCodec.Read(reader));
    }
}
