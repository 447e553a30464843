using ActiveActive.Gateway.Application.Core;

namespace ActiveActive.Tests.Gateway;

/// <summary>Which of the application's web servers gets a request.</summary>
public sealed class ServerChoiceTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");

    private readonly ServerChoice _choice = new([A, A, B]);
    private TimeSpan _now;

    [Fact]
    public void Requests_AllAnswered_TakeTurnsInTheFirstSite() => Assert.Equal([0, 1, 0, 1], Serve(4));

    [Fact]
    public void Server_ThatDoesNotAnswer_GetsNoMoreThanTheOthersHaveWaiting()
    {
        Assert.Equal(0, Begin());

        Assert.Equal([1, 1, 1], Serve(3));
    }

    [Fact]
    public void Request_ThatEachServerFails_TriesItsSiteThenTheNextThenEnds() =>
        Assert.Equal([0, 1, 2, null], new[] { Begin(), Begin(0), Begin(0, 1), Begin(0, 1, 2) });

    [Fact]
    public void Server_ThatFailed_IsAvoidedAndThenTriedByOneRequest()
    {
        Assert.True(_choice.End(Begin()!.Value, isAnswered: false, _now));
        Assert.True(_choice.End(Begin()!.Value, isAnswered: false, _now));
        Assert.Equal([2, 2], Serve(2));

        _now += ServerChoice.Avoidance;
        Assert.Equal([0, 1, 2], new[] { Begin(), Begin(), Begin() });
        Assert.False(_choice.End(0, isAnswered: false, _now));
        Assert.True(_choice.End(1, isAnswered: true, _now));
        Assert.Equal([1, 1], Serve(2));
    }

    [Fact]
    public void Server_ThatIsAvoided_IsTheLastResortWithinTheAllowedSites()
    {
        _choice.End(Begin()!.Value, isAnswered: false, _now);

        Assert.Equal(2, Begin(1));
        Assert.Equal(0, _choice.Begin([A], [1], _now)?.Number);
    }

    [Fact]
    public void Server_WhoseCallerLeft_IsNotAvoided()
    {
        Assert.False(_choice.End(Begin()!.Value, isAnswered: null, _now));

        Assert.Equal([1, 0], Serve(2));
    }

    [Fact]
    public void Server_ThatIsAvoided_KeepsItsConnectionsButNotItsUsualCallers()
    {
        _choice.End(Begin()!.Value, isAnswered: false, _now);

        Assert.Equal(new(0, IsOptional: false), _choice.Begin([A, B], [], _now, new(Owner: 0, Usual: 1)));
        Assert.Equal(new(1, IsOptional: true), _choice.Begin([A, B], [], _now, new(Owner: null, Usual: 0)));
        Assert.Equal(1, _choice.Begin([A, B], [0], _now, new(Owner: 0, Usual: null))?.Number);
    }

    [Fact]
    public void Server_OfAnotherSiteThanThePolicyWants_IsNotWishedFor()
    {
        Assert.Equal(0, _choice.Begin([A, B], [], _now, new(Owner: null, Usual: 2))?.Number);
        Assert.Equal(1, _choice.Begin([A], [], _now, new(Owner: 2, Usual: null))?.Number);
    }

    [Theory]
    [InlineData(0, false, true)]
    [InlineData(1, false, false)]
    [InlineData(ServerChoice.MostArrivals - 1, true, true)]
    [InlineData(ServerChoice.MostArrivals, true, false)]
    public void Request_AfterItMayHaveArrived_GoesOnOnlyAsARead(int arrivals, bool isRepeatable, bool goesOn) =>
        Assert.Equal(goesOn, ServerChoice.MayGoOn(arrivals, isRepeatable));

    private int? Begin(params int[] tried) => _choice.Begin([A, B], tried, _now)?.Number;

    private List<int> Serve(int requests)
    {
        var served = new List<int>();
        while (served.Count < requests)
        {
            served.Add(Begin()!.Value);
            _choice.End(served[^1], isAnswered: true, _now);
        }

        return served;
    }
}
