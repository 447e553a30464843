using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>F33: format 2 cannot be undone, so it does not begin while an older silo may merely have stalled.</summary>
public sealed class FormatVetoTests
{
    private readonly ArbiterRegister _arbiter = new();
    private readonly SiloOwnership _ownership = new(Self, [A, B], new());
    private MonotonicTime _now = new(TimeSpan.FromHours(1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void OlderSilo_LosesItsLease_VetoesForAMinute(bool isEndedByAChallenger)
    {
        Assert.True(AgreeAfter(seconds: 100));
        PutSession(_arbiter, B, "b-2", new("old", 7, isEndedByAChallenger));

        Assert.False(AgreeAfter(seconds: 50));
        Assert.True(AgreeAfter(seconds: 20));
    }

    [Fact]
    public void OlderSilo_RenewsLastAfterAnOutageOfTheArbiter_StillVetoes()
    {
        PutSession(_arbiter, B, "b-2", new("old", 7, false));
        Assert.False(AgreeAfter(seconds: 2));

        _now += TimeSpan.FromMinutes(10);

        Assert.False(AgreeAfter(seconds: 10));
    }

    /// <summary>A new silo in each site renews every second.</summary>
    private bool? AgreeAfter(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            foreach (var site in new[] { A, B }) PutSession(_arbiter, site, "new", new("new", second, false) { TakesFormatTwo = true });
            _ownership.Tick(_now);
            foreach (var read in _ownership.TakeOutput().OfType<ReadOwnership>())
                _ownership.OnRead(read.Request, _arbiter.List(OwnershipKeys.Root), _now);
        }

        return _ownership.AllTakeFormatTwo(_now);
    }
}
