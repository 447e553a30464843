using ActiveActive.Arbitration;
using Orleans.Core.Internal;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Brings a stream's events to one subscriber, in order and one call at a time, so that it holds up no other. Used in the stream's turns.
/// </summary>
internal sealed class Delivery(DeliveryContext stream, Subscriber subscriber, long position, bool isImplicit)
{
    private static readonly Backoff UnreachableBackoff = Backoff.FromMilliseconds(20, 2_560);

    private readonly (IAddressable First, IAddressable? Second) _consumers = stream.Audience.ConsumersOf(subscriber);
    private readonly RoamingConsumer? _roaming =
        subscriber.Site.Length == 0 && subscriber.Consumer.IsClient() ? new(stream.Audience, subscriber.Consumer, stream.Time) : null;

    private object? _token;
    private Exception? _untold;
    private long? _lastGood;
    private long? _throwingSince;
    private long? _waitingSince;
    private long _reportedAt;
    private int _failures;
    private bool _hasRewound;
    private bool _hasRenewedTwin;

    /// <summary>Whether it has had no event since its site was down. Until then, a new activation would not hear of an error.</summary>
    private bool _wasDown;

    /// <summary>An entry of which the subscriber has had the first events, and how many.</summary>
    private (long Position, int Events) _begun;

    public Subscriber Subscriber => subscriber;

    public bool IsImplicit => isImplicit;

    /// <summary>That of the next entry that it gets, or <see cref="StreamProgress.Undecided"/>.</summary>
    public long Position { get; private set; } = position;

    public bool IsOver { get; set; }

    /// <summary>Whether it has failed, or its site has had no silo, for longer than Orleans would try one event.</summary>
    public bool IsFailing => _lastGood is { } since && stream.Time.GetElapsedTime(since) >= Patience;

    /// <summary>Ends when there is nothing to deliver.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    private TimeSpan Patience => stream.Provider.Delivery.MaxEventDeliveryTime is { Ticks: > 0 } limit ? limit : TimeSpan.MaxValue;

    private bool IsNew => Position == StreamProgress.Undecided;

    private bool HasWork => !IsOver && !stream.Stopping.IsCancellationRequested && (_untold is not null || Position < stream.Log.Head.End);

    public void Wake()
    {
        if (Running.IsCompleted && HasWork) Running = RunAsync();
    }

