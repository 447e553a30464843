using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>Events ship immediately while they are few, and in batches under load.</summary>
public sealed class ShippingPaceTests
{
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch + TimeSpan.FromDays(20_000);

    [Theory]
    [InlineData(3, 0, 128, 0)]
    [InlineData(6, 0, 128, 64)]
    [InlineData(9, 0, 128, 128)]
    [InlineData(9_000, 0, 128, 128)]
    [InlineData(9_000, 0, 0, 0)]
    [InlineData(3, 50, 128, 50)]
    [InlineData(9, 500, 128, 500)]
    public void Rest_AtASteadyRate_FollowsItAndTheSettings(int writesIn128Ms, int least, int busy, int expected) =>
        Assert.Equal(Ms(expected), Steady(writesIn128Ms, least, busy).RestAfter(writesIn128Ms, hasBacklog: false, Begin));

    [Fact]
    public void Backlog_UnderLoad_DoesNotWait() => Assert.Equal(TimeSpan.Zero, Steady(900).RestAfter(900, hasBacklog: true, Begin));

    [Theory]
    [InlineData(10)]
    [InlineData(-3_600)]
    public void Write_LongAfterTheLoadOrWithTheClockSetBack_DoesNotWait(int seconds) =>
        Assert.Equal(TimeSpan.Zero, Steady(900).RestAfter(1, hasBacklog: false, Begin.AddSeconds(seconds)));

    [Fact]
    public void Lanes_ThatFinishAtDifferentTimes_GoOnTogether() => Assert.All(
        Enumerable.Range(0, 120), late => Assert.Equal(Ms(128 - late), Steady(900).RestAfter(900, hasBacklog: false, Begin + Ms(late))));

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static ShippingPace Steady(int writes, int least = 0, int busy = 128)
    {
        var pace = new ShippingPace(Ms(least), Ms(busy));
        for (var turn = -100; turn < 0; turn++) pace.RestAfter(writes, hasBacklog: false, Begin + Ms(128 * turn));
        return pace;
    }
}
