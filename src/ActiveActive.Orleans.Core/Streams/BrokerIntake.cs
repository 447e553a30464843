using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Moves the events of one queue of the application's broker into their shared streams: those from before it was shared, and those that
/// other programs still send. The broker hears that they are delivered once the streams have them. Used in its agent's turns.
/// </summary>
/// <remarks>
/// The sites take turns (<see cref="QueueTurn"/>), each with a new receiver. To the provider that is a queue which moves between silos.
/// </remarks>
internal sealed class BrokerIntake(SharedProvider provider, QueueId queue, IQueueAdapter broker, IServiceProvider services)
    : IQueueAdapterReceiver
{
    private const int MostRead = 100;

    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();
    private readonly IQueueTurnGrain _turn = QueueTurnGrain.Of(services.GetRequiredService<IGrainFactory>(), provider.Name, queue);
    private readonly UnsentEvents _unsent = new(provider, queue, services);
    private readonly string _reader = Guid.NewGuid().ToString("N");
    private IQueueAdapterReceiver? _receiver;
    private List<IBatchContainer> _taken = [];
    private TurnAnswer _answer;
    private long? _askedAt;
    private bool _wasEmpty;

    /// <inheritdoc/>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Returns nothing, once the queue is empty or another's, or a stream does not answer. The agent's timer asks again.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        while (true)
        {
            await AskAsync();
            if (!await TryFinishAsync()) return [];
            if (!MayRead())
            {
                if (_answer != TurnAnswer.Read) await CloseAsync(provider.Delivery.InitQueueTimeout);
                return [];
            }

            _receiver ??= await OpenAsync();
            if (await _receiver.GetQueueMessagesAsync(MostRead, cancellationToken) is not [_, ..] read)
            {
                // Publishers are waiting to hear of it.
                if (!_wasEmpty) _askedAt = null;
                _wasEmpty = true;
                return [];
            }

            // What cannot be read stays in the broker, if that keeps single events.
            _taken = [.. read.Where(batch => _unsent.TryAdd(batch, open: whole => whole, range: null))];
        }
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task Shutdown(TimeSpan timeout)
    {
        var finishing = TryFinishAsync().WaitAsync(timeout, _time);
        await ((Task)finishing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await CloseAsync(timeout);
    }

    /// <summary>Counted from before the question, so that it ends here before it does for the others.</summary>
    private bool MayRead() => _answer == TurnAnswer.Read && _askedAt is { } at && _time.GetElapsedTime(at) < QueueTurn.Lease / 2;

    private async Task AskAsync()
    {
        if (_askedAt is { } at && _time.GetElapsedTime(at) < QueueTurn.AskEvery) return;
        var asked = _time.GetTimestamp();
        _answer = await _turn.AskAsync(_reader, _wasEmpty);
        _askedAt = asked;
    }

    private async Task<IQueueAdapterReceiver> OpenAsync()
    {
        var receiver = broker.CreateReceiver(queue);
        await receiver.Initialize(provider.Delivery.InitQueueTimeout);
        return receiver;
    }

    /// <summary>Also after the turn is lost: not every broker would give these events to the next reader.</summary>
    private async Task<bool> TryFinishAsync()
    {
        if (!await _unsent.TrySendAsync()) return false;
        if (_taken.Count > 0) await _receiver!.MessagesDeliveredAsync(_taken, CancellationToken.None);
        _taken = [];
        return true;
    }

    private async Task CloseAsync(TimeSpan timeout)
    {
        if (_receiver is { } receiver)
        {
            _receiver = null;
            await receiver.Shutdown(timeout);
        }

        if (_answer == TurnAnswer.Wait) return;
        _answer = TurnAnswer.Wait;
        // Unheard, as from the city's last silo, the turn ends with its lease.
        await _turn.LeaveAsync(_reader).WaitAsync(timeout, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
