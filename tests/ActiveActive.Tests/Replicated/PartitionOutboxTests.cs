using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>G7 at the shipping site: a grain that cannot be encoded as an event blocks only itself.</summary>
public sealed class PartitionOutboxTests
{
    /// <summary>A gap in the numbers would make the other site request the whole partition.</summary>
    [Fact]
    public void ReturnNumber_NoEventCouldBeMadeOfAGrain_NextEventFollowsTheOneBefore()
    {
        var outbox = new PartitionOutbox(8);
        foreach (var grain in new[] { "first", "none", "last" }) outbox.Mark(grain);
        Assert.Equal(OutboxStepKind.ReserveNumbers, outbox.Next().Kind);
        outbox.OnNumbers(11, 20, 7);
        Assert.Equal(["first", "none", "last"], outbox.Next().Grains);

        Assert.Equal(new ShipNumber(11, 7), outbox.TakeNumber());
        outbox.TakeNumber();
        outbox.ReturnNumber();

        Assert.Equal(new ShipNumber(12, 11), outbox.TakeNumber());
        outbox.OnShipped();
        Assert.Equal(12, outbox.Confirmed);
    }

    [Theory]
    [InlineData("x", EnvelopeCodec.MaxText)]
    [InlineData("é", EnvelopeCodec.MaxText / 2)]
    [InlineData("語", EnvelopeCodec.MaxText / 3)]
    public void Grain_WithAnIdAsLongAsAnEventCarries_IsTakenAndOneLongerIsRefused(string letter, int most)
    {
        var codec = new EnvelopeCodec(new EnvelopeKeys([.. Enumerable.Range(0, EnvelopeKeys.MinBytes).Select(i => (byte)i)]), 100);
        var longest = string.Concat(Enumerable.Repeat(letter, most));

        EnvelopeCodec.RequireName(longest);
        Assert.Equal(EnvelopeStatus.Read, codec.TryRead(codec.Write(Of(longest), "hub"), "hub", out var read));
        Assert.Equal(longest, read!.Grain);

        var refusal = Assert.Throws<InvalidRequestException>(() => EnvelopeCodec.RequireName(longest + letter));
        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Contains($"at most {EnvelopeCodec.MaxText}", refusal.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => codec.Write(Of(longest + letter), "hub"));
    }

    private static ShippedDelta Of(string grain) => new()
    {
        Origin = SiteId.Parse("a"), Incarnation = "a0", Partition = 7, Number = new ShipNumber(12, 11), Grain = grain, State = "cart",
        Schema = 1,
        Interval = new ShipInterval("a/a0/1", 0, 1), Since = 0, Delta = new byte[] { 1 },
    };
}
