namespace ActiveActive.Tests.Merging.Judge;

/// <summary>What a write did to one path. The model keeps all of them for ever, and computes each value anew.</summary>
internal sealed class Effect(Write write, Act act, string path)
{
    private readonly int _index = write.Effects.Count;

    public Write Write => write;

    public Act Act => act;

    /// <summary>Steps after slashes: a member's name, @ and a dictionary's key, or # and the model's name for another entry.</summary>
    public string Path => path;

    public string Style { get; init; } = "";

    public string Text { get; init; } = "";

    /// <summary>Whether the value that it puts can hold a number.</summary>
    public bool HasNumber { get; init; }

    public decimal Amount { get; init; }

    /// <summary>Null if it was assigned.</summary>
    public Baseline? Baseline { get; init; }

    /// <summary>The path of the member around it that an earlier release lacks.</summary>
    public string? AddedMember { get; init; }

    public bool IsAssigned => Baseline is null;

    public bool Erases => Act is Act.Remove or Act.Renew or Act.Convert;

    public string Name => $"{Write.Index}.{_index}";

    public static bool Covers(string outer, string inner) =>
        inner.StartsWith(outer, StringComparison.Ordinal) && (inner.Length == outer.Length || inner[outer.Length] == '/');

    public static string Parent(string path) => path[..Math.Max(path.LastIndexOf('/'), 0)];

    public static bool IsEntry(string path) => path.Length > 0 && path[path.LastIndexOf('/') + 1] is '@' or '#';

    public bool Covers(Effect other) => Covers(Path, other.Path);

    public bool Saw(Effect other) => Write == other.Write ? _index > other._index : Write.Saw(other.Write);

    public bool IsBeside(Effect other) => Write.IsBeside(other.Write);

    /// <summary>Whether this is an initial or imported value, and the other a removal of just such a part.</summary>
    public bool IsDroppedBy(Effect other) =>
        Baseline is not null && other.Act == Act.Remove && other.Covers(this) && other.Path.Length > (Baseline.Owner?.Length ?? -1);

    public override string ToString() => $"{Act} {Path} {Text} of write {Write.Index}";
}

internal enum Act
{
    /// <summary>Gives a path one value.</summary>
    Put,

    /// <summary>Makes an object or a collection.</summary>
    Make,

    /// <summary>Stores that an object or a collection is null to begin with.</summary>
    Lack,
    Enter,
    Move,

    /// <summary>Moves an entry or its neighbours: the difference does not say which.</summary>
    Stir,
    Remove,

    /// <summary>Precedes what is made anew, which by rule 1 shows nothing that its site knew to be discarded there.</summary>
    Renew,

    /// <summary>Precedes the first change of a value that another release stored in another style.</summary>
    Convert,

    /// <summary>Stores what a sum begins with.</summary>
    Begin,
    Add,

    /// <summary>Takes away what a sum had, and begins again at 0 or at the end of its range.</summary>
    Reset,
}

/// <summary>Marks a value that nobody assigned: initial, imported, or taken over from another style.</summary>
/// <param name="Owner">The path of the object that brought it along; null for an import.</param>
/// <param name="WasRead">Whether the grain read it before it was stored, so that all sites began with the same.</param>
/// <param name="Kind">Tells a value that was taken over from a new one.</param>
internal sealed record Baseline(string? Owner, bool WasRead, string Kind = "")
{
    public const string FirstFormat = "format 1";
}

/// <summary>One write, with the set of writes its site had received as bits.</summary>
internal sealed class Write(int index, int site, ulong time, ulong received)
{
    public int Index => index;

    public int Site => site;

    public ulong Time => time;

    public ulong Received => received;

    public ulong Bit => 1UL << index;

    public List<Effect> Effects { get; } = [];

    /// <summary>Its site's own changes that it knew to be discarded.</summary>
    public List<Effect> Forgotten { get; } = [];

    /// <summary>Each path at or around which it wrote, in which style, and from which value if nobody had stored one.</summary>
    public List<(string Path, string Style, string? From)> Touched { get; } = [];

    public bool Saw(Write other) => (received & other.Bit) != 0;

    public bool IsBeside(Write other) => this != other && !Saw(other) && !other.Saw(this);
}
