using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Tests.States;

/// <summary>S5: an id that is used again with other arguments is noticed, and a retry is recognised, also across an update.</summary>
public sealed class OperationArgumentTests
{
    private static readonly DateTime Noon = new(2030, 1, 2, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void Step_OfNoId_IsNoId() => Assert.True(default(OperationId).Step("pay").Step("again").IsNone);

    [Fact]
    public void Of_DifferentArguments_HaveDifferentDigestsAndEqualOnesTheSame()
    {
        var (first, second) = (Different().Select(Digest).ToArray(), Different().Select(Digest).ToArray());

        Assert.Equal(first, second);
        Assert.Empty(first.Index().GroupBy(d => d.Item, d => d.Index).Where(g => g.Count() > 1).Select(g => string.Join("=", g)));
    }

    [Fact]
    public void Of_TheSameContentInAnotherCollectionOrOrder_IsTheSame()
    {
        Assert.Equal(Digest([new List<int> { 1, 2 }]), Digest([ImmutableArray.Create(1, 2)]));
        Assert.Equal(Digest([new HashSet<int> { 1, 2 }]), Digest([new HashSet<int> { 2, 1 }]));
        Assert.Equal(
            Digest([new Dictionary<string, decimal> { ["a"] = 1.0m, ["b"] = 2 }]),
            Digest([new Dictionary<string, decimal> { ["b"] = 2, ["a"] = 1.00m }]));
    }

    [Fact]
    public void Of_InAnotherCulture_IsTheSame()
    {
        object?[] values = [new Price(1.5m, "tea"), (2.5, Noon), new[] { 1.5 }];
        var (before, expected) = (CultureInfo.CurrentCulture, values.Select(value => Digest([value])).ToArray());
        var comma = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        (comma.NumberFormat.NumberDecimalSeparator, CultureInfo.CurrentCulture) = (",", comma);
        try
        {
            Assert.Equal(expected, values.Select(value => Digest([value])));
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    [Fact]
    public void Of_ArgumentsThatEarlierReleasesToldApart_KeepsTheirDigest()
    {
        object[] values =
        [
            "tea", "", "a, b = c\n", 7, -7L, 1.50m, 0.1, true, 'x', DayOfWeek.Monday, Guid.Empty, Noon, new DateTimeOffset(Noon),
            TimeSpan.FromTicks(5), new DateOnly(2030, 1, 2), new TimeOnly(9, 30), new Uri("https://example.org/a"), new Version(1, 2),
            OperationId.Parse("k"), SiteId.Parse("a"), GrainId.Create("t", "k"), ("tea", 2), Tuple.Create(1, 2), new { Sku = "tea" },
            new Price(1.5m, "tea, green"), new Wrapped(new Price(1, "tea"), null), KeyValuePair.Create("a", 1), new Named(12, 3),
        ];

        Assert.All(values, value => Assert.Equal(Released($"change\u001f{Text(value)}\u001f1"), Digest([value, 1])));

        static string? Text(object value) => Convert.ToString(value, CultureInfo.InvariantCulture);
        static ulong Released(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    [Fact]
    public void Of_WhatHasNoValue_IsRefusedByName()
    {
        var cycle = new List<object>();
        cycle.Add(cycle);
        object[] values = [new object(), Stream.Null, () => 1, Task.CompletedTask, cycle, new Wrapped(new object(), 1), Endless()];

        Assert.All(values, value => Assert.Contains(
            "'change'", Assert.Throws<InvalidRequestException>(() => Digest([value])).Message, StringComparison.Ordinal));

        static IEnumerable<int> Endless()
        {
            while (true) yield return 1;
        }
    }

    private static ulong Digest(object?[] values) => Operation.Of(OperationId.Parse("k"), "change", values).Digest;

    private static object?[][] Different() =>
    [
        [], [null], [""], ["null"], ["a", "b"], ["a\u001fb"], ["a\u001f", "b"], ["a", "\u001fb"], ["\ud800"], ["\ud801"],
        [new List<string> { "tea" }], [new List<string> { "jam", "ham" }], [new List<string> { "ham", "jam" }], [new List<string>()],
        [new List<string?> { null }], [new List<string> { "" }], [new List<string> { "jam,ham" }],
        [new[] { 1 }, new[] { 2, 3 }], [new[] { 1, 2 }, new[] { 3 }], [new int[1, 2]], [new int[2, 1]],
        [new byte[] { 1 }], [new byte[] { 2 }], [new ReadOnlyMemory<byte>([3])], [new ReadOnlyMemory<byte>([4])],
        [new Dictionary<string, int> { ["a"] = 1 }], [new Dictionary<string, int> { ["a"] = 2 }],
        [("a, b", "c")], [("a", "b, c")], [("a", (string?)null)], [("a", "")],
        [new Wrapped(new[] { 1 }, 1)], [new Wrapped(new[] { 2 }, 1)], [new Price(1, null)], [new Price(1, "")],
        [new Pair("a, B = b", "c")], [new Pair("a", "b, B = c")], [new Plain(1)], [new Plain(2)], [new Brief(12, 1)], [new Brief(12, 2)],
        [Noon], [Noon.AddTicks(1)], [new DateTimeOffset(Noon).AddTicks(1)], [new DateTimeOffset(Noon).AddTicks(2)],
        [new TimeOnly(9, 30, 1)], [new TimeOnly(9, 30, 2)], [(Noon.AddTicks(1), 1)], [(Noon.AddTicks(2), 1)],
    ];

    private sealed record Price(decimal Amount, string? Name);

    private sealed record Pair(string A, string B);

    private sealed record Wrapped(object Inner, int? Count);

    private sealed class Plain(int count)
    {
        public int Count => count;
    }

    private sealed record Named(int Id, int Count)
    {
        public override string ToString() => $"{Count} of {Id}";
    }

    private sealed record Brief(int Id, int Count)
    {
        public override string ToString() => $"order {Id}";
    }
}
