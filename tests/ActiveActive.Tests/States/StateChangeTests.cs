using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Store;

namespace ActiveActive.Tests.States;

/// <summary>G9: a class changes, and what is stored stays readable.</summary>
public sealed class StateChangeTests
{
    private static readonly StateCodec Codec = new();

    [Fact]
    public void MemberOfTheStore_ThatTheClassDoesNotHave_IsKeptThroughChanges()
    {
        var state = Read<Today>("""{"count":1,"total":5,"inner":{"name":"a","colour":"red"},"lines":[{"sku":"x","price":3}]}""");
        state.Count = 2;
        state.Inner.Name = "b";

        Assert.Equal("""{"count":2,"inner":{"name":"b","colour":"red"},"lines":[{"sku":"x","price":3}],"total":5}""", Write(state));
    }

    [Fact]
    public void MemberOfTheStore_ObjectsReplacedByCopies_FollowsThem()
    {
        var state = Read<Replaced>("""{"count":1,"total":5,"inner":{"name":"a","colour":"red"}}""");
        var next = state with { Count = 2, Inner = state.Inner! with { Name = "b" } };
        Codec.Follow(state, next);

        Assert.Equal("""{"count":2,"inner":{"name":"b","colour":"red"},"total":5}""", Write(next));
    }

    [Fact]
    public void ComputedMember_OfOlderCode_IsNoObstacle() => Assert.Equal(3, Read<Today>("""{"count":3,"total":{"a":[1]}}""").Count);

    [Fact]
    public void RequiredMember_ThatIsNew_BeginsAsNull() => Assert.Null(Read<Requiring>("{}").Name);

    [Theory]
    [InlineData("\"pending\"")]
    [InlineData("\"12\"")]
    public void EnumMember_ThatIsGone_IsNoOtherOneAndIsWrittenAsItWas(string stored)
    {
        var state = Read<Ordered>(
            $$$"""{"status":{{{stored}}},"sides":"left, top","all":["placed",{{{stored}}}],"byStatus":{{{{stored}}}:1}}""");

        Assert.False(Enum.IsDefined(state.Status));
        Assert.Equal((state.Status, state.Status), (state.All[1], state.ByStatus.Keys.Single()));
        Assert.True(state.Sides.HasFlag(Sides.Left) && !state.Sides.HasFlag(Sides.Right));
        Assert.Equal($$$"""{"status":{{{stored}}},"sides":"left, top","all":["placed",{{{stored}}}],"byStatus":{{{{stored}}}:1}}""",
            Write(state));
        state.Sides |= Sides.Right;
        Assert.Contains("\"sides\":\"left, right, top\"", Write(state), StringComparison.Ordinal);
    }

    [Fact]
    public void EnumMember_ThatWasRenamed_KeepsItsStoredNameByAttribute() =>
        Assert.Equal(Renamed.Waiting, Read<List<Renamed>>("[\"pending\"]")[0]);

    /// <summary>Older code wrote the parts of an operation id, and read none of them.</summary>
    [Fact]
    public void OperationId_AsOlderCodeWroteIt_IsRead()
    {
        var read = Read<Dictionary<string, OperationId>>("""{"a":{"value":"op-1","isNone":false},"b":{"value":"","isNone":true}}""");

        Assert.Equal((OperationId.Parse("op-1"), default), (read["a"], read["b"]));
    }

    /// <summary>Older code wrote a number's public properties instead of its value.</summary>
    [Fact]
    public void TypeThatOlderCodeLost_IsReadAsItReadIt() =>
        Assert.Equal((0, default),
            (Read<Dictionary<string, System.Numerics.BigInteger>>("""{"a":{"isZero":false,"sign":1}}""")["a"],
                Read<Dictionary<string, (int, string)>>("""{"a":{}}""")["a"]));

    /// <summary>Older code wrote what a property showed, and lost it with the next load.</summary>
    [Fact]
    public void GetOnlyMember_AsOlderCodeWroteIt_IsRead() => Assert.Equal(["a"], Read<Showing>("""{"items":["a"]}""").Items);

    [Fact]
    public void State_OfANewerSchema_IsRefusedWithBothAndTheRemedy()
    {
        var error = Assert.Throws<FormatException>(() => Codec.Read<Today>("\u0001\u0000\u0003{}"u8));

        Assert.Equal("schema 3 is newer than the 1 that Today has in this version: run the version that wrote it.", error.Message);
    }

    [Fact]
    public void Member_OfAnotherType_IsRefusedWithMemberAndRemedy()
    {
        var error = Assert.Throws<FormatException>(() => Read<Today>("""{"count":"one"}"""));

        Assert.Contains("$.count", error.Message, StringComparison.Ordinal);
        Assert.Contains("Give the member back the type it had", error.Message, StringComparison.Ordinal);
    }

    private static T Read<T>(string json) => Codec.Read<T>([1, 0, 1, .. Encoding.UTF8.GetBytes(json)])!;

    private static string Write<T>(T state) => Encoding.UTF8.GetString(Codec.Write(state).AsSpan(StateCodec.HeaderBytes));

    private sealed class Today
    {
        public int Count { get; set; }

        public Inner Inner { get; set; } = new();

        public List<Line> Lines { get; } = [];
    }

    private sealed class Inner
    {
        public string? Name { get; set; }
    }

    private sealed record Line(string Sku);

    private sealed record Replaced
    {
        public int Count { get; init; }

        public ReplacedInner? Inner { get; init; }
    }

    private sealed record ReplacedInner(string Name);

    private sealed class Requiring
    {
        public required string Name { get; set; }
    }

    private sealed class Showing
    {
        private readonly List<string> _items = [];

        public IReadOnlyList<string> Items => _items;
    }

    private sealed class Ordered
    {
        public Status Status { get; set; }

        public Sides Sides { get; set; }

        public List<Status> All { get; } = [];

        public Dictionary<Status, int> ByStatus { get; } = [];
    }

    private enum Status
    {
        Placed,
        Done,
    }

    [Flags]
    private enum Sides : byte
    {
        Left = 1,
        Right = 2,
    }

    private enum Renamed
    {
        Placed,

        [JsonStringEnumMemberName("pending")]
        Waiting,
    }
}
