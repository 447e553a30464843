namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// Switches to the next sender once the current one has nothing in flight, so events are not reordered. Calls made meanwhile wait in order,
/// for at most <see cref="EventHubStreamOptions.ProduceTimeout"/>.
/// </summary>
internal sealed class RenewingSender(Renewal<IHubSender> renewal) : IHubSender
{
    private readonly Lock _gate = new();
    private IHubSender _sender = renewal.First;
    private List<Action> _held = [];
    private int _underWay;
    private bool _disposed;

    public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        lock (_gate)
        {
            if (_held.Count > 0 || renewal.IsDue()) return Hold(partition, messages);
            _underWay++;
        }

        return SendCountedAsync(partition, messages);
    }

    public void Dispose()
    {
        lock (_gate) _disposed = true;
        _sender.Dispose();
    }

    private Task Hold(int partition, IReadOnlyList<HubMessage> messages)
    {
        var sent = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _held.Add(() => sent.SetResult(SendCountedAsync(partition, messages)));
        RenewWhenIdle();
        return sent.Task.Unwrap();
    }

    private async Task SendCountedAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        try
        {
            await _sender.SendAsync(partition, messages).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _underWay--;
                RenewWhenIdle();
            }
        }
    }

    private void RenewWhenIdle()
    {
        if (_underWay > 0 || _held.Count == 0) return;
        if (!_disposed && renewal.Make() is { } next)
        {
            _ = BlockingCall.RunAsync(_sender.Dispose);
            _sender = next;
        }

        (var held, _held, _underWay) = (_held, [], _held.Count);
        foreach (var send in held) send();
    }
}
