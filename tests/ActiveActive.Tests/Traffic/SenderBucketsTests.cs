using ActiveActive.Traffic;

namespace ActiveActive.Tests.Traffic;

/// <summary>A call changes its connection only where it cannot overtake another.</summary>
public sealed class SenderBucketsTests
{
    private readonly SenderBuckets _buckets = new(["own"]);

    [Fact]
    public void Bucket_WithACallUnderWay_KeepsItsConnection()
    {
        _buckets.Enter(0, "first", now: 0);
        Assert.Equal(["first", "first"], [Send("second"), Send(null)]);

        _buckets.Exit(0);
        Assert.Equal("second", Send("second"));
    }

    [Fact]
    public void Bucket_AfterAOneWayCall_KeepsItsConnectionWhileThatMayArrive()
    {
        _buckets.Enter(0, null, now: 0);
        _buckets.Exit(0, underWayUntil: 10);

        Assert.Equal(["own", "own", "other"], [Send("other", now: 1), Send("other", now: 9), Send("other", now: 10)]);
    }

    [Fact]
    public void OtherGrains_OfABucketThatWasLent_GetItsOwnConnection() =>
        Assert.Equal(["first", null, "own"], [Send("first"), Send(SenderBuckets.Next), Send(null)]);

    private object? Send(object? wanted, long now = 0)
    {
        _buckets.Enter(0, wanted, now);
        var used = _buckets.ConnectionOf(0);
        _buckets.Exit(0);
        return used;
    }
}
