using Amqp;
using Amqp.Sasl;
using Amqp.Types;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>A log-in that proves nothing: the token follows at <c>$cbs</c>.</summary>
internal sealed class TokenFollows(string mechanism) : SaslProfile(mechanism)
{
    protected override ITransport UpgradeTransport(ITransport transport) => new ClientSpeaksFirst((IAsyncTransport)transport);

    protected override DescribedList GetStartCommand(string hostname) => null!;

    protected override DescribedList OnCommand(DescribedList command) => new SaslOutcome { Code = SaslCode.Ok };
}

/// <summary>
/// Sends nothing until the client has spoken after its login. The JavaScript client misses data that arrives together with the login
/// response, and then waits forever.
/// </summary>
internal sealed class ClientSpeaksFirst(IAsyncTransport transport) : IAsyncTransport
{
    private readonly TaskCompletionSource _spoken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void SetConnection(Connection connection) => transport.SetConnection(connection);

    public async Task<int> ReceiveAsync(byte[] buffer, int offset, int count)
    {
        try
        {
            return await transport.ReceiveAsync(buffer, offset, count);
        }
        finally
        {
            _spoken.TrySetResult();
        }
    }

    /// <summary>Yield first, so that what the caller writes next goes out in the same batch.</summary>
    public async Task SendAsync(IList<ByteBuffer> bufferList, int listSize)
    {
        if (_spoken.Task.IsCompleted) await Task.Yield();
        else await _spoken.Task;
        await transport.SendAsync(bufferList, listSize);
    }

    public void Send(ByteBuffer buffer) => transport.Send(buffer);

    public int Receive(byte[] buffer, int offset, int count) => transport.Receive(buffer, offset, count);

    public void Close()
    {
        _spoken.TrySetResult();
        transport.Close();
    }
}
