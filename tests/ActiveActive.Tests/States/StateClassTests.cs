#pragma warning disable CA1859 // members are declared as applications declare them
using System.Collections.Immutable;
using System.Text.Json.Serialization;
using static ActiveActive.Tests.States.RoundTrip;

namespace ActiveActive.Tests.States;

/// <summary>G9: ordinary application classes survive a write and a load.</summary>
public sealed class StateClassTests
{
    [Fact]
    public void GetOnlyMembers_FilledInPlace_AreKept()
    {
        var state = new GetOnly { Items = { "a", "b" }, Counts = { ["a"] = 1 }, Tags = { "x" }, Inner = { Name = "n", Numbers = { 1 } } };

        var back = Through(state);

        Assert.Equal(["a", "b"], back.Items);
        Assert.Equal(["default", "x"], back.Tags);
        Assert.Equal("n", back.Inner.Name);
        Assert.Equal([1], back.Inner.Numbers);
        Assert.Equal(1, back.Counts["a"]);
    }

    [Fact]
    public void NumbersWithParts_AreKept() =>
        Assert.Equal(new System.Numerics.Complex(1, 2), Through(new Tuple<System.Numerics.Complex>(new(1, 2))).Item1);

    [Fact]
    public void NullAndZero_WhereTheClassBeginsWithSomethingElse_AreKept()
    {
        var back = Through(new Beginning { Name = null, Items = null!, Count = null, Most = 0, Required = null });

        Assert.Equal((null, null, null, 0, null), (back.Name, back.Items, back.Count, back.Most, back.Required));
    }

    [Fact]
    public void ObjectsMadeByAConstructorOnly_AreKept()
    {
        Assert.Equal(new Money(5, "EUR"), Through(new Money(5, "EUR")));
        Assert.Equal(new Named(1, null), Through(new Named(1, null)));
        Assert.Equal("5 EUR", Through(Closed.Of(5, "EUR")).ToString());
        Assert.Equal("7", Through(new Unbound("7 pieces")).Amount);
        Assert.Equal((3, 4), (Through(new Fixed(3, 4)).X, Through(new Fixed(3, 4)).Sum - 3));
    }

    [Fact]
    public void Comparer_ThatTheClassBeginsWith_IsKept()
    {
        var back = Through(
            new Comparing
            {
                Names = { ["Tea"] = 1 }, Tags = { "Red" },
                Fixed = ImmutableDictionary<string, int>.Empty.WithComparers(StringComparer.OrdinalIgnoreCase).Add("Tea", 2),
                Sorted = { ["b"] = 1, ["B"] = 2, ["a"] = 3 }
            });

        Assert.Equal((1, true, 2), (back.Names["TEA"], back.Tags.Contains("RED"), back.Fixed["TEA"]));
        Assert.Equal(["b", "a", "B"], back.Sorted.Keys);
    }

    [Fact]
    public void DerivedClass_WithAName_IsKept()
    {
        var back = Through(new Drawing { Shapes = { new Circle { Radius = 2 }, new Square { Side = 3 } } });

        Assert.Equal((2, 3), (Assert.IsType<Circle>(back.Shapes[0]).Radius, Assert.IsType<Square>(back.Shapes[1]).Side));
    }

    [Fact]
    public void ApplicationsOwnDecisions_AreRespected()
    {
        var state = new Decided { Ignored = 1, Hidden = 1, Renamed = 2, Upper = 3, Lower = 4 };
        state.Changed += () => { };

        var back = Through(state);

        Assert.Equal((0, 0, 2, 3, 4), (back.Ignored, back.Hidden, back.Renamed, back.Upper, back.Lower));
        Assert.Contains("\"other\":2", Json(state), StringComparison.Ordinal);
    }

