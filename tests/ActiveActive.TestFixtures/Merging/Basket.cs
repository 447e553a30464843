using System.ComponentModel.DataAnnotations;

namespace ActiveActive.Tests.Merging;

/// <summary>A state class with a member of every kind that merges.</summary>
public sealed class Basket
{
    public string? Note { get; set; }

    [LatestWins]
    public decimal Discount { get; set; } = 1.50m;

    public DateTimeOffset Touched { get; set; }

    public Guid Owner { get; set; }

    public Level Level { get; set; }

    [AddsUp]
    public int Visits { get; set; } = 10;

    [AddsUp]
    public decimal Paid { get; private set; }

    public HashSet<string> Tags { get; } = [];

    public Dictionary<string, Line> Lines { get; init; } = [];

    [AddsUp]
    public Dictionary<Guid, long> Points { get; set; } = [];

    public List<Stop> Route { get; set; } = [];

    public Address? Home { get; set; }

    [LatestWins]
    public (int Row, string Seat) Place { get; set; }

    [OneValue]
    public List<string> Log { get; set; } = [];

    public void Pay(decimal amount) => Paid += amount;
}

public enum Level
{
    Guest,
    Member,
}

public sealed record Line(string Name, [LatestWins] decimal Price)
{
    [AddsUp]
    public int Quantity { get; init; }

    public string? Wish { get; init; }
}

public sealed record Stop([property: Key] string City, [LatestWins] int Nights);

public sealed record Address(string Street, string City)
{
    public HashSet<string> Names { get; init; } = [];
}
