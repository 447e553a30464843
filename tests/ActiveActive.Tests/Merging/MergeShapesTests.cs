using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>Which classes a silo accepts as replicated state.</summary>
public sealed class MergeShapesTests
{
    [Theory]
    [InlineData(typeof(Doubles), "Doubles.sum", "decimal")]
    [InlineData(typeof(Nullables), "Nullables.sum", "not null")]
    [InlineData(typeof(Needy), "'Name'", "default value")]
    [InlineData(typeof(string), "String", "a member of a class")]
    [InlineData(typeof(Deep), "Deep.lines[].sum", "decimal")]
    [InlineData(typeof(Computed), "Computed.Twice", "not stored")]
    [InlineData(typeof(Both), "Both.Sum", "[OneValue]")]
    [InlineData(typeof(HashSet<Line>), "Line.Quantity", "item of a set")]
    [InlineData(typeof(Dictionary<string, Kind>), "Counted.Sum", "[JsonDerivedType]")]
    [InlineData(typeof(Extended), "Extended.Rest", "[JsonExtensionData]")]
    public void Class_ThatCannotMerge_IsRefusedWithMemberAndRemedy(Type type, string member, string remedy)
    {
        var problem = Assert.Single(new MergedClass(new StateCodec()).Problems(type));

        Assert.Contains(member, problem, StringComparison.OrdinalIgnoreCase);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Theory, InlineData(typeof(Basket)), InlineData(typeof(Tree)), InlineData(typeof(Dictionary<string, long>))]
    [InlineData(typeof(Lists)), InlineData(typeof(Beginning)), InlineData(typeof(OrderedDictionary<string, int>))]
    public void Class_ThatMerges_HasNoProblems(Type type) => Assert.Empty(new MergedClass(new StateCodec()).Problems(type));

    [Fact]
    public void Queue_ChangedInBothSites_MergesAsAList()
    {
        var copies = new Copies<Waiting>();
        copies.Edit<Waiting>(0, state => state.Names.Enqueue("ann"));
        copies.Meet();

        foreach (var (site, name) in new[] { (0, "bob"), (1, "eve") })
            copies.Edit<Waiting>(site, state =>
            {
                Assert.Equal("ann", state.Names.Dequeue());
                state.Names.Enqueue(name);
            });

        Assert.Equal(["bob", "eve"], copies.Meet().Names.Order(StringComparer.Ordinal));
    }

    private sealed class Waiting
    {
        public Queue<string> Names { get; init; } = new();
    }

    private sealed class Beginning
    {
        public HashSet<string> Names { get; init; } = ["a", "b"];
    }

    private sealed class Extended
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    private sealed record Lists(List<string>? Words = null);

    private sealed record Doubles([property: AddsUp] double Sum = 0);

    private sealed record Nullables([property: AddsUp] int? Sum = 0);

    private sealed record Needy(string Name);

    private sealed record Deep(Dictionary<string, Doubles>? Lines = null);

    private sealed record Both([property: AddsUp, OneValue] int Sum = 0);

    private sealed record Computed(int Sum = 0)
    {
        [AddsUp]
        public int Twice => 2 * Sum;
    }

    [JsonDerivedType(typeof(Counted), "counted")]
    private record Kind;

    private sealed record Counted([AddsUp] int Sum) : Kind;

    private sealed class Tree
    {
        [Key]
        public int Id { get; set; }

        public List<Tree> Branches { get; set; } = [];
    }
}
