using System.Globalization;

namespace ActiveActive.Crdts;

/// <summary>What the dots of a <see cref="MergedValue"/> show.</summary>
/// <remarks>A container or an entry exists by a dot of its own, which changes inside it leave alone. So a removal hides the concurrent
/// changes that outlive it. In format 1 it exists by any dot inside it.</remarks>
internal readonly struct MergedView
{
    private readonly int _value = -1;
    private readonly int _entry = -1;
    private readonly int _move = -1;
    private readonly int _old = -1;
    private readonly byte _depth;
    private readonly byte _outer;

    /// <summary>Looks at a whole state.</summary>
    public MergedView(MergedValue value) : this(value, 0, 0)
    {
    }

    private MergedView(MergedValue value, byte depth, byte outer)
    {
        (Value, _depth, _outer, EntryTombstone, Tombstone) = (value, depth, outer, outer, outer);
        var all = value.Assignments.Entries;
        var container = -1;
        for (var i = 0; i < all.Length; i++)
        {
            var assignment = all[i].Value;
            if (assignment.Role == Role.Removed) EntryTombstone = (byte)((2 * depth) + 1);
            Tombstone = assignment.Role == Role.Emptied ? (byte)((2 * depth) + 2) : Math.Max(Tombstone, EntryTombstone);
            if (assignment.IsOld) _old = Best(all, _old, i);
        }

        for (var i = 0; i < all.Length; i++)
        {
            var assignment = all[i].Value;
            if (Hides(assignment)) continue;
            if (assignment.Role == Role.Value || (i == _old && !assignment.IsMark)) _value = Best(all, _value, i);
            else if (assignment.Role == Role.Move) _move = Best(all, _move, i);
            else if (assignment.IsOfEntry) _entry = _entry < 0 || IsAhead(assignment, all[_entry].Value) ? i : _entry;
            else if (assignment.IsContainer && (assignment.Rank != Rank.Adopted || IsAnchored)) container = Best(all, container, i);
        }

        var isAssigned = _value >= 0 && all[_value].Value.Rank == Rank.Assigned;
        Form = container >= 0 && (!isAssigned || all[container].Value.Rank == Rank.Assigned) ? (Form)all[container].Value.Role
            : value.HasOldParts && !(isAssigned && (container >= 0 || _value != _old)) ? Form.Old
            : _value >= 0 || !value.Additions.IsEmpty ? Form.Value
            : _old >= 0 ? Form.Old
            : Form.None;
    }

    public MergedValue Value { get; }

    public Form Form { get; }

    /// <summary>The innermost tombstone that its value lies under, as a number that grows inwards; 0 for none.</summary>
    public byte Tombstone { get; }

    /// <summary>The same for it as an entry.</summary>
    public byte EntryTombstone { get; }

    /// <summary>The winning value, even if it is a container that shows; null if it has none.</summary>
    public KeyValuePair<Dot, Assignment>? Assigned => _value < 0 ? null : Value.Assignments.Entries[_value];

    /// <summary>Whether it exists by a mark of format 1, which a change in format 2 leaves alone.</summary>
    public bool IsAnchored => Old is { IsMark: true } || Value.Parts.ContainsKey(MergedValue.There);

    /// <summary>Whether it is an entry in format 2.</summary>
    public bool IsMarkedEntry => _entry >= 0;

    /// <summary>Whether it is in its collection.</summary>
    public bool IsEntry => IsItem || ((_entry >= 0 || Value.HasOld) && Form != Form.None);

    /// <summary>Whether its name is its value, if it is in a list.</summary>
    public bool IsItem => _entry >= 0
        ? Value.Assignments.Entries[_entry].Value.Role == Role.Item
        : Form == Form.Old && Value.Parts.IsEmpty && Old is { IsMark: true, Text: "" };

    /// <summary>Its place in its collection; empty if it has none.</summary>
    public string Place => _move >= 0 ? Value.Assignments.Entries[_move].Value.Text
        : _entry >= 0 ? Value.Assignments.Entries[_entry].Value.Text
        : Old is { IsMark: true } mark && TryNumber(mark.Text, out var place) ? Places.OfOld(place)
        : "";

    /// <summary>Whether anything was added to its value.</summary>
    public bool IsCounter => !Value.Shares.IsEmpty || !Value.Additions.IsEmpty;

    /// <summary>Its value as JSON, additions included, if its form is <see cref="Form.Value"/>.</summary>
    public string Text => IsCounter && SumFrom(0) is { } sum ? sum.ToString(CultureInfo.InvariantCulture) : Assigned?.Value.Text ?? "null";

    private Assignment? Old => _old < 0 ? null : Value.Assignments.Entries[_old].Value;

    public static bool TryNumber(string text, out decimal number) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number);

    /// <summary>Its value plus all additions; null if that is no number.</summary>
    /// <param name="initial">What a counter of format 1 starts from if it has no value.</param>
    public decimal? SumFrom(decimal initial) => Assigned is { } assigned && !TryNumber(assigned.Value.Text, out initial)
        ? null : CounterSums.Sum(CounterSums.Sum(initial, Value.Added ?? 0), Share.Sum(Value.Shares.Entries));

    public MergedView Part(string name) => Inside(Value.Part(name));

    /// <summary>Looks at a value as one of its parts.</summary>
    public MergedView Inside(MergedValue part) => new(part, (byte)(_depth + 1), Tombstone);

    /// <summary>Looks at what it has become.</summary>
    public MergedView With(MergedValue value) => ReferenceEquals(value, Value) ? this : new(value, _depth, _outer);

    /// <summary>Whether one of its assignments only repeats what a tombstone stands for.</summary>
    public bool Hides(Assignment own) => own.IsRepeatable && own.After < (own.IsOfEntry ? EntryTombstone : Tombstone);

    /// <summary>Whether one of its parts shows.</summary>
    public bool Shows(MergedView part) => Form switch
    {
        Form.Object => part.Form != Form.None,
        Form.Map or Form.List => part.IsEntry,
        Form.Old => part.Form != Form.None || part.IsItem,
        _ => false,
    };

    /// <summary>An entry that two sites have added takes the first of its places, so that it stays before what each put after it.</summary>
    private static bool IsAhead(Assignment entry, Assignment other) =>
        entry.Rank != other.Rank ? entry.Rank > other.Rank : string.CompareOrdinal(entry.Text, other.Text) < 0;

    private static int Best(ReadOnlySpan<KeyValuePair<Dot, Assignment>> all, int best, int next) =>
        best < 0 || all[next].Value.Beats(all[best].Value) ? next : best;
}

/// <summary>What a <see cref="MergedValue"/> is.</summary>
internal enum Form
{
    /// <summary>Nothing shows.</summary>
    None = 0,

    /// <summary>A container of format 1: only the class knows of which kind.</summary>
    Old = Role.OldMark,

    Value = Role.Value,
    Object = Role.Object,
    Map = Role.Map,
    List = Role.List,
}
