using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Moves the events of one queue of the application's broker into their shared streams: those from before it was shared, and those that
/// other programs still send. The broker hears that they are delivered once the streams have them. Used in its agent's turns.
/// </summary>
/// <remarks>
/// <para>The sites take turns (<see cref="QueueTurn"/>), and keep their receivers in between: a new one may begin anywhere.</para>
/// <para>A broker that is a log gives each receiver every event. An intake learns that from the others' <see cref="ReceiverTrail"/>s, when
/// it reads an event that another has had. It then closes its receiver, and asks for no turn while that other one is open.</para>
/// </remarks>
internal sealed class BrokerIntake(SharedProvider provider, QueueId queue, IQueueAdapter broker, IServiceProvider services)
    : IQueueAdapterReceiver
{
    private const int MostRead = 100;

    private const ConfigureAwaitOptions Anyhow = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();
    private readonly StreamReports _reports = services.GetRequiredService<StreamReports>();
    private readonly IQueueTurnGrain _turn = QueueTurnGrain.Of(services.GetRequiredService<IGrainFactory>(), provider.Name, queue);
    private readonly UnsentEvents _unsent = new(provider, queue, services);
    private readonly string _reader = Guid.NewGuid().ToString("N");

    /// <summary>The receivers that it has stood by for. Its own next one may well read their events again, and must go on.</summary>
    private readonly HashSet<Guid> _succeeded = [];

    private IQueueAdapterReceiver? _receiver;
    private List<IBatchContainer> _taken = [];
    private TurnAnswer _answer;
    private long? _askedAt;
    private long? _emptyAt;
    private TimeSpan _emptyFor;
    private bool _hasReadInTurn;
    private ReceiverTrail _trail = new(Guid.Empty, [], IsOpen: false);
    private ReceiverTrail[] _others = [];

    /// <summary>The receiver that reads the same log in its place, and when that was last known to be open.</summary>
    private (Guid Receiver, long SeenAt)? _ahead;

    private bool WasEmpty => _emptyFor >= QueueTurn.EmptyFor;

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
                if (_ahead is not null) await CloseAsync(provider.Delivery.InitQueueTimeout);
                if (_ahead is not null || _answer == TurnAnswer.Leave) await LeaveAsync(provider.Delivery.InitQueueTimeout);
                return [];
            }

            _receiver ??= await OpenAsync();
            var read = await _receiver.GetQueueMessagesAsync(MostRead, cancellationToken);
            CountEmptyTime(isEmpty: read is not [_, ..]);
            if (read is not [_, ..]) return [];
            Take(read);
        }
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task Shutdown(TimeSpan timeout)
    {
        await ((Task)TryFinishAsync().WaitAsync(timeout, _time)).ConfigureAwait(Anyhow);
        var wasOpen = _trail.IsOpen;
        await CloseAsync(timeout);
        if (wasOpen && _answer == TurnAnswer.Wait) await ((Task)ExchangeAsync().WaitAsync(timeout, _time)).ConfigureAwait(Anyhow);
        await LeaveAsync(timeout);
    }

    /// <summary>Counted from before the question, so that it ends here before it does for the others.</summary>
    private bool MayRead() =>
        _ahead is null && _answer == TurnAnswer.Read && _askedAt is { } at && _time.GetElapsedTime(at) < QueueTurn.Lease / 2;

    private async Task AskAsync()
    {
        if (_askedAt is { } at && _time.GetElapsedTime(at) < QueueTurn.AskEvery) return;
        var asked = _time.GetTimestamp();
        var answer = _ahead is null ? await _turn.AskAsync(_reader, WasEmpty) : _answer;
        // Afterwards, so that a turn begins with the whole trail of the one before.
        var others = await ExchangeAsync();
        if (answer == TurnAnswer.Read && _answer != TurnAnswer.Read)
        {
            _hasReadInTurn = false;
            _emptyAt = null;
        }

        // Release 0.3.0 leaves no trail, and needs a provider whose new receivers resume after what was acknowledged.
        if (others is null && _answer == TurnAnswer.Wait && _taken.Count == 0) await CloseAsync(provider.Delivery.InitQueueTimeout);
        _others = others ?? [];
        _answer = answer;
        _askedAt = asked;
        // The receiver has passed events that were not taken, so it must be closed before any further read.
        if (_ahead is not var (ahead, seenAt) || _receiver is not null) return;
        // A new activation of the turn has no trails until their readers have called.
        var isOpen = Array.Find(_others, trail => trail.Receiver == ahead)?.IsOpen;
        if (isOpen == true) _ahead = (ahead, asked);
        else if (isOpen == false || _time.GetElapsedTime(seenAt) >= QueueTurn.Lease) _ahead = null;
    }

    /// <returns>Null if a silo of release 0.3.0 has the turn's grain, or has read the queue since this intake did.</returns>
    private async Task<ReceiverTrail[]?> ExchangeAsync()
    {
        try
        {
            return await _turn.ExchangeAsync(_reader, _trail);
        }
        catch (Exception error) when (error is TypeLoadException or Orleans.Serialization.SerializerException or InvalidRequestException)
        {
            // How a silo, here or in another site, refuses a method that it does not know.
            return null;
        }
    }

    private async Task<IQueueAdapterReceiver> OpenAsync()
    {
        var receiver = broker.CreateReceiver(queue);
        await receiver.Initialize(provider.Delivery.InitQueueTimeout);
        _trail = new(Guid.NewGuid(), [], IsOpen: true);
        return receiver;
    }

    /// <summary>Adds the times up, so that a queue which keeps getting events also counts as drained in the end.</summary>
    private void CountEmptyTime(bool isEmpty)
    {
        var wasEmpty = WasEmpty;
        if (_emptyAt is { } since && !wasEmpty) _emptyFor += _time.GetElapsedTime(since);
        _emptyAt = isEmpty ? _time.GetTimestamp() : null;
        // Publishers are waiting to hear of it.
        if (WasEmpty && !wasEmpty) _askedAt = null;
    }

    private void Take(IList<IBatchContainer> read)
    {
        foreach (var batch in read)
        {
            if (Array.Find(_others, trail => !_succeeded.Contains(trail.Receiver) && trail.Has(batch, _unsent.DigestOf)) is { } ahead)
            {
                _ahead = (ahead.Receiver, _time.GetTimestamp());
                _succeeded.IntersectWith(_others.Select(trail => trail.Receiver));
                _succeeded.Add(ahead.Receiver);
                _reports.OnStandingBy(provider.Name, queue);
                break;
            }

            // What cannot be read stays in the broker, if that keeps single events.
            if (_unsent.TryAdd(batch, open: whole => whole, range: null)) _taken.Add(batch);
        }

        if (_taken.Count == 0) return;
        _trail = _trail.After(MarkOf(_taken[0]), MarkOf(_taken[^1]), beginsTurn: !_hasReadInTurn);
        _hasReadInTurn = true;

        EventMark MarkOf(IBatchContainer batch) => new(batch.StreamId, batch.SequenceToken, _unsent.DigestOf(batch));
    }

    /// <summary>Also after the turn is lost: not every broker would give these events to the next reader.</summary>
    private async Task<bool> TryFinishAsync()
    {
        if (!await _unsent.TrySendAsync()) return false;
        if (_taken is not [_, ..] taken) return true;
        _taken = [];
        try
        {
            await _receiver!.MessagesDeliveredAsync(taken, CancellationToken.None);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A receipt that has expired is refused for good. The broker gives those events again.
            _reports.OnNotAcknowledged(provider.Name, queue, error);
        }

        return true;
    }

    private async Task CloseAsync(TimeSpan timeout)
    {
        if (_receiver is not { } receiver) return;
        _receiver = null;
        _trail = _trail with { IsOpen = false };
        await receiver.Shutdown(timeout);
    }

    private async Task LeaveAsync(TimeSpan timeout)
    {
        if (_answer == TurnAnswer.Wait) return;
        _answer = TurnAnswer.Wait;
        // Unheard, as from the city's last silo, the turn ends with its lease.
        await TellAsync().WaitAsync(timeout, _time).ConfigureAwait(Anyhow);

        async Task TellAsync()
        {
            await ExchangeAsync();
            await _turn.LeaveAsync(_reader);
        }
    }
}
