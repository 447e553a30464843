using ActiveActive.Gateway.Application;

namespace ActiveActive.Tests.Forwarding;

public sealed class Http2OpeningTests
{
    /// <summary>The handler reports whichever fails first, and only this failure tells the gateway that nothing was sent.</summary>
    [Fact]
    public async Task Opening_Fails_FailsTheWaitingReadAsItDoesTheWrite()
    {
        var failure = new IOException("it declined the connection");
        await using var connection = new Http2Opening(new MemoryStream(), (_, _) => Task.FromException(failure));
        var reading = connection.ReadAsync(new byte[9], TestContext.Current.CancellationToken).AsTask();
        var writing = connection.WriteAsync(new byte[1], TestContext.Current.CancellationToken).AsTask();

        Assert.Same(failure, await Assert.ThrowsAsync<IOException>(() => writing));
        Assert.Same(failure, await Assert.ThrowsAsync<IOException>(() => reading));
    }
}
