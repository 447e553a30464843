using System.Globalization;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.TransactionHistories;

/// <summary>The checker of transactions finds each anomaly, and none where an order explains the history.</summary>
/// <remarks>A transaction is written as its times, then <c>x?1</c> for a read, <c>x?</c> of absence, and <c>x=1</c> for a write.</remarks>
public sealed class StrictSerializabilityTests
{
    [Theory]
    [InlineData("G2, such as write skew", "0 9 x? y? x=1", "0 9 x? y? y=1")]
    [InlineData("cycle of 2 transactions (G-single", "0 9 x? y? x=1 y=1", "0 9 x?1 y?")]
    [InlineData("(real time)", "0 1 x? x=1", "2 3 x?1 x=2", "4 5 x?1")]
    [InlineData("(real time)", "0 1 x?1", "2 3 unknown x=1")]
    [InlineData("cycle of 2", "0 1 x=1", "2 3 x=2", "4 5 x?1")]
    [InlineData("cycle of 4", "0 9 x? x=1", "0 9 y? y=1", "0 9 x?1 y?", "0 9 x? y?1")]
    [InlineData("G1c", "0 9 x=1 y?1", "0 9 y=1 x?1")]
    [InlineData("G0", "0 9 x?2 x=1", "0 9 x?1 x=2")]
    [InlineData("lost update", "0 9 x? x=1", "0 9 x? x=2")]
    [InlineData("aborted read (G1a)", "0 1 refused x=1", "2 3 x?1")]
    [InlineData("invented value", "0 1 x?7")]
    [InlineData("applied twice", "0 1 x?1 x=1")]
    [InlineData("cycle", "0 1 unknown x=1 y=1", "2 3 x?1", "4 5 y?")]
    [InlineData("cycle", "0 1 y=5", "2 3 unknown x=1 y=1", "4 5 x?1", "6 7 y?5")]
    public void Check_AnAnomaly_IsFoundAndNamed(string expected, params string[] history) =>
        Assert.Contains(expected, StrictSerializability.Check(history.Select(Parse))[0], StringComparison.Ordinal);

    [Theory]
    [InlineData("0 1 x? x=1", "1 2 x?")]
    [InlineData("0 1 unknown x=1", "2 3 x?", "4 5 x?1")]
    [InlineData("0 1 unknown x=1", "2 3 x? x=2", "4 5 x?2", "6 7 x?1")]
    [InlineData("0 1 unknown x=1 y=1", "2 3 x? y?")]
    [InlineData("0 1 refused x=1", "2 3 x? x=2")]
    public void Check_WhatAnOrderExplains_Holds(params string[] history) =>
        Assert.Empty(StrictSerializability.Check(history.Select(Parse)));

    [Fact]
    public void Check_WriteSkew_IsExplainedStepByStep() => Assert.Equal(
        "cycle of 2 transactions (G2, such as write skew), each of which must precede the next: "
        + "T1 read y=absent, which is older than what T2 wrote (rw); T2 read x=absent, which is older than what T1 wrote (rw). "
        + "T1 is c {read y=absent, write x=1} [0, 9]; T2 is c {read x=absent, write y=1} [1, 9].",
        Assert.Single(StrictSerializability.Check([Parse("1 9 x? y=1"), Parse("0 9 y? x=1")])));

    [Fact]
    public void Check_AValueWrittenTwice_IsNoHistoryToJudge() =>
        Assert.Throws<ArgumentException>(() => StrictSerializability.Check([Parse("0 1 x=1"), Parse("2 3 x=1")]));

    [Fact]
    public void Check_SerialHistories_Hold()
    {
        for (var seed = 0; seed < 300; seed++)
            Assert.True(
                StrictSerializability.Check(SerialHistories.Transactions(new Random(seed), 150, 1 + (seed % 6)))
                    is var found && found is [],
                $"seed {seed}: {string.Join(" ", found)}");
    }

