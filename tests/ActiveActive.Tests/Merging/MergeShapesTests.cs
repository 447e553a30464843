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
    [InlineData(typeof(Lists), "Lists.words", "[Key]")]
    [InlineData(typeof(Doubles), "Doubles.sum", "decimal")]
    [InlineData(typeof(Nullables), "Nullables.sum", "not null")]
    [InlineData(typeof(Needy), "'Name'", "default value")]
    [InlineData(typeof(string), "String", "a member of a class")]
    [InlineData(typeof(Deep), "Deep.lines[].words", "[OneValue]")]
    [InlineData(typeof(Beginning), "Beginning.names", "in a change")]
    [InlineData(typeof(Extended), "Extended.Rest", "[JsonExtensionData]")]
    [InlineData(typeof(OrderedDictionary<string, int>), "OrderedDictionary", "order")]
    public void Class_ThatCannotMerge_IsRefusedWithMemberAndRemedy(Type type, string member, string remedy)
    {
        var problem = Assert.Single(new MergedClass(new StateCodec()).Problems(type));

        Assert.Contains(member, problem, StringComparison.OrdinalIgnoreCase);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Theory, InlineData(typeof(Basket)), InlineData(typeof(Tree)), InlineData(typeof(Dictionary<string, long>))]
    public void Class_ThatMerges_HasNoProblems(Type type) => Assert.Empty(new MergedClass(new StateCodec()).Problems(type));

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

    private sealed record Deep(Dictionary<string, Lists>? Lines = null);

    private sealed class Tree
    {
        [Key]
        public int Id { get; set; }

        public List<Tree> Branches { get; set; } = [];
    }
}
