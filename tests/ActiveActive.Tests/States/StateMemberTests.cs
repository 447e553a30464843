using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Store;

namespace ActiveActive.Tests.States;

/// <summary>G9: a state class loads exactly what was written, or the write is refused.</summary>
public sealed class StateMemberTests
{
    private static readonly StateCodec Codec = new();

    /// <summary>One row for each type of member that can be kept.</summary>
    private static readonly Dictionary<string, Action> Members = new()
    {
        ["bool"] = () => Keeps(true),
        ["char"] = () => Keeps('ä'),
        ["byte"] = () => Keeps(byte.MaxValue),
        ["sbyte"] = () => Keeps(sbyte.MinValue),
        ["short"] = () => Keeps(short.MinValue),
        ["ushort"] = () => Keeps(ushort.MaxValue),
        ["int"] = () => Keeps(int.MinValue),
        ["uint"] = () => Keeps(uint.MaxValue),
        ["long"] = () => Keeps(long.MinValue),
        ["ulong"] = () => Keeps(ulong.MaxValue),
        ["Int128"] = () => Keeps(Int128.MinValue),
        ["UInt128"] = () => Keeps(UInt128.MaxValue),
        ["BigInteger"] = () => Keeps(BigInteger.Pow(7, 100)),
        ["Half"] = () => Keeps(Half.MaxValue),
        ["float"] = () => Keeps(0.1f),
        ["double"] = () => Keeps(double.Epsilon),
        ["negative zero"] = () => Assert.True(double.IsNegative(Through(new Box<double> { Value = -0.0 }).Value)),
        ["decimal with its scale"] = () => Assert.Equal(
            "1.10", Through(new Box<decimal> { Value = 1.10m }).Value.ToString(CultureInfo.InvariantCulture)),
        ["string"] = () => Keeps("tea \"<\0>\" \u2028 \U0001F600 \uFFFD"),
        ["Rune"] = () => Keeps(new Rune(0x1F600)),
        ["Guid"] = () => Keeps(Guid.Parse("0a1b2c3d-0000-0000-0000-000000000001")),
        ["Uri"] = () => Keeps(new Uri("a/b?c=ä", UriKind.Relative)),
        ["Version"] = () => Keeps(new Version(1, 2, 3)),
        ["TimeSpan"] = () => Keeps(TimeSpan.FromTicks(-123_456_789_012)),
        ["DateTime, Utc"] = () => KeepsTime(new DateTime(638_000_000_000_000_001, DateTimeKind.Utc)),
        ["DateTime, Unspecified"] = () => KeepsTime(new DateTime(638_000_000_000_000_001, DateTimeKind.Unspecified)),
        ["DateTime, Local"] = () => KeepsTime(new DateTime(638_000_000_000_000_001, DateTimeKind.Local)),
        ["DateTimeOffset"] = () => Assert.Equal(
            "2026-01-02T03:04:05.0000000+05:30",
            Through(new Box<DateTimeOffset> { Value = new(2026, 1, 2, 3, 4, 5, new(5, 30, 0)) }).Value.ToString("O")),
        ["DateOnly"] = () => Keeps(new DateOnly(2026, 1, 2)),
        ["TimeOnly"] = () => Keeps(new TimeOnly(1, 2, 3, 4, 5)),
        ["IPAddress"] = () => Keeps(IPAddress.Parse("::1")),
        ["IPEndPoint"] = () => Keeps(IPEndPoint.Parse("[::1]:80")),
        ["CultureInfo"] = () => Keeps(CultureInfo.InvariantCulture),
        ["int?"] = () => Keeps<int?>(0),
        ["null of int?"] = () => Keeps<int?>(null),
        ["enum"] = () => Keeps(Colour.DarkRed),
        ["enum without a name for it"] = () => Keeps((Colour)77),
        ["enum of flags"] = () => Keeps(Sides.Left | Sides.Right),
        ["enum of flags, none set"] = () => Keeps(default(Sides)),
        ["enum of flags without a name for all"] = () => Keeps(Sides.Left | (Sides)64),
        ["OperationId"] = () => Keeps(OperationId.Parse("op-1")),
        ["OperationId, none"] = () => Keeps(default(OperationId)),
        ["SiteId"] = () => Keeps(SiteId.Parse("a")),
        ["SiteId, none"] = () => Keeps(default(SiteId)),
        ["GroupId"] = () => Keeps(new GroupId(3)),
        ["FencingToken"] = () => Keeps(new FencingToken(3, "n")),
        ["GrainId"] = () => Keeps(GrainId.Create("stock", "tea/ä")),
        ["byte[]"] = () => Keeps<byte[]>([0, 1, 255]),
        ["Memory<byte>"] = () => Assert.Equal<byte>([1, 2], Through(new Box<Memory<byte>> { Value = new byte[] { 1, 2 } }).Value.ToArray()),
        ["ReadOnlyMemory<int>"] = () => Assert.Equal(
            [1, 2], Through(new Box<ReadOnlyMemory<int>> { Value = new[] { 1, 2 } }).Value.ToArray()),
        ["tuple"] = () => Keeps((Row: 3, Seat: "F", Paid: true)),
        ["tuple of nulls"] = () => Keeps(((string?)null, 0)),
        ["tuple of eight"] = () => Keeps((1, 2, 3, 4, 5, 6, 7, (string?)"8")),
        ["Tuple"] = () => Keeps(Tuple.Create(1, "a")),
        ["KeyValuePair"] = () => Keeps(KeyValuePair.Create("a", 1)),
        ["int[]"] = () => Keeps<int[]>([3, 1, 2]),
        ["int[][]"] = () => Keeps<int[][]>([[3], [1, 2], []]),
        ["int[,]"] = () => Keeps(new[,] { { 1, 2, 3 }, { 4, 5, 6 } }),
        ["string[,,] without items"] = () => Keeps(new string[2, 0, 3]),
        ["ArraySegment"] = () => Assert.Equal([2, 3], Through(new Box<ArraySegment<int>> { Value = new([1, 2, 3, 4], 1, 2) }).Value),
        ["BitArray"] = () => Keeps(new BitArray([true, false, true])),
        ["List of tuples"] = () => Keeps<List<(int, string)>>([(1, "a"), (2, "b")]),
        ["List of null"] = () => Keeps<List<string?>>(["a", null]),
        ["LinkedList"] = () => Keeps(new LinkedList<int>([3, 1, 2])),
        ["Queue"] = () => Keeps(new Queue<int>([3, 1, 2])),
        ["Stack"] = () => Assert.Equal(3, Same(new Stack<int>([1, 2, 3])).Pop()),
        ["HashSet"] = () => Keeps(new HashSet<string> { "b", "a" }),
        ["SortedSet"] = () => Keeps(new SortedSet<int> { 3, 1 }),
        ["Dictionary"] = () => Keeps(new Dictionary<string, int> { ["A b"] = 1, ["$type"] = 2, [""] = 3 }),
        ["Dictionary by int"] = () => Keeps(new Dictionary<int, string> { [-1] = "a" }),
        ["Dictionary by Guid"] = () => Keeps(new Dictionary<Guid, string> { [Guid.Empty] = "a" }),
        ["Dictionary by enum"] = () => Keeps(new Dictionary<Colour, int> { [Colour.DarkRed] = 1, [(Colour)9] = 2 }),
        ["Dictionary by DateOnly"] = () => Keeps(new Dictionary<DateOnly, int> { [new(2026, 1, 2)] = 1 }),
        ["Dictionary by OperationId"] = () => Keeps(new Dictionary<OperationId, int> { [OperationId.Parse("o")] = 1 }),
        ["SortedDictionary"] = () => Keeps(new SortedDictionary<int, int> { [2] = 1, [1] = 2 }),
        ["SortedList"] = () => Keeps(new SortedList<int, int> { [2] = 1, [1] = 2 }),
        ["OrderedDictionary"] = () => Keeps(new OrderedDictionary<string, int> { ["b"] = 1, ["a"] = 2 }),
        ["ConcurrentDictionary"] = () => Keeps(new ConcurrentDictionary<int, int> { [2] = 1 }),
        ["ConcurrentQueue"] = () => Keeps(new ConcurrentQueue<int>([3, 1, 2])),
        ["ConcurrentStack"] = () => Keeps(new ConcurrentStack<int>([3, 1, 2])),
        ["ConcurrentBag"] = () => Keeps(new ConcurrentBag<int>([3, 1, 2])),
        ["Collection"] = () => Keeps(new Collection<int>([3, 1])),
        ["ObservableCollection"] = () => Keeps(new ObservableCollection<int>([3, 1])),
        ["ReadOnlyCollection"] = () => Keeps(new ReadOnlyCollection<int>([3, 1])),
        ["ReadOnlyDictionary"] = () => Keeps(new ReadOnlyDictionary<int, int>(new Dictionary<int, int> { [3] = 1 })),
        ["FrozenSet"] = () => Keeps(new[] { 3, 1 }.ToFrozenSet()),
        ["FrozenDictionary"] = () => Keeps(new Dictionary<string, int> { ["a"] = 1 }.ToFrozenDictionary()),
        ["ImmutableArray"] = () => Keeps<ImmutableArray<int>>([3, 1]),
        ["ImmutableArray, default"] = () => Assert.True(Through(new Box<ImmutableArray<int>>()).Value.IsDefault),
        ["ImmutableList"] = () => Keeps<ImmutableList<int>>([3, 1]),
        ["ImmutableStack"] = () => Keeps(ImmutableStack.Create(1, 2, 3)),
        ["ImmutableQueue"] = () => Keeps(ImmutableQueue.Create(1, 2, 3)),
        ["ImmutableHashSet"] = () => Keeps(ImmutableHashSet.Create(1, 2)),
        ["ImmutableSortedSet"] = () => Keeps(ImmutableSortedSet.Create(2, 1)),
        ["ImmutableDictionary"] = () => Keeps(ImmutableDictionary<string, int>.Empty.Add("a", 1)),
        ["ImmutableSortedDictionary"] = () => Keeps(ImmutableSortedDictionary<string, int>.Empty.Add("a", 1)),
        ["IReadOnlyList"] = () => Keeps<IReadOnlyList<int>>([3, 1]),
        ["IEnumerable"] = () => Keeps<IEnumerable<int>>([3, 1]),
        ["ISet"] = () => Keeps<ISet<int>>(new HashSet<int> { 3, 1 }),
        ["IReadOnlyDictionary"] = () => Keeps<IReadOnlyDictionary<string, int>>(new Dictionary<string, int> { ["a"] = 1 }),
        ["JsonElement"] = () => Assert.Equal(
            """{"a":[1]}""", Through(new Box<JsonElement> { Value = JsonElement.Parse("""{"a":[1]}""") }).Value.GetRawText()),
        ["JsonNode"] = () => Assert.Equal(
            """{"a":[1]}""", Through(new Box<JsonNode> { Value = JsonNode.Parse("""{"a":[1]}""")! }).Value.ToJsonString()),
        ["Vector3"] = () => Keeps(new Vector3(1, 2, 3)),
        ["Point"] = () => Keeps(new System.Drawing.Point(1, 2)),
    };

    public static TheoryData<string> MemberNames => [.. Members.Keys];

    [Theory, MemberData(nameof(MemberNames))]
    public void Member_OfATypeThatCanBeKept_ComesBackAsItWas(string kind) => Members[kind]();

    private static void Keeps<T>(T value) => Same(value);

    private static T Same<T>(T value)
    {
        Assert.Empty(Codec.Problems(typeof(Box<T>)));
        var back = Through(new Box<T> { Value = value }).Value;
        Assert.Equal(value, back);
        if (typeof(T).IsSealed) Assert.Equal(value?.GetType(), back?.GetType());
        return back;
    }

    private static void KeepsTime(DateTime time)
    {
        var back = Through(new Box<DateTime> { Value = time }).Value;
        Assert.Equal((time, time.Kind), (back, back.Kind));
    }

    private static T Through<T>(T state) => Codec.Read<T>(Codec.Write(state))!;

    private sealed class Box<T>
    {
        public T Value { get; set; } = default!;
    }

    private enum Colour
    {
        None,
        DarkRed,
    }

    [Flags]
    private enum Sides : byte
    {
        Left = 1,
        Right = 2,
    }
}
