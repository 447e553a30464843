using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.Chaos;

/// <summary>The checker of S17 to S19. Callers were told that 1 and 2 are applied and 4 is not; 3 got no answer.</summary>
public sealed class EventsDeliveredTests
{
    private static readonly RecordedEvent[] Calls =
    [
        new(1, RecordedOutcome.Applied, 0), new(2, RecordedOutcome.Applied, 0), new(3, RecordedOutcome.Unknown, 0),
        new(4, RecordedOutcome.NotApplied, 0),
    ];

    [Theory]
    [InlineData("12", "12", "12", null)]
    [InlineData("132", "132", "13132", null)]
    [InlineData("1", "1", "1", "2 is lost in its state")]
    [InlineData("124", "124", "124", "4 is invented in its state")]
    [InlineData("123", "12", "123", "3 is lost in its subscriber")]
    [InlineData("12", "123", "12", "3 is invented in its subscriber")]
    [InlineData("12", "122", "12", "2 is doubled in its subscriber")]
    [InlineData("12", "21", "12", "2 has overtaken 1 in its subscriber")]
    [InlineData("12", "12", "2", "1 is lost in its stream")]
    [InlineData("12", "12", "212", "2 has overtaken 1 in its stream")]
    public void History_WithAtMostOneAnomaly_GetsThatVerdict(string published, string applied, string streamed, string? anomaly) =>
        Assert.Equal(
            anomaly is null ? [] : [$"p: {anomaly}."],
            EventsDelivered.Check(new("p", Calls, new(Of(published), Of(applied), Of(streamed)))));

    [Fact]
    public void Publisher_ThatDidNotAnswer_ProvesNothing() => Assert.Equal(["p: no answer."], EventsDelivered.Check(new("p", Calls)));

    private static long[] Of(string digits) => [.. digits.Select(digit => (long)(digit - '0'))];
}
