namespace ActiveActive.Crdts;

/// <summary>One assignment in a <see cref="MergedValue"/>.</summary>
/// <param name="Stamp">When it was made.</param>
/// <param name="By">The site that made it. Another site may have rewritten it since; see <see cref="MergedValue.Carry"/>.</param>
/// <param name="Over">The latest assignment it knew from another site; it did not see later ones.</param>
/// <param name="Role">What it says.</param>
/// <param name="Rank">Where it comes from.</param>
/// <param name="Text">The value as JSON, or the place in a collection.</param>
internal readonly record struct Assignment(HlcTimestamp Stamp, SiteId By, HlcTimestamp Over, Role Role, Rank Rank, string Text)
{
    /// <summary>An assignment of format 1, where one without a stamp was imported.</summary>
    public Assignment(HlcTimestamp stamp, SiteId by, HlcTimestamp over, bool isMark, string text)
        : this(stamp, by, over, isMark ? Role.OldMark : Role.OldValue, stamp == default ? Rank.Imported : Rank.Assigned, text)
    {
    }

    /// <summary>
    /// For an inherited one, the <see cref="MergedView.Tombstone"/> that it came after. Only one further inside hides it.
    /// </summary>
    public byte After { get; init; }

    /// <summary>Whether it only marks presence and position in format 1; two marks never conflict.</summary>
    public bool IsMark => Role == Role.OldMark;

    public bool IsOld => Role <= Role.OldMark;

    public bool IsTombstone => Role is Role.Emptied or Role.Removed;

    public bool IsContainer => Role is Role.Object or Role.Map or Role.List;

    /// <summary>Whether it is about an entry's presence or place, and not about its value.</summary>
    public bool IsOfEntry => Role is Role.Entry or Role.Item or Role.Move;

    /// <summary>Whether another site may make the same one on its own, which a tombstone then hides.</summary>
    public bool IsRepeatable => !IsOld && Rank is Rank.Inherited or Rank.Imported;

    /// <summary>Whether it does not conflict with the visible assignment.</summary>
    /// <remarks>Equal numbers do conflict: each site may have added 1 to the same number, and one addition is then gone.</remarks>
    /// <param name="shown">The visible assignment.</param>
    /// <param name="isCounter">Whether additions are kept beside the assignments, so that none can be lost.</param>
    public bool IsSettledBy(Assignment shown, bool isCounter) => (IsMark && shown.IsMark) || By == shown.By
        || (Text == shown.Text && (isCounter || Rank != Rank.Assigned || !HasNumber(Text)))
        || (IsOld && shown.IsOld ? Stamp.CompareTo(shown.Over) <= 0 : Rank < shown.Rank);

    /// <summary>Whether it wins over another that comes before it in the order of dots.</summary>
    public bool Beats(Assignment earlier) => Rank != earlier.Rank ? Rank > earlier.Rank : Stamp.CompareTo(earlier.Stamp) >= 0;

    private static bool HasNumber(string json)
    {
        var isInText = false;
        for (var i = 0; i < json.Length; i++)
        {
            if (json[i] == '\\') i++;
            else if (json[i] == '"') isInText = !isInText;
            else if (!isInText && char.IsAsciiDigit(json[i])) return true;
        }

        return false;
    }
}

/// <summary>What an assignment says. The numbers are stored.</summary>
internal enum Role : byte
{
    /// <summary>Format 1: a value.</summary>
    OldValue = 0,

    /// <summary>Format 1: something is here, and the class says what.</summary>
    OldMark = 1,

    /// <summary>A whole value, or what a counter starts from.</summary>
    Value = 2,

    /// <summary>The parts are members.</summary>
    Object = 3,

    /// <summary>The parts are entries, and their names are the keys.</summary>
    Map = 4,

    /// <summary>The parts are entries of a list or a set.</summary>
    List = 5,

    /// <summary>This part is an entry of its collection. Changes to it leave this alone, so that a removal wins over them.</summary>
    Entry = 6,

    /// <summary>As <see cref="Entry"/>, and its name is its value.</summary>
    Item = 7,

    /// <summary>The entry has another place.</summary>
    Move = 8,

    /// <summary>A tombstone for the value: it hides what is <see cref="Assignment.IsRepeatable"/>, here and below.</summary>
    Emptied = 9,

    /// <summary>A tombstone for the entry, too.</summary>
    Removed = 10,
}

/// <summary>Where an assignment comes from. A higher rank wins, whatever the stamps. The numbers are stored.</summary>
internal enum Rank : byte
{
    /// <summary>Names the kind of a container of format 1, and counts only while that has its mark.</summary>
    Adopted = 0,

    /// <summary>An initial value of an object that a write has made.</summary>
    Initial = 1,

    /// <summary>What the object held when it was read, but the state did not, or not in this form.</summary>
    Inherited = 2,

    /// <summary>From the application's former storage.</summary>
    Imported = 3,

    /// <summary>Changed by the application.</summary>
    Assigned = 4,
}

/// <summary>How assignments are written in format 1, and in the conflict ledger.</summary>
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
