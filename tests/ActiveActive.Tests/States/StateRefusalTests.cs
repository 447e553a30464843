using System.Collections;
using System.Text.Json.Serialization;
using ActiveActive.Store;

namespace ActiveActive.Tests.States;

/// <summary>G9: what cannot be kept is refused before it is written, with member and remedy.</summary>
public sealed class StateRefusalTests
{
    private static readonly StateCodec Codec = new();

    /// <summary>Problems detected from the type alone, at silo startup.</summary>
    [Theory]
    [InlineData(typeof(Box<IShape>), "Value", "[JsonDerivedType(typeof(…), \"a name\")]")]
    [InlineData(typeof(Box<List<AbstractShape>>), "Value[]", "[JsonDerivedType(typeof(…), \"a name\")]")]
    [InlineData(typeof(Box<Nameless>), "Value", "Give it one")]
    [InlineData(typeof(Box<object>), "Value", "Declare the type it is")]
    [InlineData(typeof(Box<Dictionary<string, object>>), "Value[]", "Declare the type it is")]
    [InlineData(typeof(Box<Hashtable>), "Value", "Declare the type it is")]
    [InlineData(typeof(Box<ArrayList>), "Value", "Declare the type it is")]
    [InlineData(typeof(Box<Action>), "Value", "code cannot be stored")]
    [InlineData(typeof(Box<Type>), "Value", "[JsonIgnore]")]
    [InlineData(typeof(Box<IntPtr>), "Value", "[JsonIgnore]")]
    [InlineData(typeof(Box<PriorityQueue<int, int>>), "Value", "Keep what it is made from")]
    [InlineData(typeof(Box<Exception>), "Value", "Keep what it is made from")]
    [InlineData(typeof(Box<Lazy<int>>), "Value", "Keep what it is made from")]
    [InlineData(typeof(Box<CancellationTokenSource>), "Value", "Keep what it is made from")]
    [InlineData(typeof(Box<ILookup<string, int>>), "Value", "Declare a list")]
    [InlineData(typeof(Box<Dictionary<Key, int>>), "Value", "keep a list of pairs")]
    [InlineData(typeof(Box<IGrainWithStringKey>), "Value", "the grain's own interface")]
    [InlineData(typeof(Box<List<IOwnGrain>>), "Value[]", "Keep the grain's key")]
    [InlineData(typeof(TwoCases), "TwoCases", "[JsonPropertyName")]
    [InlineData(typeof(Bag), "Bag", "Hold the collection in a member")]
    public void Type_ThatCannotBeKept_IsRefusedWithMemberAndRemedy(Type state, string member, string remedy)
    {
        var problem = Assert.Single(Codec.Problems(state));

        Assert.Contains(member, problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    /// <summary>Problems detected from the value, on each write.</summary>
    public static TheoryData<string, Action, string> Values => new()
    {
        { "NaN", () => Codec.Write(new Box<double> { Value = double.NaN }),
            "Box<Double>.Value cannot be stored: it is not a finite number" },
        { "infinity within", () => Codec.Write(new Box<List<Box<double?>>> { Value = [new(), new() { Value = double.PositiveInfinity }] }),
            ".Value[1].Value cannot be stored: it is not a finite number" },
        { "a derived class", () => Codec.Write(new Box<List<Shape>> { Value = [new(), new Circle()] }),
            ".Value[1] cannot be stored: a Circle would come back as a Shape. Put "
            + "[JsonDerivedType(typeof(Circle), \"a name\")] on Shape." },
        { "a derived state", () => Codec.Write<Shape>(new Circle()), "Shape cannot be stored: a Circle" },
        { "a cycle", () => Codec.Write(Ring()), "nested deeper than 16" },
        { "a comparer", () => Codec.Write(new Box<Dictionary<string, int>> { Value = new(StringComparer.OrdinalIgnoreCase) }),
            ".Value cannot be stored: its comparer" },
        { "a comparer within", () => Codec.Write(new Box<List<HashSet<string>>> { Value = [new(StringComparer.OrdinalIgnoreCase)] }),
            ".Value[0] cannot be stored: its comparer" },
        { "half a character", () => Codec.Write(new Box<Dictionary<string, string>> { Value = new() { ["a"] = "\ud83d" } }),
            "half of a surrogate pair" },
    };

    [Theory, MemberData(nameof(Values))]
    public void Value_ThatCannotBeKept_IsRefusedAsNotApplied(string kind, Action write, string message)
    {
        var refusal = Assert.Throws<StateNotKeptException>(write);

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal((kind, CallOutcome.NotApplied), (kind, refusal.Outcome));
    }

    private static Box<Node> Ring()
    {
        var node = new Node();
        node.Next = node;
        return new() { Value = node };
    }

    private sealed class Box<T>
    {
        public T Value { get; set; } = default!;
    }

    private sealed class Node
    {
        public Node? Next { get; set; }
    }

    [Alias("test.IOwnGrain")]
    internal interface IOwnGrain : IGrainWithStringKey;

    private interface IShape;

    private abstract class AbstractShape;

    [JsonDerivedType(typeof(NamelessChild))]
    private class Nameless;

    private sealed class NamelessChild : Nameless;

    private class Shape;

    private sealed class Circle : Shape
    {
        public int Radius { get; set; }
    }

    private sealed record Key(int First, int Second);

    private sealed class TwoCases
    {
        public int Id { get; set; }

        public int ID { get; set; }
    }

    private sealed class Bag : List<string>
    {
        public int Size { get; set; }
    }
}
