using ActiveActive.Arbitration;
using Orleans.Concurrency;

namespace ActiveActive.Silo.Streams;

/// <summary>One stream of a shared provider, across the sites (S17). Its key is a <see cref="StreamKey"/>.</summary>
[Alias("aa.ISharedStreamGrain")]
internal interface ISharedStreamGrain : IGrainWithStringKey
{
    /// <summary>Commits all of them or none, and then delivers them.</summary>
    [Alias("Publish")]
    Task PublishAsync([Immutable] Publication[] publications);

    [Alias("Subscribe")]
    Task SubscribeAsync(Subscriber subscriber);

    /// <param name="id">The subscription.</param>
    /// <param name="site">Decides between the twins of a site-local grain, if both have imported it.</param>
    [Alias("Unsubscribe")]
    Task UnsubscribeAsync(Guid id, string site);

    /// <summary>The explicit subscriptions of a consumer, or of all.</summary>
    [Alias("List"), ReadOnly]
    Task<Subscriber[]> ListAsync(GrainId consumer);

    /// <summary>Says that it is among the <see cref="BusyStreams"/>.</summary>
    [Alias("Wake")]
    Task WakeAsync();

    /// <summary>The subscribers that have yet to get some of its events.</summary>
    [Alias("ListBehind"), ReadOnly]
    Task<Subscriber[]> ListBehindAsync();
}

/// <inheritdoc cref="ISharedStreamGrain"/>
[GrainType("aa.stream"), GlobalSingleInstance, Reentrant]
internal sealed class SharedStreamGrain : Grain, ISharedStreamGrain, IDisposable
{
    public const string SubscribersName = "subscribers";

    /// <summary>What was delivered in about this time before a holder is lost is delivered again.</summary>
    private static readonly TimeSpan SaveWithin = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan TidyEvery = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, Delivery> _deliveries = [];
    private readonly SemaphoreSlim _writer = new(1);
    private readonly CancellationTokenSource _stopping = new();
    private readonly GrainCells _cells;
    private readonly ExportPause _export;
    private readonly StreamBacklog _backlog;
    private readonly DeliveryContext _stream;
    private (List<Publication> Waiting, Task Done)? _nextCommit;
    private Subscribers _explicit = new(IsImported: false, []);
    private ITimer? _timer;
    private object? _classes;
    private bool _isSaveDue;
    private long? _tidyAt;

    public SharedStreamGrain(
        IStateHost engine, SharedStreams streams, OrleansStreams orleans, StreamAudience audience, StreamReports reports,
        SiloSettings settings, TimeProvider time)
    {
        var (id, activation) = (StreamKey.Parse(this.GetPrimaryKeyString()), GrainContext.GetComponent<StrongActivation>()!);
        var provider = streams.Find(id.ProviderName) ?? throw new ConflictException(
            $"silo {settings.Silo.Name} does not share the stream provider '{id.ProviderName}'. "
            + "Give all silos the same providers and section Sharing.");
        _cells = new(engine, GrainContext.GrainId, activation.UseRecords());
        _export = engine.Export;
        _backlog = new(_cells, _deliveries.Values, settings.Streams.MaxBacklogBytes, time);
        _stream = new(
            id, provider, activation, _backlog.Log, orleans, engine.Locator, audience, reports, time, SaveSoon,
            () => WriteAsync(_backlog.SaveAsync), gone => UnsubscribeAsync(gone.Id, gone.Site), _stopping.Token);
    }

    public static ISharedStreamGrain Of(IGrainFactory grains, QualifiedStreamId id) =>
        grains.GetGrain<ISharedStreamGrain>(StreamKey.Of(id));

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        try
        {
            var stored = (await _cells.ReadAsync(SubscribersName)).Bytes;
            if (!stored.IsEmpty) _explicit = _cells.Decode(SubscribersName, stored, Subscribers.Decode);
            await _backlog.OpenAsync(_explicit.All.Select(one => one.From).DefaultIfEmpty().Max());
            // A stream that has events has looked before, and must not need the other site to deliver them.
            if (stored.IsEmpty && _backlog.Log.Head.Note.IsEmpty
                && await _stream.Audience.FindFormerAsync(_stream.Provider, _stream.Id) is { } former)
                await StoreAsync(new(IsImported: true, former));
        }
        catch (ActiveActiveException refusal)
        {
            ActivationLease.Abandon(GrainContext, refusal);
            throw;
        }

