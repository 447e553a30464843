using Orleans.Configuration;

namespace ActiveActive.Traffic;

/// <summary>
/// Ends a client's calls after <see cref="MultiClusterClientOptions.AttemptTimeout"/>. Orleans has one timeout for all of a client's
/// calls, and that is the longer one of those which wait for a slow silo (S34).
/// </summary>
/// <param name="timeout">That of an attempt.</param>
/// <param name="time">The clock.</param>
/// <param name="whileOpen">
/// If given, a call goes on until one of these connections has closed, as happens when a silo dies or the whole site falls silent.
/// </param>
internal sealed class AttemptDeadline(TimeSpan timeout, TimeProvider time, GatewayConnections? whileOpen = null) : IOutgoingGrainCallFilter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private bool _isOn;

    /// <summary>Takes over the client's timeout, unless the application has given it another.</summary>
    public void Replace(ClientMessagingOptions client, TimeSpan callTimeout)
    {
        if (client.ResponseTimeout != timeout) return;
        client.ResponseTimeout = callTimeout;
        _isOn = true;
    }

    /// <summary>The same for the calls that wait for a slow silo.</summary>
    public AttemptDeadline WhileOpen(GatewayConnections connections) => new(timeout, time, connections) { _isOn = _isOn };

    public Task Invoke(IOutgoingGrainCallContext context) =>
        _isOn && context.Request.GetDefaultResponseTimeout() is null ? LimitAsync(context.Invoke) : context.Invoke();

    public async Task LimitAsync(Func<Task> send)
    {
        var before = whileOpen?.Read() ?? default;
        var call = send();
        await call.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!call.IsCompleted)
        {
            // At least once: after a stall of this process, the answer may be waiting to be read.
            await call.WaitAsync(Interval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompleted || (whileOpen is not null && before.NoneClosedUntil(whileOpen.Read()))) continue;
            call.Ignore();
            throw new TimeoutException($"no response has come within {timeout}.");
        }

        await call.ConfigureAwait(false);
    }
}