    /// <summary>Paths and the knot are as long as the history: neither a recursive nor a quadratic search would end.</summary>
    [Fact]
    public void Check_AVeryStaleReadInALongHistory_IsAShortCycle()
    {
        var history = SerialHistories.Transactions(new Random(1), 30_000);
        history.AddRange([Parse("-999 -998 z? z=1"), Parse("900000 900001 z?")]);

        Assert.StartsWith("cycle of 2 ", Assert.Single(StrictSerializability.Check(history)), StringComparison.Ordinal);
    }

    /// <summary>Never red where an order explains it; always red where none does, if all writers read and are answered.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Check_ArbitraryHistories_AgreeWithTryingEveryOrder(bool isRecoverable)
    {
        var explained = 0;
        for (var seed = 0; seed < 5000; seed++)
        {
            var history = Arbitrary(new Random(seed), isRecoverable);
            var (expected, found) = (HasOrder(history, []), StrictSerializability.Check(history));
            explained += expected ? 1 : 0;
            if (expected || isRecoverable)
                Assert.True(expected == (found.Count == 0), $"seed {seed}: {string.Join("; ", history)}: {string.Join(" ", found)}");
        }

        Assert.InRange(explained, 500, 4500); // both answers were put to the test
    }

    private static RecordedTransaction[] Arbitrary(Random random, bool isRecoverable)
    {
        string[] keys = ["x", "y"];
        var writes = Enumerable.Range(0, random.Next(2, 6)).Select(_ => keys.Where(_ => random.Next(3) == 0).ToArray()).ToArray();
        return [.. writes.Select((own, n) => (Own: own, N: n, At: random.Next(6))).Select(t => new RecordedTransaction
        {
            Client = $"c{t.N}", InvokedAt = t.At, ReturnedAt = t.At + random.Next(6), Writes = t.Own.ToDictionary(k => k, _ => (long)t.N),
            Outcome = isRecoverable || random.Next(4) > 0 ? RecordedOutcome.Applied : RecordedOutcome.Unknown,
            Reads = keys.Where(k => (isRecoverable && t.Own.Contains(k)) || random.Next(2) == 0).ToDictionary(k => k, k => Found(k, t.N)),
        })];

        long? Found(string key, int reader) => random.GetItems<long?>(
            [null, .. writes.Index().Where(w => w.Index != reader && w.Item.Contains(key)).Select(w => (long?)w.Index)], 1)[0];
    }

    private static bool HasOrder(RecordedTransaction[] left, Dictionary<string, long?> state) =>
        left.All(t => t.Outcome != RecordedOutcome.Applied) || left.Any(next =>
            !left.Any(t => t.Outcome == RecordedOutcome.Applied && t.ReturnedAt < next.InvokedAt)
            && (next.Outcome != RecordedOutcome.Applied || next.Reads.All(r => state.GetValueOrDefault(r.Key) == r.Value))
            && HasOrder(
                [.. left.Where(t => !ReferenceEquals(t, next))],
                next.Writes.Select(w => KeyValuePair.Create(w.Key, (long?)w.Value)).Concat(state).DistinctBy(v => v.Key).ToDictionary()));

    private static RecordedTransaction Parse(string text)
    {
        var words = text.Split(' ');
        return new RecordedTransaction
        {
            Client = "c", InvokedAt = Number(words[0]), ReturnedAt = Number(words[1]),
            Outcome = words[2] switch
            {
                "unknown" => RecordedOutcome.Unknown,
                "refused" => RecordedOutcome.NotApplied,
                _ => RecordedOutcome.Applied,
            },
            Reads = words.Where(w => w is [_, '?', ..]).ToDictionary(w => w[..1], w => w.Length > 2 ? Number(w[2..]) : (long?)null),
            Writes = words.Where(w => w is [_, '=', ..]).ToDictionary(w => w[..1], w => Number(w[2..])),
        };

        static long Number(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);
    }
}
