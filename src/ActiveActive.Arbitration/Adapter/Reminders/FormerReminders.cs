using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// The shared reminders that this site's table had when they left it: stops Orleans' service from firing them, and reads them for
/// <see cref="ReminderImport"/>. Never writes to the table. Thread-safe.
/// </summary>
internal sealed partial class FormerReminders(
    IReminderTable table, StandInReminderTable standIn, SharedReminders shared, IOwnership engine, IServiceProvider services,
    ILogger<FormerReminders> logger) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The table is read in so many ranges of hashes, to keep each answer small.</summary>
    private const uint Ranges = 16;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>All groups ask at about the same time, and share one reading of the table.</summary>
    private static readonly TimeSpan KeepRows = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly DateTimeOffset _madeAt = engine.Clock.GetUtcNow();
    private readonly Lock _gate = new();
    private Task<ILookup<GroupId, Row>>? _rows;
    private long _askedAt;

    /// <summary>Whether the table is Orleans' own in memory, which ends with its site.</summary>
    public bool IsVolatile => table.GetType().Assembly == typeof(IReminderTable).Assembly;

    private TimeProvider Clock => engine.Clock;

    /// <summary>One page of a group's rows.</summary>
    /// <exception cref="ActiveActiveException">They cannot be read now.</exception>
    public async Task<ReminderTable> ReadAsync(FormerRemindersRequest request, CancellationToken cancellationToken)
    {
        await _started.Task.WaitAsync(cancellationToken);
        if (!await shared.HaveLeftAsync() || request.Types.Any(type => !shared.Types.GetValueOrDefault(type, true)))
            throw new SiteUnavailableException("a silo still uses them: give every silo the same section Sharing, and Strong:Format=2.");
        Task<ILookup<GroupId, Row>> reading;
        lock (_gate)
        {
            _askedAt = Clock.GetTimestamp();
            reading = _rows = _rows is null or { IsFaulted: true } ? Task.Run(ReadTableAsync, CancellationToken.None) : _rows;
        }

        return new ReminderTable().With((await reading.WaitAsync(cancellationToken))[new(request.Group)]
            .Where(row => string.CompareOrdinal(row.Key, request.After) > 0 && request.Types.Contains(row.Type))
            .Take(FormerRemindersRequest.PageRows).Select(row => KeyValuePair.Create(row.Key, row.Reminder)));
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(FormerReminders), ServiceLifecycleStage.Active, StartAsync, _ => _stopping.CancelAsync());

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    private Task StartAsync(CancellationToken cancellationToken)
    {
        _started.SetResult();
        _ = Task.Run(WatchAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    private Task WatchAsync()
    {
        var began = Clock.GetTimestamp();
        var mayWarn = shared.Types.Values.Contains(true);
        return new Periodic(LookEvery, Clock) { RunsAtOnce = true }.RunAsync(async _ =>
        {
            if (standIn.IsServiceOutdated) await RefreshServiceAsync();
            if (mayWarn && shared.HaveLeft == false && Clock.GetElapsedTime(began) > WarnAfter)
            {
                mayWarn = false;
                LogNotShared(logger);
            }

            lock (_gate)
                if (Clock.GetElapsedTime(_askedAt) > KeepRows) _rows = null;
        }, _stopping.Token);
    }

    /// <summary>By itself the service reads its table every five minutes. Told of a new range, even the same one, it does now.</summary>
    private async Task RefreshServiceAsync()
    {
        try
        {
            var service = services.GetServices<Orleans.Services.IGrainService>().OfType<GrainService>().First(s => s is IReminderService);
            var (haveLeft, reads) = (shared.HaveLeft == true, standIn.RangesRead);
            var refresh = new Task<Task>(
                () => SiloInternals.RangeOfService(service) is { } range
                    ? service.OnRangeChange(range, range, increased: false) : Task.CompletedTask);
            ((IGrainContext)service).Scheduler.QueueTask(refresh);
            await refresh.Unwrap();
            if (standIn.RangesRead > reads) standIn.OnReread(haveLeft); // a service that is still starting reads nothing
        }
        catch (Exception error)
        {
            if (!_stopping.IsCancellationRequested) LogNotRefreshed(logger, error.Message);
        }
    }

    private async Task<ILookup<GroupId, Row>> ReadTableAsync()
    {
        // Until then Orleans' service fired them. Like that service, a silo does not make up for ticks from before its start.
        var since = (engine.Format.LastSeenOne ?? _madeAt).ToUnixTimeMilliseconds();
        const uint Width = (uint.MaxValue / Ranges) + 1;
        List<Row> rows = [];
        try
        {
            for (var range = 0u; range < Ranges; range++)
                if (await table.ReadRows(range * Width, (range + 1) % Ranges * Width, _stopping.Token) is { } found)
                    rows.AddRange(found.Reminders.Select(entry => RowOf(entry, since)).OfType<Row>());
            _stopping.Token.ThrowIfCancellationRequested(); // a table that has been stopped may answer with no rows
        }
        catch (Exception error)
        {
            throw new SiteUnavailableException($"{table.GetType().Name} failed: {error.Message}");
        }

        return rows.DistinctBy(row => row.Key).OrderBy(row => row.Key, StringComparer.Ordinal).ToLookup(row => row.Group);
    }

    private Row? RowOf(ReminderEntry entry, long since)
    {
        var (grain, type) = (entry.GrainId, SharedReminders.TypeOf(entry.GrainId.Type));
        if (!shared.Types.GetValueOrDefault(type, true)) return null;
        if (entry.Period <= TimeSpan.Zero || !ReminderTable.CanHold(entry.ReminderName))
        {
            LogLeftOut(logger, entry.ReminderName, grain, entry.Period);
            return null;
        }

        // It is in UTC, even if the table has lost the kind.
        var start = new DateTimeOffset(entry.StartAt.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds();
        var reminder = new StrongReminder(
            start, ReminderBeat.PeriodOf(entry.Period), Home: services.GetRequiredService<OrleansReminders>().HomeOf(grain));
        return new(
            engine.GroupOf(grain), type, ReminderTable.Key(grain, entry.ReminderName),
            start < since ? ReminderBeat.Ticked(reminder, since) : reminder);
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message = "the reminders of shared grains stay with each site's own reminder service, and do not fail over, until all sites run "
            + "and every silo has this version with Strong:Format=2")]
    private static partial void LogNotShared(ILogger logger);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "Orleans' reminder service could not read which reminders are left to it; trying again: {Reason}")]
    private static partial void LogNotRefreshed(ILogger logger, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Error,
        Message = "reminder '{Name}' of {Grain} is not imported: its name or its period {Period} is not valid. Register it anew")]
    private static partial void LogLeftOut(ILogger logger, string name, GrainId grain, TimeSpan period);

    private sealed record Row(GroupId Group, string Type, string Key, StrongReminder Reminder);
}
