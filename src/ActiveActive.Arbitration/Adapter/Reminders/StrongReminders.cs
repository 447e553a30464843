using System.Collections.Concurrent;
using System.Threading.Channels;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Manages the reminders of the groups this silo holds, and calls grains whose reminders are due. A group's reminders are loaded as soon as
/// it is served, so a lost owner's work resumes at once.
/// </summary>
/// <remarks>A singleton. Registration may come from any thread; the rest is one loop, which looks only at due reminders.</remarks>
internal sealed partial class StrongReminders : IStrongReminders, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int MaxNameLength = 64;

    /// <summary>Bounds the memory of ticks that are slow.</summary>
    private const int CallsAtOnce = 100_000;

    /// <summary>Further ticks wait here while so many calls have yet to begin. In a grain's queue they could time out unheard.</summary>
    private const int MostNotBegun = 2_048;

    /// <summary>How many due reminders of one group fire before another group gets a turn.</summary>
    private const int Turn = 8;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(366);

    private readonly ActiveGroups _active;
    private readonly StrongDiagnostics _diagnostics;
    private readonly IStrongStateCodec _codec;
    private readonly ReminderCalls _calls;
    private readonly ReminderImport? _import;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<GroupId, Lazy<Task<GroupReminders>>> _groups = new();
    private readonly ConcurrentQueue<GroupId> _served = [];
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;
    private long _lookedAt;
    private int _underWay;
    private bool _isHeldBack;

    public StrongReminders(
        IStateHost engine, ActiveGroups active, StrongDiagnostics diagnostics, IStrongStateCodec codec, ReminderCalls calls,
        IServiceProvider services, ILogger<StrongReminders> logger, ReminderImport? import = null)
    {
        (Engine, _import, _services) = (engine, import, services);
        (_active, _diagnostics, _codec, _calls, _logger) = (active, diagnostics, codec, calls, logger);
        diagnostics.Changed += OnChange;
        Engine.Metrics.Meter.CreateObservableGauge(
            "activeactive.strong.reminders.kept", () => Open.Sum(g => g.Count), "{reminder}", "Reminders of the groups this silo holds.");
        Engine.Metrics.Meter.CreateObservableGauge(
            "activeactive.strong.reminders.late", () => Open.Select(g => Math.Max(0, Now - g.NextAt) / 1e3).DefaultIfEmpty().Max(), "s",
            "How long the most overdue reminder has been due.");
    }

    private IStateHost Engine { get; }

    private bool HasRoom => Volatile.Read(ref _underWay) is var ticks && (ticks < MostNotBegun
        || (ticks < CallsAtOnce && Engine.Pacer.Waiting + Engine.Windows.WaitingReads < MostNotBegun));

    private long Now => Engine.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    private IEnumerable<GroupReminders> Open =>
        _groups.Values.Where(g => g is { IsValueCreated: true, Value.IsCompletedSuccessfully: true }).Select(g => g.Value.Result);

    /// <inheritdoc/>
    public Task RegisterAsync(IStrongRemindable grain, string name, TimeSpan dueIn, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(grain);
        CheckName(name);
        ArgumentOutOfRangeException.ThrowIfNegative(dueIn.Ticks, nameof(dueIn));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(dueIn, Longest);
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(period, Longest);
        var id = grain.GetGrainId();
        return HolderOf(id)?.PutAsync(id, name, dueIn, period, cron: null, zone: null) ?? SetAsync(id, name, dueIn, period);
    }

    /// <inheritdoc/>
    public async Task ScheduleAsync(IStrongRemindable grain, string name, string cron, string timeZone)
    {
        ArgumentNullException.ThrowIfNull(grain);
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(timeZone);
        CheckName(name);
        var id = grain.GetGrainId();
        await (HolderOf(id)?.PutAsync(id, name, default, default, cron, timeZone) ?? ScheduleAsync(id, name, cron, timeZone));
    }

    /// <summary>The same for a grain whose group this silo holds.</summary>
    public Task ScheduleAsync(GrainId grain, string name, string cron, string timeZone)
    {
        var reminder = new StrongReminder(
            CronSchedule.First(cron, timeZone, Now), (long)Longest.TotalMilliseconds, Cron: cron, Zone: timeZone);
        return ChangeAsync(grain, reminders => reminders.SetAsync(ReminderTable.Key(grain, name), reminder));
    }

    /// <inheritdoc/>
    public async Task UnregisterAsync(IStrongRemindable grain, string name)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var id = grain.GetGrainId();
        await (HolderOf(id)?.RemoveAsync(id, name) ?? RemoveAsync(id, name));
    }

    /// <summary>Sets a reminder of a grain whose group this silo holds.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">Its name.</param>
    /// <param name="dueIn">Delay of the first tick.</param>
    /// <param name="period">Interval between later ticks.</param>
    /// <param name="home">See <see cref="StrongReminder.Home"/>.</param>
    /// <param name="version">See <see cref="StrongReminder.Version"/>.</param>
    public async Task SetAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string? home = null, int? version = null)
    {
        var wait = (long)dueIn.TotalMilliseconds;
        var reminder = new StrongReminder(Now + wait, ReminderBeat.PeriodOf(period), wait) { Home = home, Version = version };
        await ChangeAsync(grain, reminders => reminders.SetAsync(ReminderTable.Key(grain, name), reminder));
        if (dueIn < LookEvery) Wake();
    }

    /// <summary>Removes a reminder, imported yet or not, of a grain whose group this silo holds.</summary>
    public Task RemoveAsync(GrainId grain, string name, int? version = null) => ChangeAsync(grain, async reminders =>
    {
        var key = ReminderTable.Key(grain, name);
        if (_import is not null) await reminders.BarImportAsync(key, index => _import.IsPending(index, grain));
        await reminders.RemoveAsync(key, version);
    });

    /// <summary>Names of the reminders of a grain whose group this silo holds.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">The one name to look for; null for all.</param>
    /// <param name="withVersions">Whether each is a <see cref="StrongGrainReminder.Listed"/> name.</param>
    public async Task<IReadOnlyList<string>> FindAsync(GrainId grain, string? name, bool withVersions)
    {
        var reminders = await OpenAsync(Engine.GroupOf(grain));
        var key = ReminderTable.Key(grain, name ?? string.Empty);
        if (_import is not null && !IsKnown() && await _import.CompleteAsync(reminders, grain) is { } problem && !IsKnown())
            throw new SiteUnavailableException($"the reminders of {grain} are not all imported yet: {problem}");
        var names = name is null ? reminders.NamesOf(key) : reminders.Find(key) is null ? [] : [name];
        return withVersions ? [.. names.Select(WithVersion)] : names;

        string WithVersion(string found) => StrongGrainReminder.Listed(found, reminders.Find(ReminderTable.Key(grain, found))?.Version);

        bool IsKnown() => name is not null && (reminders.Find(key) is not null || reminders.Index.Removed?.Contains(key) == true);
    }

    /// <summary>The reminders of a group that this silo holds, read once for all who ask.</summary>
    public async Task<GroupReminders> OpenAsync(GroupId group)
    {
        while (true)
        {
            var opening = _groups.GetOrAdd(group, _ => new(() => Task.Run(() => ReadAsync(group))));
            try
            {
                var reminders = await opening.Value;
                if (!reminders.Held.IsClosed) return reminders;
                if (_groups.TryRemove(KeyValuePair.Create(group, opening))) reminders.Close();
            }
            catch
            {
                _groups.TryRemove(KeyValuePair.Create(group, opening));
                throw;
            }
        }
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle observer) =>
        // Stops before the last silo gives up its groups, so ticks in flight can be recorded.
        observer.Subscribe(nameof(StrongReminders), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);

    /// <inheritdoc/>
    public void Dispose()
    {
        _diagnostics.Changed -= OnChange;
        _stopping.Dispose();
    }

    private static void CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(name.Length, MaxNameLength, nameof(name));
        if (name.Any(char.IsControl)) throw new ArgumentException("a reminder's name has no control characters.", nameof(name));
    }

    /// <summary>The way to the holder for a grain that Orleans places; null for one that is at its holder, and stays there.</summary>
    private IGroupRemindersGrain? HolderOf(GrainId grain) =>
        _services.GetRequiredService<GrainPropertiesResolver>().GetGrainProperties(grain.Type).IsPlaced()
            ? _services.GetRequiredService<OrleansReminders>().GroupOf(grain)
            : null;

    private Task ChangeAsync(GrainId grain, Func<GroupReminders, Task> change)
    {
        return CallEffects.OfWrite(WriteAsync());

        async Task WriteAsync()
        {
            Engine.Export.RequireOpen();
            await change(await OpenAsync(Engine.GroupOf(grain)));
        }
    }

    private async Task<GroupReminders> ReadAsync(GroupId group)
    {
        var reminders = await GroupReminders.OpenAsync(Engine, _codec, group).ConfigureAwait(false);
        reminders.Adopt(Now, LeaveOut);
        _ = _import?.RunAsync(reminders);
        return reminders;
    }

    private void OnChange(StrongEvent change)
    {
        if (change is not StrongEvent.Serving serving) return;
        _served.Enqueue(serving.Group);
        Wake();
    }

    private void Wake() => _wake.Writer.TryWrite(true);

    private Task StartAsync(CancellationToken cancellationToken)
    {
        // Runs outside the turn that starts the silo.
        _loop = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        await new Polling(Engine.Clock, LookEvery, ShortPause)
            .UntilAsync(() => Volatile.Read(ref _underWay) == 0 || cancellationToken.IsCancellationRequested, CancellationToken.None)
            .ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                while (_served.TryDequeue(out var group)) _ = TakeUpAsync(group);
                Look();
            }
            catch (Exception error)
            {
                LogFailed(_logger, error);
            }

            await PauseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Waits until the next reminder is due, or something else happens.</summary>
    private async Task PauseAsync()
    {
        // Reminders that were due at the last look wait for a call to end, which wakes the loop.
        var (now, next) = (Now, Open.Select(g => g.NextAt).DefaultIfEmpty(long.MaxValue).Min());
        var pause = _isHeldBack ? ShortPause
            : next > _lookedAt && next - now < LookEvery.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(Math.Max(0, next - now)) : LookEvery;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        await Task.WhenAny(_wake.Reader.WaitToReadAsync(over.Token).AsTask(), Task.Delay(pause, Engine.Clock, over.Token))
            .ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        _wake.Reader.TryRead(out _);
    }

    /// <summary>Loads the reminders of a newly served group.</summary>
    private async Task TakeUpAsync(GroupId group)
    {
        try
        {
            await OpenAsync(group).ConfigureAwait(false);
            Wake();
        }
        catch (Exception error)
        {
            // Retry while the group is held here; otherwise there is nothing to read.
            if (Engine.FindHeld(group) is null || _stopping.IsCancellationRequested) return;
            LogNotRead(_logger, group, error.Message);
            await Task.Delay(LookEvery, Engine.Clock, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _served.Enqueue(group);
        }
    }

    private void Look()
    {
        var now = Now;
        var isSetBack = now < _lookedAt - (long)LookEvery.TotalMilliseconds;
        (_lookedAt, _isHeldBack) = (now, false);
        foreach (var (group, opening) in _groups)
            if (opening is { IsValueCreated: true, Value: { IsCompletedSuccessfully: true, Result: { Held.IsClosed: true } over } }
                && _groups.TryRemove(KeyValuePair.Create(group, opening))) over.Close();
        if (isSetBack)
            foreach (var reminders in Open) reminders.Adopt(now, LeaveOut);
        if (Engine.Export.IsOn) return;
        bool isMore;
        do
        {
            isMore = false;
            foreach (var reminders in Open.Where(r => r.NextAt <= now && Engine.Serves(r.Held)).OrderBy(r => r.NextAt).ToArray())
            {
                var held = reminders.Held;
                var group = _active.Residents[held.Group];
                var began = group.WorkBegan;
                for (var taken = 0; taken < Turn && !(_isHeldBack = !HasRoom) && group.TryBeginTick(held) is { } running; taken++)
                {
                    if (reminders.Take(now, 1) is not [var tick])
                    {
                        group.EndTick(running);
                        break;
                    }

                    isMore = true;
                    Interlocked.Increment(ref _underWay);
                    running.Key = tick.Key;
                    _ = TickAsync(reminders, tick, group, running, began);
                }
            }
        }
        while (isMore);
    }

    private async Task TickAsync(GroupReminders reminders, ReminderTick tick, GroupActivations group, RunningTick running, long began)
    {
        var hasArrived = false;
        try
        {
            Engine.Metrics.Reminded();
            WorkAge.Note(began);
            hasArrived = await _calls.CallAsync(tick, _stopping.Token).ConfigureAwait(false);
            if (hasArrived) await reminders.ArrivedAsync(tick).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // The group is lost, and its next holder repeats the tick.
            if (!reminders.Held.IsClosed) LogFailed(_logger, error);
        }
        finally
        {
            if (!hasArrived) reminders.PutOff(tick.Key, Now);
            group.EndTick(running);
            Interlocked.Decrement(ref _underWay);
            Wake();
        }
    }

    private void LeaveOut(string key, string reason)
    {
        var (grain, name) = ReminderTable.Read(key);
        LogLeftOut(_logger, name, grain, reason);
    }

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "the reminders of group {Group} cannot be read yet: {Reason}")]
    private static partial void LogNotRead(ILogger logger, GroupId group, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Error, Message = "the reminder loop failed and will be retried")]
    private static partial void LogFailed(ILogger logger, Exception error);

    [LoggerMessage(EventId = 4, Level = LogLevel.Error, Message = "reminder '{Name}' of {Grain} cannot fire on this silo: {Reason}")]
    private static partial void LogLeftOut(ILogger logger, string name, GrainId grain, string reason);
}
