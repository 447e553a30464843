using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Replicated;

/// <summary>
/// Callers of a replicated grain need only the types of ActiveActive.Abstractions to understand a failure and its outcome.
/// </summary>
public sealed class ToldFailuresTests
{
    public static TheoryData<ActiveActiveException, Type> Failures => new()
    {
        { new StoreException(CallOutcome.NotApplied, "away", new TimeoutException()), typeof(SiteUnavailableException) },
        { new StoreException(CallOutcome.Unknown, "away", new TimeoutException()), typeof(OutcomeUnknownException) },
        { new SiteUnavailableException("away", new TimeoutException()), typeof(SiteUnavailableException) },
        { new OutcomeUnknownException("sent", new TimeoutException()), typeof(OutcomeUnknownException) },
        { new StateTooLargeException(2, 1), typeof(ConflictException) },
    };

    [Theory]
    [MemberData(nameof(Failures))]
    public void Failure_WithWhatACallerMayNotKnow_IsToldInTheWordsOfAll(ActiveActiveException failure, Type expected)
    {
        var told = ToldFailures.Told(failure);

        Assert.IsType(expected, told);
        Assert.Null(told.InnerException);
        Assert.Contains(failure.Message, told.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Failure_ThatEverybodyKnowsOrThatWasNone_IsToldAsItIs()
    {
        Assert.Null(ToldFailures.Told(new ConflictException("full")));
        Assert.Null(ToldFailures.Told(new RemoteAcknowledgementException("site b", new TimeoutException())));
    }
}