    private async Task RunAsync()
    {
        // It is no part of the call that has woken it.
        HiddenContext.Clear();
        (CallEffects.Current, System.Diagnostics.Activity.Current) = (null, null);
        while (HasWork && !stream.Activation.Lease!.Held.IsClosed)
        {
            var mayCall = stream.Activation is { Lease.IsValid: true, Group.IsLeaving: false };
            if ((mayCall ? await AttemptAsync() : UnreachableBackoff.First) is { } pause)
                await Task.Delay(pause, stream.Time, stream.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <returns>How long to pause, if it has failed.</returns>
    private async Task<TimeSpan?> AttemptAsync()
    {
        // A handover waits for it, so that the next holder knows whether the event has arrived.
        var running = stream.Activation.BeginCall("a delivery");
        try
        {
            var pause = await StepAsync();
            _waitingSince = null;
            return pause;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return Wait(error);
        }
        finally
        {
            stream.Activation.EndCall(running);
            stream.OnProgress();
        }
    }

    private async Task<TimeSpan?> StepAsync()
    {
        // The next holder would go on where it was before.
        if (_hasRewound) await stream.SaveAsync();
        _hasRewound = false;
        if (!IsNew && Position < stream.Log.Head.Start) Skip(stream.Log.Head.Start, "the backlog was full (Streams:MaxBacklogBytes).");
        var untold = _wasDown && Position < stream.Log.Head.End ? null : _untold;
        var (batches, end) = IsNew || untold is not null ? ([], Position) : await ReadAsync();
        try
        {
            if (IsNew) await GreetAsync();
            else if (untold is not null) await TellAsync(untold);
            else if (batches.Count == 0) Position = end;
            else await OfferAsync(batches, end);
            return null;
        }
        catch (ClientNotAvailableException) when (subscriber.Consumer.IsClient())
        {
            await stream.OnGone(subscriber);
            return null;
        }
        catch (Exception error) when (batches.Count > 0 && !IsExcused(error))
        {
            // A silo of release 4 cannot read a part of a batch.
            if (error is InvalidRequestException or Orleans.Serialization.SerializerException) _begun = default;
            var left = Patience - stream.Time.GetElapsedTime(_throwingSince ??= stream.Time.GetTimestamp());
            _lastGood ??= _throwingSince;
            if (left > TimeSpan.Zero) return TimeSpan.FromTicks(Math.Min(left.Ticks, stream.Provider.PauseAfter(++_failures).Ticks));
            Skip(end, error.Message);
            return null;
        }
    }

    /// <summary>While a group is out of reach, a timeout or the handler's own exception may come from a call to it.</summary>
    private bool IsExcused(Exception error) =>
        CallEffects.InvitesRetry(error) || StrongRefusals.IsNotItsOwn(error) || !stream.Locator.ReachesAll;

    /// <summary>A subscriber that cannot be reached has not failed on its event, so it is never given up for that.</summary>
    private TimeSpan Wait(Exception error)
    {
        _waitingSince ??= stream.Time.GetTimestamp();
        var isDown = stream.Audience.IsDown(subscriber);
        _wasDown |= isDown;
        _lastGood = IsExcused(error) && !isDown ? null : _lastGood ?? stream.Time.GetTimestamp();
        if (stream.Time.GetElapsedTime(Math.Max(_waitingSince.Value, _reportedAt)) >= StreamReports.Patience)
        {
            _reportedAt = stream.Time.GetTimestamp();
            stream.Reports.OnStuck(stream.Id, $"subscriber {subscriber.Consumer}", error);
        }

        _throwingSince = null;
        return UnreachableBackoff.After(++_failures);
    }

    private async ValueTask<(List<IBatchContainer> Batches, long End)> ReadAsync()
    {
        var (batches, end, most) = (new List<IBatchContainer>(), Position, Math.Max(1, stream.Provider.Delivery.BatchContainerBatchSize));
        var page = await stream.Log.FindAsync(end);
        if (page is { IsGap: true }) return (batches, page.End);
        for (; end < page?.End && batches.Count < most; end++)
        {
            var batch = stream.Provider.Decode(stream.Id, end, StreamEntry.Decode(page[end]));
            if (!stream.Provider.Passes(batch, subscriber)) continue;
            if (end != _begun.Position || _begun.Events == 0) batches.Add(batch);
            else if (new RestOfBatch(batch, _begun.Events) is var rest && rest.GetEvents<object>().Any()) batches.Add(rest);
        }

        return (batches, end);
    }

    private async Task OfferAsync(List<IBatchContainer> batches, long end)
    {
        var batch = batches is [var only] ? only : new BatchContainerBatch(batches);
        batch.ImportRequestContext();
        if (await CallAsync(consumer => stream.Orleans.DeliverAsync(consumer, subscriber.Id, stream.Id, batch, _token)) is { } other)
        {
            Follow(other);
            return;
        }

        (Position, _token, _lastGood, _throwingSince, _failures) = (end, OrleansStreams.TokenAfter(batch), null, null, 0);
        _wasDown = false;
        stream.Reports.OnDelivered(stream.Id, subscriber.Id, _consumers.First, batch);
    }

    private async Task GreetAsync()
    {
        var wish = await CallAsync(consumer => stream.Orleans.AskAsync(consumer, subscriber.Id));
        (Position, _lastGood) = (subscriber.From, null);
        if (wish is not null) Follow(wish);
        else if (stream.Provider.Delivery.InitialSubscriptionStartPosition != StreamSubscriptionStartPosition.Latest)
            Position = stream.Log.Head.Start;
        _hasRewound = Position < subscriber.From;
        if (wish is { Kind: HandshakeKind.Start } && wish.Position != Position)
            _untold = new QueueCacheMissException($"stream {stream.Id} does not have the event {wish.Position}; it goes on at {Position}.");
    }

    private async Task TellAsync(Exception error)
    {
        try
        {
            await CallAsync(async consumer =>
            {
                await OrleansStreams.FailAsync(consumer, subscriber.Id, error);
                return null;
            });
        }
        catch (Exception thrown) when (!CallEffects.InvitesRetry(thrown))
        {
            // As in Orleans, an observer hears of an error once, whatever it makes of it.
        }

        _untold = null;
    }

    private async Task<Handshake?> CallAsync(Func<IAddressable, Task<Handshake?>> call)
    {
        CallSource.ActAs(stream.Orleans.Agent);
        if (_roaming is not null) return await _roaming.CallAsync(call);
        try
        {
            return await call(_consumers.First);
        }
        catch (SiteUnavailableException) when (_consumers.Second is { } twin)
        {
            // An activation from before the subscription has no handle, and Orleans would drop its events. The next one resumes it.
            if (!_hasRenewedTwin) await twin.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
            _hasRenewedTwin = true;
            return await call(twin);
        }
    }

    private void Follow(Handshake wish)
    {
        var next = wish.Move(Position, stream.Log.Head.Start, stream.Log.Head.End, isImplicit);
        if (wish.Kind == HandshakeKind.Start && isImplicit && next == wish.Position) _begun = (next, wish.Event + 1);
        if (next > Position) (_lastGood, _throwingSince, _failures) = (null, null, 0);
        (Position, _token, _hasRewound) = (next, wish.Token, next < Position);
    }

    private void Skip(long to, string reason)
    {
        stream.Reports.OnSkipped(stream.Id, to - Position, $"{subscriber.Consumer} did not take them: {reason}");
        _untold = new StreamEventDeliveryFailureException($"events of stream {stream.Id} before {to} were skipped: {reason}");
        (Position, _throwingSince, _failures) = (to, null, 0);
    }
}

/// <summary>What the deliveries of one stream's activation share.</summary>
internal sealed record DeliveryContext(
    QualifiedStreamId Id, SharedProvider Provider, StrongActivation Activation, PagedLog Log, OrleansStreams Orleans,
    GroupLocator Locator, StreamAudience Audience, StreamReports Reports, TimeProvider Time, Action OnProgress, Func<Task> SaveAsync,
    Func<Subscriber, Task> OnGone, CancellationToken Stopping);
