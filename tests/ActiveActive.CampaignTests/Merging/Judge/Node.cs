using System.Globalization;

namespace ActiveActive.Tests.Merging.Judge;

/// <summary>A value as a grain sees it, with what the model found out about it.</summary>
internal sealed class Node
{
    public const string Null = "null";

    /// <summary>Its member name or dictionary key.</summary>
    public string Name { get; set; } = "";

    public string Value { get; init; } = Null;

    /// <summary>Members or entries, in order; null for a single value and for null.</summary>
    public List<Node>? Parts { get; init; }

    /// <summary>The object it was read from; null stands for a new one.</summary>
    public object? Source { get; set; }

    /// <summary>The last step of an entry's path in the model.</summary>
    public string Id { get; set; } = "";

    /// <summary>The style of the release that stored it; null if none has.</summary>
    public string? Style { get; set; }

    /// <summary>The sums that the page allows, before they are held to the type's range.</summary>
    public IReadOnlyList<decimal> Sums { get; set; } = [];

    public decimal Amount => decimal.Parse(Value, CultureInfo.InvariantCulture);

    /// <summary>What tells an entry from its neighbours, for the judge.</summary>
    public string Label => Name + (Parts is null ? Value : string.Concat(Parts.Where(p => p.Name is "id" or "sub")));

    public static Node Of(decimal number) => new() { Value = number.ToString("0", CultureInfo.InvariantCulture) };

    public string Key(int members) => string.Join('+', Parts!.Take(members));

    public Node Named(string name)
    {
        Name = name;
        return this;
    }

    public Node Copy(bool sameObjects) => new()
    {
        Name = Name, Value = Value, Source = sameObjects ? Source : null, Parts = Parts?.ConvertAll(p => p.Copy(sameObjects))
    };

    public override string ToString() =>
        Parts is null ? Value : $"({string.Join(' ', Parts.Select(p => p.Name.Length == 0 ? p.ToString() : $"{p.Name}:{p}"))})";
}
