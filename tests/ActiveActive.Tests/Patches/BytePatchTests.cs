using System.Text;
using ActiveActive.Store;

namespace ActiveActive.Tests.Patches;

public sealed class BytePatchTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Apply_ChainOfRandomEdits_GivesEachVersion(int seed)
    {
        var random = new Random(seed);
        var first = Noise(random, 20_000, kinds: seed == 1 ? 2 : 256);
        var (state, patches) = (first, new List<ReadOnlyMemory<byte>>());
        for (var round = 0; round < 400; round++)
        {
            var next = Enumerable.Range(0, random.Next(4)).Aggregate(state, (bytes, _) => Edit(random, bytes));
            patches.Add(Assert.IsType<byte[]>(BytePatch.Between(state, next)));
            Assert.True(BytePatch.Apply(state, [patches[^1]]).Span.SequenceEqual(next), $"round {round}");
            state = next;
        }

        Assert.True(BytePatch.Apply(first, patches).Span.SequenceEqual(state));
    }

    [Fact]
    public void Between_QueueMovesOnAndCounterRises_IsSmall()
    {
        static byte[] Feed(int first) => Encoding.UTF8.GetBytes(
            $"{{\"Count\":{first},\"Feed\":[{string.Join(',', Enumerable.Range(first, 20_000).Select(Chirp))}],\"Last\":{first}}}");
        static string Chirp(int n) => $"{{\"Id\":{n},\"Text\":\"the same words in every message\"}}";

        Assert.InRange(BytePatch.Between(Feed(9), Feed(10))!.Length, 1, 300);
    }

    [Theory]
    [InlineData(0, 100, 9_000)]
    [InlineData(0, 101, 8_000)]
    [InlineData(1, 100, 9_000)]
    [InlineData(0, 100, int.MaxValue)]
    public void Between_WhatWasKeptIsToldRightlyOrNot_GivesTheResult(int from, int to, int length)
    {
        var before = Noise(new(1), 9_000);
        byte[] after = [.. Noise(new(2), 100), .. before, 7];

        var patch = BytePatch.Between(before, after, new(from, to, length));

        Assert.InRange(patch!.Length, 1, 200);
        Assert.Equal(after, BytePatch.Apply(before, [patch]).ToArray());
    }

    [Fact]
    public void Between_NothingInCommon_IsNull() => Assert.Null(BytePatch.Between(Noise(new(1), 9_000), Noise(new(2), 9_000)));

    [Fact]
    public void Apply_OnAnotherBaseOrDamaged_IsRefused()
    {
        var random = new Random(4);
        var before = Noise(random, 5_000);
        var patch = BytePatch.Between(before, Edit(random, Edit(random, before)))!;

        Assert.Throws<FormatException>(() => BytePatch.Apply(Edit(random, before), [patch]));
        Assert.Throws<FormatException>(() => BytePatch.Apply(before, [patch, patch]));
        for (var at = 0; at < patch.Length; at++)
        {
            byte[] damaged = [.. patch];
            damaged[at] ^= 0x41;
            Assert.Throws<FormatException>(() => BytePatch.Apply(before, [damaged]));
            Assert.Throws<FormatException>(() => BytePatch.Apply(before, [patch.AsMemory(0, at)]));
        }
    }

    [Fact]
    public void Next_ManySmallChanges_CostAtMostAKilobyteEachAndTwiceTheStateInAStore()
    {
        var (state, chain, written) = (Noise(new(5), 64 << 10), default(PatchChain), 0L);
        for (var i = 0; i < 1_000; i++)
        {
            byte[] next = [.. state];
            next[i * 61]++;
            (var patch, chain) = chain.Next(state, next);
            (state, written) = (next, written + (patch ?? next).Length);
            Assert.InRange(chain.Cost, 0, state.Length);
        }

        Assert.InRange(written, 7 * state.Length, 1_000 << 10);
    }

    private static byte[] Noise(Random random, int length, int kinds = 256) =>
        [.. Enumerable.Range(0, length).Select(_ => (byte)random.Next(kinds))];

    private static byte[] Edit(Random random, byte[] bytes)
    {
        var at = random.Next(5) switch { 0 => 0, 1 => bytes.Length, _ => random.Next(bytes.Length) };
        var added = random.Next(3) == 0 ? bytes.AsSpan(random.Next(bytes.Length - 300), 300) : Noise(random, 1 + random.Next(100));
        return [.. bytes[..at], .. added, .. bytes[Math.Min(bytes.Length, at + random.Next(200))..]];
    }
}
