namespace ActiveActive.Tests.Merging.Judge;

/// <summary>A type with its attributes, as a programmer declares it.</summary>
internal sealed record Shape(Form Form)
{
    public const string Whole = "whole";

    public Type Number { get; init; } = typeof(int);

    public bool AddsUp { get; init; }

    public bool OneValue { get; init; }

    /// <summary>How many of the first members have [Key].</summary>
    public int Keys { get; init; }

    public IReadOnlyList<Member> Members { get; init; } = [];

    public Shape? Item { get; init; }

    public bool IsLeaf => Form is Form.Text or Form.Number;

    public bool IsSequence => Form is Form.List or Form.Array;

    /// <summary>How it merges. Two releases merge a path alike if this is equal.</summary>
    public string Style => AddsUp ? "sum" : IsLeaf || OneValue ? Whole : IsSequence ? $"list{Item!.Keys}" : "parts";

    /// <summary>Whether the member that has this shape carries [AddsUp].</summary>
    public bool HasSums => AddsUp || (Form == Form.Dictionary && Item!.HasSums);

    public bool HasNumber => Form == Form.Number || Item?.HasNumber == true || Members.Any(m => m.Shape.HasNumber);

    public bool HasTwoKeys => Keys > 1 || Item?.HasTwoKeys == true || Members.Any(m => m.Shape.HasTwoKeys);

    public decimal Least => Number == typeof(uint) || Number == typeof(byte) ? 0 : int.MinValue;

    public decimal Most => Number == typeof(byte) ? byte.MaxValue : int.MaxValue;

    /// <summary>What the constructor makes.</summary>
    public Node New() => Complete(new Node { Parts = [] });

    /// <summary>A copy in which objects have exactly this release's members.</summary>
    public Node Complete(Node node) => new()
    {
        Name = node.Name,
        Value = node.Value,
        Parts = node.Parts is null ? null
            : Form == Form.Object
                ? [.. Members.Select(m => m.Shape.Complete(node.Parts.Find(p => p.Name == m.Name) ?? m.Initial).Named(m.Name))]
                : [.. node.Parts.Select(Item!.Complete)]
    };

    public override string ToString() => (OneValue ? "[OneValue]" : "") + (AddsUp ? "[AddsUp]" : "") + Form switch
    {
        Form.Text => "string",
        Form.Number => Number.Name,
        Form.Object => $"{{ {string.Join("; ", Members.Select((m, i) => $"{(i < Keys ? "[Key]" : "")}{m}"))} }}",
        _ => $"{Form}<{Item}>"
    };
}

internal enum Form
{
    Text,
    Number,
    Object,
    Dictionary,
    Set,
    List,
    Array,
}

/// <summary>A property. Those that name a list's entry are changed only through the list, which knows the names that are taken.</summary>
internal sealed record Member(string Name, Shape Shape, Node Initial)
{
    /// <summary>Whether an earlier release lacks it.</summary>
    public bool IsAdded { get; init; }

    public bool IsLabel => Name is "id" or "sub";

    public override string ToString() => $"{Shape} {Name} = {Shape.Complete(Initial)}";
}
