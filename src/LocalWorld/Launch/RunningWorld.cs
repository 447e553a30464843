using ActiveActive.LocalWorld.Control;
using ActiveActive.LocalWorld.Faults;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.LocalWorld.Services;
using ActiveActive.LocalWorld.Supervision;
using ActiveActive.LocalWorld.Warden;
using ActiveActive.Operations;
using ActiveActive.World;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>A world from start to end. However it ends, nothing is left running.</summary>
internal sealed class RunningWorld
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly IWorldReporter _reporter;
    private readonly Stack<Func<CancellationToken, Task>> _undo = new();
    private FaultInjector? _faults;
    private Supervisor? _supervisor;

    private RunningWorld(TimeProvider time, IWorldReporter reporter)
    {
        _time = time;
        _reporter = reporter;
    }

    /// <summary>What is constant during the run.</summary>
    public WorldPlan Plan { get; private set; } = null!;

    /// <summary>The key of its operating endpoints.</summary>
    public OperationsKey Key { get; private set; } = null!;

    /// <summary>Calls it.</summary>
    public WorldClients Clients { get; private set; } = null!;

    /// <summary>Events that hubs were made to redeliver.</summary>
    public long EventsRepeated => _faults?.EventsRepeated ?? 0;

    /// <summary>
    /// Starts a world, and returns when both clusters have answered through both gateways. The other silos join later: see
    /// <see cref="WholeAsync"/>.
    /// </summary>
    /// <exception cref="WorldException">It does not start; the message says what is unusable. Nothing is left running.</exception>
    /// <exception cref="OperationCanceledException">Cancelled. Nothing is left running.</exception>
    public static async Task<RunningWorld> StartAsync(
        WorldOptions options, IWorldReporter reporter, TimeProvider time, CancellationToken cancellationToken)
    {
        var world = new RunningWorld(time, reporter);
        try
        {
            await world.StartAsync(options, cancellationToken);
            return world;
        }
        catch
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(10), time);
            await world.StopAsync(patience.Token);
            throw;
        }
    }

    /// <summary>Completes when every process serves and neither site lacks anything: checks of its responses start here.</summary>
    /// <exception cref="WorldException">That did not happen within the startup timeout.</exception>
    public Task WholeAsync(CancellationToken cancellationToken) => InTimeAsync(
        "whole",
        async (missing, stop) =>
        {
            while (await Clients.MissingAsync(stop) is { } what)
            {
                missing(what);
                await Task.Delay(Pause, _time, stop);
            }
        },
        cancellationToken);

    /// <summary>Stops everything gracefully: callers first, stores last.</summary>
    /// <param name="hurry">Cancelled when the grace period is over; anything still running is then killed.</param>
    public async Task StopAsync(CancellationToken hurry)
    {
        List<Exception> failures = [];
        while (_undo.TryPop(out var undo))
        {
            try
            {
                await undo(hurry);
            }
            catch (Exception error)
            {
                // One part failing to stop must not keep the others from stopping.
                failures.Add(error);
            }
        }

        if (failures.Count > 0) throw new AggregateException("the world did not shut down cleanly.", failures);
    }

    private async Task StartAsync(WorldOptions options, CancellationToken cancellationToken)
    {
        var began = _time.GetTimestamp();
        var http = Own(new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) }));
        var prepared = Own(await PreparedWorld.OpenAsync(options, http, _time, cancellationToken));
        (Plan, Key) = (prepared.Plan, prepared.Key);
        Clients = Own(new WorldClients(WorldAddresses.Of(Plan, Key.Text), _time));
        var (specs, folder, runId) = (prepared.Processes, Plan.Folder, Plan.RunId);
        var logs = Own(new FileLogs(new RotatingLog(folder.LogOf("launcher"), _time)));

        var warden = Own(WardenClient.Start(runId));
        _reporter.Starting(Plan, warden.Pid);
        var children = new WardedChildren(runId, warden, new ProcessLedger(folder.LedgerFile, runId, logs.CreateLogger("ledger")));
        var supervisor = _supervisor = new Supervisor([.. specs.Select(s => Supervise(s, children, logs))]);
        var disorders = new HubDisorders(name => Plan.Sites.First(s => s.Site == supervisor.Find(name)!.Spec.Site), _time);
        var faults = new FaultInjector(
            supervisor, RulesOf(specs), new HttpSiloFaults(http, Key), disorders, _time, logs.CreateLogger("faults"));
        _faults = faults;
        var board = new WorldBoard(Plan, supervisor, faults, _time, logs.CreateLogger("board"));
        _undo.Push(_ => board.DisposeAsync().AsTask());
        foreach (var process in supervisor.Processes) process.Changed += (p, state) => _reporter.Process(board.Describe(p), state.Detail);
        faults.Changed += _reporter.Fault;

        var control = await ControlEndpoint.StartAsync(Plan, Key, board, supervisor, faults, logs, cancellationToken);
        _undo.Push(_ => control.DisposeAsync().AsTask());
        _undo.Push(supervisor.StopAsync);
        _undo.Push(_ => faults.DisposeAsync().AsTask());

        await InTimeAsync("ready", (missing, stop) => UntilReadyAsync(supervisor, http, missing, stop), cancellationToken);
        await board.SetReadyAsync(true);
        _reporter.Ready(Plan, Key.Text, board.Current, _time.GetElapsedTime(began));

        var ending = new CancellationTokenSource();
        var joining = JoinAsync(supervisor, ending.Token);
        _undo.Push(async _ =>
        {
            await ending.CancelAsync();
            await joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ending.Dispose();
        });
    }

    /// <summary>The other silos join, and compile what their first callers will need.</summary>
    private async Task JoinAsync(Supervisor supervisor, CancellationToken cancellationToken)
    {
        await supervisor.StartOthersAsync(new JoiningPace(_time, ProcessorTimes.Read), cancellationToken);
        if (Plan.Options is { Silos: > 1, OwnSilos: false } && FirstCalls.AreServed(Plan.Options))
            await new FirstCalls(Clients, _time).MakeEverywhereAsync(cancellationToken);
    }

    private async Task UntilReadyAsync(Supervisor supervisor, HttpClient http, Action<string> missing, CancellationToken cancellationToken)
    {
        await supervisor.StartAsync(
            async stop =>
            {
                if (Plan.Options.Restore is { } backup)
                {
                    missing("the backup is being restored");
                    await OperatorRun.RestoreAsync(Plan, backup, stop);
                }

                missing("the groups of strong state are being created");
                await OperatorRun.CreateGroupsAsync(Plan, stop);
            },
            cancellationToken);
        if (Plan.Options.OwnSilos) return;
        await new ClusterProbe(http, Plan.Sites, Key, _time).WaitAsync(missing, cancellationToken);
        if (FirstCalls.AreServed(Plan.Options)) await new FirstCalls(Clients, _time).MakeAsync(cancellationToken);
    }

    /// <summary>Waits at most for the startup timeout.</summary>
    private async Task InTimeAsync(
        string what, Func<Action<string>, CancellationToken, Task> waitAsync, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var timer = new CancellationTokenSource(Plan.Options.StartWithin, _time);
        await using var expiry = timer.Token.Register(deadline.Cancel);
        var missing = "";
        try
        {
            await waitAsync(reason => missing = reason, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var late = _supervisor!.Processes.Where(p => p.State.Status != WorldStatus.Up)
                .Select(p => $"{p.Spec.Name}: {p.State.Detail} (log: {p.LogPath})").ToArray();
            throw new WorldException(
                $"the world was not {what} within {Plan.Options.StartWithin.TotalSeconds:0} s. "
                + $"{(late.Length > 0 ? string.Join("; ", late) : missing)}");
        }
    }

    private SupervisedProcess Supervise(ProcessSpec spec, WardedChildren children, FileLogs logs)
    {
        var log = new RotatingLog(Plan.Folder.LogOf(spec.Name), _time);
        return Own(new SupervisedProcess(spec, log, children, _time, logs.CreateLogger("supervisor")));
    }

    private static FaultRules RulesOf(IReadOnlyList<ProcessSpec> specs) => new(
        [.. specs.Where(s => s.Role == ProcessRole.Silo).Select(s => s.Name)],
        [.. specs.Where(s => s.Role == ProcessRole.Hub).Select(s => s.Name)],
        [.. specs.Where(s => s.Role == ProcessRole.Store).Select(s => s.Name)],
        [.. specs.Where(s => s.Role is not (ProcessRole.Silo or ProcessRole.Hub or ProcessRole.Store)).Select(s => s.Name)],
        [.. specs.Where(s => s.Role == ProcessRole.Gateway).Select(s => s.Site)],
        name => specs.First(s => s.Name == name).Site)
    {
        OnPostgres = [.. specs.Where(s => s.Kind == SiteStoreRole.Postgres).Select(s => s.Name)],
        RedisHubs = [.. specs.Where(s => s.Kind == HubRole.Redis).Select(s => s.Name)],
    };

    private T Own<T>(T owned) where T : IDisposable
    {
        _undo.Push(_ =>
        {
            owned.Dispose();
            return Task.CompletedTask;
        });
        return owned;
    }
}