        // Not one of Orleans' timers, which ignore the site's clock.
        using (ExecutionContext.SuppressFlow())
            _timer = _stream.Time.CreateTimer(_ => GrainContext.Scheduler.QueueAction(() => _ = TidyAsync()), null, TidyEvery, TidyEvery);
        await _stream.Audience.KnowClassesAsync();
        foreach (var subscriber in _explicit.All) Add(subscriber, isImplicit: false);
        await FindImplicitAsync();
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        const ConfigureAwaitOptions Anyhow = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stream.Activation.Lease!.OwnershipLost);
        await Task.WhenAll(_deliveries.Values.Select(one => one.Running)).WaitAsync(over.Token).ConfigureAwait(Anyhow);
        // If this fails, the next activation delivers some events again.
        if (!_cells.AreGone) await WriteAsync(_backlog.SaveAsync).ConfigureAwait(Anyhow);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _timer?.Dispose();
        _stream.Reports.OnBacklog(_stream.Id, 0);
    }

    /// <inheritdoc/>
    public Task PublishAsync(Publication[] publications)
    {
        _export.RequireOpen();
        foreach (var publication in publications) _backlog.Require(publication);
        var (waiting, done) = _nextCommit ??= ([], WriteAsync(CommitAsync));
        waiting.AddRange(publications);
        return done;
    }

    /// <inheritdoc/>
    public Task SubscribeAsync(Subscriber subscriber) => WriteAsync(async () =>
    {
        if (_deliveries.ContainsKey(subscriber.Key)) return;
        _export.RequireOpen();
        subscriber = subscriber with { From = _backlog.Log.Head.End };
        await StoreAsync(_explicit with { All = [.. _explicit.All, subscriber] });
        Add(subscriber, isImplicit: false, StreamProgress.Undecided);
        _stream.Reports.OnSubscribed(_stream.Id, subscriber);
        try
        {
            await _backlog.SaveAsync();
        }
        catch (ActiveActiveException error)
        {
            throw new OutcomeUnknownException($"the subscription is stored, but may lack earlier events: {error.Message}");
        }
    });

    /// <inheritdoc/>
    public Task UnsubscribeAsync(Guid id, string site) => WriteAsync(async () =>
    {
        if (_explicit.All.Where(one => one.Id == id).MaxBy(one => one.Site == site) is not { } leaving) return;
        _export.RequireOpen();
        await StoreAsync(_explicit with { All = [.. _explicit.All.Where(one => one != leaving)] });
        Remove(leaving.Key);
        _stream.Reports.OnUnsubscribed(_stream.Id, id);
    });

    /// <inheritdoc/>
    public Task<Subscriber[]> ListAsync(GrainId consumer) =>
        Task.FromResult<Subscriber[]>([.. _explicit.All.Where(one => consumer.IsDefault || one.Consumer == consumer)]);

    /// <inheritdoc/>
    public Task WakeAsync()
    {
        _backlog.IsBusy = true;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<Subscriber[]> ListBehindAsync() => Task.FromResult<Subscriber[]>(
    [
        .. _deliveries.Values.Where(one => Math.Max(one.Position, one.Subscriber.From) < _backlog.Log.Head.End)
            .Select(one => one.Subscriber),
    ]);

    private async Task CommitAsync()
    {
        await Task.Yield(); // lets the calls that have arrived join
        (var waiting, _nextCommit) = (_nextCommit!.Value.Waiting, null);
        if (_classes != _stream.Audience.Classes) await FindImplicitAsync();
        var accepted = await _backlog.AppendAsync(waiting);
        _stream.Reports.OnAccepted(_stream.Id, accepted);

        // That has saved how far the subscribers had come, so the next delivery may put off the write that would.
        if (accepted > 0 && _tidyAt is { } at && _stream.Time.GetElapsedTime(at) < TidyEvery) _isSaveDue = false;
        foreach (var delivery in _deliveries.Values.ToArray()) delivery.Wake();
    }

    private async Task WriteAsync(Func<Task> write)
    {
        await _writer.WaitAsync();
        try
        {
            await write();
        }
        catch (Exception error) when (error is not ActiveActiveException { Outcome: CallOutcome.NotApplied })
        {
            DeactivateOnIdle(); // memory may differ from what is stored
            throw;
        }
        finally
        {
            _writer.Release();
            if (!_stopping.IsCancellationRequested) _stream.Reports.OnBacklog(_stream.Id, _backlog.Fill);
        }
    }

    private async Task StoreAsync(Subscribers next)
    {
        // Orleans' store may have exported subscriptions, which must not come back.
        if (_export.HasBegun) next = next with { IsImported = true };
        await _cells.WriteAsync(SubscribersName, next is { IsImported: false, All: [] } ? [] : next.Encode(), StateRecord.AnyETag);
        _explicit = next;
    }

    private void Add(Subscriber subscriber, bool isImplicit, long? position = null) =>
        (_deliveries[subscriber.Key] = new(_stream, subscriber, position ?? _backlog.Progress.Of(subscriber), isImplicit)).Wake();

    private void Remove(string key)
    {
        if (_deliveries.Remove(key, out var delivery)) delivery.IsOver = true;
    }

    /// <summary>They change with the grain classes of the silos.</summary>
    private async Task FindImplicitAsync()
    {
        _classes = _stream.Audience.Classes;
        var found = await _stream.Audience.FindImplicitAsync(_stream.Provider, _stream.Id);
        foreach (var (key, _) in _deliveries.Where(one => one.Value.IsImplicit).ExceptBy(found.Select(one => one.Key), one => one.Key))
            Remove(key);
        foreach (var subscriber in found.Where(one => !_deliveries.ContainsKey(one.Key))) Add(subscriber, isImplicit: true);
    }

    private void SaveSoon()
    {
        if (!_isSaveDue && !_stopping.IsCancellationRequested) _isSaveDue = _timer!.Change(SaveWithin, TidyEvery);
    }

    private async Task TidyAsync()
    {
        _isSaveDue = false;
        if (_stopping.IsCancellationRequested) return;
        try
        {
            var before = _backlog.Log.Head.Start;
            await FindImplicitAsync();
            if (_backlog.IsBusy) DelayDeactivation(2 * TidyEvery);
            await WriteAsync(() => _backlog.TidyAsync(_stream.Provider.Retention));
            if (_backlog.Log.Head.Start > before) SaveSoon();
            else _tidyAt = _stream.Time.GetTimestamp();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (!_cells.AreGone && !CallEffects.InvitesRetry(error)) _stream.Reports.OnStuck(_stream.Id, "trimming", error);
        }
    }
}
