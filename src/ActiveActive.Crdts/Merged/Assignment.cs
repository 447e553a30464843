namespace ActiveActive.Crdts;

/// <summary>One assignment in a <see cref="MergedValue"/>.</summary>
/// <param name="Stamp">When it was made.</param>
/// <param name="By">The site that made it. Another site may have rewritten it since; see <see cref="MergedValue.Carry"/>.</param>
/// <param name="Over">The latest assignment it knew from another site; it did not see later ones.</param>
/// <param name="IsMark">Whether it only marks presence and position; two marks never conflict.</param>
/// <param name="Text">The value as JSON, or the place in a list.</param>
internal readonly record struct Assignment(HlcTimestamp Stamp, SiteId By, HlcTimestamp Over, bool IsMark, string Text)
{
    /// <summary>Whether it does not conflict with the visible assignment.</summary>
    public bool IsSettledBy(Assignment shown) =>
        (IsMark && shown.IsMark) || Text == shown.Text || By == shown.By || Stamp.CompareTo(shown.Over) <= 0;
}

/// <summary>How assignments are written.</summary>
internal readonly struct AssignmentCodec : IValueCodec<Assignment>
{
    public static int Compare(Assignment left, Assignment right)
    {
        var order = left.Stamp.CompareTo(right.Stamp);
        if (order == 0) order = left.By.CompareTo(right.By);
        if (order == 0) order = left.Over.CompareTo(right.Over);
        if (order == 0) order = left.IsMark.CompareTo(right.IsMark);
        return order != 0 ? order : string.CompareOrdinal(left.Text, right.Text);
    }

    public static string Describe(Assignment value) => value.Text;

    public static void Write(CrdtWriter writer, Assignment value)
    {
        writer.WriteByte(value.IsMark ? (byte)1 : (byte)0);
        value.Stamp.Write(writer);
        value.Over.Write(writer);
        writer.WriteString(value.By.Value);
        writer.WriteString(value.Text);
    }

    public static Assignment Read(CrdtReader reader)
    {
        var isMark = reader.ReadByte() switch
        {
            0 => false,
            1 => true,
            var other => throw new CrdtFormatException($"{other} is not a valid assignment kind."),
        };
        var (stamp, over) = (HlcTimestamp.Read(reader), HlcTimestamp.Read(reader));
        return SiteId.TryParse(reader.ReadString(), out var by)
            ? new Assignment(stamp, by, over, isMark, reader.ReadString()) : throw new CrdtFormatException("not a site id.");
    }
}

/// <summary>Decimals with their scale, so amounts read back as they were written.</summary>
internal readonly struct DecimalCodec : IValueCodec<decimal>
{
    private const byte Negative = 0x80;

    public static int Compare(decimal left, decimal right)
    {
        var order = left.CompareTo(right);
        return order != 0 ? order : left.Scale.CompareTo(right.Scale);
    }

    public static void Write(CrdtWriter writer, decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        writer.WriteByte((byte)(value.Scale | (value < 0 ? Negative : 0)));
        writer.WriteVarint((uint)bits[0] | ((ulong)(uint)bits[1] << 32));
        writer.WriteVarint((uint)bits[2]);
    }

    public static decimal Read(CrdtReader reader)
    {
        var first = reader.ReadByte();
        var (low, high) = (reader.ReadVarint(), reader.ReadVarint());
        var (isNegative, scale) = ((first & Negative) != 0, first & ~Negative);
        if (scale > 28 || high > uint.MaxValue || (isNegative && low == 0 && high == 0))
            throw new CrdtFormatException("not a decimal number.");
        return new decimal((int)(uint)low, (int)(uint)(low >> 32), (int)(uint)high, isNegative, (byte)scale);
    }
}