    /// <summary>Silos of both versions run side by side while one replaces the other.</summary>
    [Fact]
    public void ClassThatWasKeptBefore_IsWrittenAsBefore()
    {
        Assert.Equal(
            """{"name":"tea","lines":[{"sku":"a","quantity":4}],"byKey":"""
            + """{"A b":1},"status":"veryNew","total":8,"at":"2026-01-02T00:00:00Z"}""",
            Json(new Before
            {
                Name = "tea", Lines = [new("a", 4)], ByKey = { ["A b"] = 1 }, Status = Status.VeryNew,
                At = new(2026, 1, 2, 0, 0, 0, DateTimeKind.Utc),
            }));
        Assert.Equal("""{"value":"x"}""", Json(new Manual { Value = "x" }));
    }

    private sealed class GetOnly
    {
        public List<string> Items { get; } = [];

        public Dictionary<string, int> Counts { get; } = [];

        public HashSet<string> Tags { get; } = ["default"];

        public Inner Inner { get; } = new();
    }

    private sealed class Inner
    {
        public string? Name { get; set; }

        public IList<int> Numbers { get; } = new List<int>();
    }

    private sealed class Beginning
    {
        public string? Name { get; set; } = "unnamed";

        public List<int> Items { get; set; } = [1];

        public int? Count { get; set; } = 0;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Most { get; set; } = 10;

        public required string? Required { get; set; }
    }

    private sealed record Money(long Cents, string Currency);

    private sealed record Named(int Number, string? Name = "unnamed");

    private sealed class Closed
    {
        private readonly long _cents;

        private Closed(long cents, string currency) => (_cents, Currency) = (cents, currency);

        public string Currency { get; }

        public static Closed Of(long cents, string currency) => new(cents, currency);

        public override string ToString() => $"{_cents} {Currency}";
    }

    private sealed class Unbound(string text)
    {
        public string Amount { get; } = text.Split(' ')[0];
    }

    private readonly struct Fixed(int x, int y)
    {
        public int X { get; } = x;

        public int Sum => X + y;
    }

    private sealed class Comparing
    {
        public Dictionary<string, int> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public ISet<string> Tags { get; } = new HashSet<string>(StringComparer.OrdinalIgnoreCase);

        public ImmutableDictionary<string, int> Fixed { get; set; } = ImmutableDictionary<string, int>.Empty.WithComparers(
            StringComparer.OrdinalIgnoreCase);

        public SortedDictionary<string, int> Sorted { get; } = new(new Backwards());
    }

    private sealed class Backwards : IComparer<string>
    {
        public int Compare(string? x, string? y) => string.CompareOrdinal(y, x);

        public override bool Equals(object? obj) => obj is Backwards;

        public override int GetHashCode() => 1;
    }

    private sealed class Drawing
    {
        public List<Shape> Shapes { get; } = [];
    }

    [JsonDerivedType(typeof(Circle), "circle"), JsonDerivedType(typeof(Square), "square")]
    private abstract class Shape;

    private sealed class Circle : Shape
    {
        public int Radius { get; set; }
    }

    private sealed class Square : Shape
    {
        public int Side { get; set; }
    }

    private sealed class Decided
    {
        [JsonIgnore]
        public int Ignored { get; set; }

        [JsonIgnore]
        public int Hidden
        {
            get => _hidden;
            set => _hidden = value;
        }

        private int _hidden;

        [JsonPropertyName("other")]
        public int Renamed { get; set; }

        [JsonPropertyName("upper")]
        public int Upper { get; set; }

        public int Lower { get; set; }

        public event Action? Changed;

        public void Change() => Changed?.Invoke();
    }

    private sealed class Before
    {
        public string? Name { get; set; }

        public string? Missing { get; set; }

        public IReadOnlyList<Line> Lines { get; init; } = [];

        public Dictionary<string, int> ByKey { get; init; } = [];

        public Status Status { get; set; }

        public int Total => 2 * Lines.Sum(l => l.Quantity);

        public DateTime At { get; set; }
    }

    private sealed record Line(string Sku, int Quantity);

    private enum Status
    {
        New,
        VeryNew,
    }

    private sealed class Manual
    {
        private string? _value;

        public string? Value
        {
            get => _value;
            set => _value = value?.Trim();
        }
    }
}