/// <summary>Reports the world's events to the user. Thread-safe.</summary>
internal interface IWorldReporter
{
    /// <summary>Startup begins.</summary>
    void Starting(WorldPlan plan, int? warden);

    /// <summary>A process has changed.</summary>
    /// <param name="process">As it is now.</param>
    /// <param name="detail">Why it is not up; null when it is.</param>
    void Process(WorldProcess process, string? detail);

    /// <summary>A fault has begun or ended.</summary>
    void Fault(FaultStatus fault);

    /// <summary>Both clusters have answered through both gateways.</summary>
    void Ready(WorldPlan plan, string key, WorldDocument world, TimeSpan elapsed);

    /// <summary>The world is being stopped.</summary>
    void Stopping();

    /// <summary>Nothing runs any more.</summary>
    void Stopped(TimeSpan elapsed);

    /// <summary>The world cannot start, or cannot go on.</summary>
    void Failed(string message);
}

/// <summary>Writes the launcher's own log lines to <c>logs/launcher.log</c>: the terminal belongs to the status.</summary>
internal sealed class FileLogs(RotatingLog log) : ILoggerProvider
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Lines(log, categoryName);

    /// <inheritdoc/>
    public void Dispose() => log.Dispose();

    private sealed class Lines(RotatingLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            var text = $"{logLevel} {category}: {formatter(state, exception)}";
            log.Note(exception is null ? text : $"{text}{Environment.NewLine}{exception}");
        }
    }
}
