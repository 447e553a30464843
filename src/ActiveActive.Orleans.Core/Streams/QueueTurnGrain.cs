using ActiveActive.Arbitration;
using Orleans.Concurrency;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>The <see cref="QueueTurn"/> of one queue, across the sites.</summary>
[Alias("aa.IQueueTurnGrain")]
internal interface IQueueTurnGrain : IGrainWithStringKey
{
    /// <param name="reader">Unique to one intake.</param>
    /// <param name="wasEmpty">Whether it has found the queue empty for <see cref="QueueTurn.EmptyFor"/>.</param>
    [Alias("Ask")]
    Task<TurnAnswer> AskAsync(string reader, bool wasEmpty);

    /// <inheritdoc cref="QueueTurn.Exchange"/>
    [Alias("Exchange")]
    Task<ReceiverTrail[]?> ExchangeAsync(string reader, ReceiverTrail trail);

    [Alias("Leave")]
    Task LeaveAsync(string reader);

    /// <summary>Whether the streams have all events that the queue had when it was first shared.</summary>
    [Alias("IsDrained"), ReadOnly]
    Task<bool> IsDrainedAsync();
}

/// <inheritdoc cref="IQueueTurnGrain"/>
[GrainType("aa.queue-turn"), GlobalSingleInstance]
internal sealed class QueueTurnGrain : Grain, IQueueTurnGrain
{
    private const string Name = "turn";

    private readonly GrainCells _cells;
    private readonly TimeProvider _time;
    private readonly long _origin;
    private QueueTurn _turn = null!;
    private StoredTurn _stored;

    public QueueTurnGrain(IStateHost engine, TimeProvider time)
    {
        _cells = new(engine, GrainContext.GrainId, GrainContext.GetComponent<StrongActivation>()!.UseRecords());
        _time = time;
        _origin = time.GetTimestamp();
    }

    private TimeSpan Now => _time.GetElapsedTime(_origin);

    public static IQueueTurnGrain Of(IGrainFactory grains, string provider, QueueId queue) =>
        grains.GetGrain<IQueueTurnGrain>($"{Uri.EscapeDataString(provider)}/{queue}");

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var record = await _cells.ReadAsync(Name);
        _stored = StoredTurn.Decode(record.Bytes);
        _turn = new(_stored.Holder, Now);
    }

    /// <inheritdoc/>
    public async Task<TurnAnswer> AskAsync(string reader, bool wasEmpty)
    {
        var answer = _turn.Ask(reader, Now);
        await StoreAsync(_stored.IsDrained || wasEmpty);
        return answer;
    }

    /// <inheritdoc/>
    public Task<ReceiverTrail[]?> ExchangeAsync(string reader, ReceiverTrail trail) => Task.FromResult(_turn.Exchange(reader, trail, Now));

    /// <inheritdoc/>
    public Task LeaveAsync(string reader)
    {
        _turn.Leave(reader, Now);
        return StoreAsync(_stored.IsDrained);
    }

    /// <inheritdoc/>
    public Task<bool> IsDrainedAsync() => Task.FromResult(_stored.IsDrained);

    /// <summary>Before a reader hears that it is its turn: the next activation must not give that to another.</summary>
    private async Task StoreAsync(bool isDrained)
    {
        var turn = new StoredTurn(isDrained, _turn.Holder);
        if (turn == _stored) return;
        try
        {
            await _cells.WriteAsync(Name, turn.Encode(), StateRecord.AnyETag);
            _stored = turn;
        }
        catch
        {
            DeactivateOnIdle(); // memory may differ from what is stored
            throw;
        }
    }
}
