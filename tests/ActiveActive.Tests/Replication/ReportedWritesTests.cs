using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Replication;

public sealed class ReportedWritesTests
{
    private static readonly GrainRecord PartlyShipped = new() { From = 1, Shipped = 2, To = 3, Since = 10 };

    [Theory]
    [InlineData(true, 100)]
    [InlineData(false, 200)]
    public void Lag_WhileTheHubFails_CountsFromTheFirstNewsOfTheWrite(bool isReported, long expected)
    {
        var writes = new ReportedWrites();
        if (isReported) writes.OnReported("g", 100);

        Assert.Equal(expected, Take(200));
        writes.OnReported("g", 250);
        writes.OnFailed();
        Assert.Equal(expected, Take(300));
        writes.OnShipped(left: ["g"]);
        Assert.Equal(expected, Take(400));
        writes.OnShipped(left: []);
        Assert.Equal(500, Take(500));

        long Take(long now)
        {
            writes.OnTaken("g");
            return writes.SinceOf("g", PartlyShipped, now);
        }
    }

    [Fact]
    public void Lag_OfADeltaThatIsWhollyUnshipped_CountsFromItsWrite() =>
        Assert.Equal(10, new ReportedWrites().SinceOf("g", PartlyShipped with { Shipped = 1 }, 200));
}
