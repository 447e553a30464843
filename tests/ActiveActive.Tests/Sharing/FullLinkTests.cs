using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;

namespace ActiveActive.Tests.Sharing;

/// <summary>A burst of calls to the other site waits for the link, and none is sent twice.</summary>
public sealed class FullLinkTests
{
    [Theory]
    [InlineData(SiteLinkError.Overloaded, CallOutcome.NotApplied, 600_000, 3)]
    [InlineData(SiteLinkError.PeerOverloaded, CallOutcome.NotApplied, 600_000, 3)]
    [InlineData(SiteLinkError.PeerOverloaded, CallOutcome.NotApplied, 1, 1)]
    [InlineData(SiteLinkError.DeadlineExceeded, CallOutcome.Unknown, 600_000, 1)]
    public async Task Call_FailsTwice_IsRepeatedOnlyWhileTheLinkIsFullAndTimeIsLeft(
        SiteLinkError error, CallOutcome outcome, int milliseconds, int attempts)
    {
        var peer = DispatchProxy.Create<ISiteLinkPeer, FailingTwice>();
        var link = (FailingTwice)(object)peer;
        link.Failure = new SiteLinkException(error, outcome, SiteId.Parse("b"), "it failed.");

        var queue = new LinkQueue(new WaitingWork(0, TimeSpan.MaxValue, TimeProvider.System));

        var thrown = await Record.ExceptionAsync(async () => await queue.CallAsync(
            peer, "any", [1], TimeSpan.FromMilliseconds(milliseconds), TestContext.Current.CancellationToken));

        Assert.Equal((attempts, attempts == 1 ? outcome : null), (link.Attempts, (thrown as ActiveActiveException)?.Outcome));
        Assert.Equal(attempts == 1 ? link.Failure.Slug : null, (thrown as ActiveActiveException)?.Slug);
    }

    public class FailingTwice : DispatchProxy
    {
        public SiteLinkException? Failure { get; set; }

        public int Attempts { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            ++Attempts <= 2 ? throw Failure! : Activator.CreateInstance(targetMethod!.ReturnType);
    }
}
