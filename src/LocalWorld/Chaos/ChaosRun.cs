using System.Globalization;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>One run on a healthy world: clients in both sites, a nemesis, healing and settling, all recorded.</summary>
internal sealed class ChaosRun(RunningWorld world, ChaosOptions options, ChaosVoice voice, TimeProvider time) : IAsyncDisposable
{
    private const int Registers = 12;
    private const int Sets = 8;
    private const int Counters = 4;
    private const string MaxMemoryAge = "Replication:MaxMemoryAge";

    /// <summary>How long silos trust grain memory by default.</summary>
    private static readonly TimeSpan DefaultMemoryAge = TimeSpan.FromSeconds(5);

    private readonly PlanRunner _runner = new(time, options.SettleWithin, interval: TimeSpan.FromMilliseconds(250));
    private readonly ControlClient _control = new(world.Plan.ControlUrl, () => world.Key.Text, world.Clients.Http.Timeout);
    private readonly WorldClients _clients = world.Clients;
    private readonly Workload _load = new(options.KeyPrefix, Registers, Sets, Counters, options.Length, time)
    {
        ClearsRegisters = RunsOwnPrograms(world),
    };

    private readonly Dictionary<string, SemaphoreSlim> _turns = world.Plan.Sites.ToDictionary(
        site => site.Site, _ => new SemaphoreSlim(options.Clients));
    private readonly long _repeatedBefore = world.EventsRepeated;
    private readonly TimeSpan _memoryAge = world.Plan.Options.SiloSettings.TryGetValue(MaxMemoryAge, out var age)
        ? TimeSpan.Parse(age, CultureInfo.InvariantCulture) : DefaultMemoryAge;
    private IReadOnlyList<SiloCaller> _silos = [];
    private ApplicationClients? _application;

    private StoreLoss Losses => new(_clients.Admin, _turns, options.Clients, time);

    /// <summary>
    /// Waits for what the previous seed erased from one store. While that exists only in the other, a fault there would be a double loss.
    /// </summary>
    /// <exception cref="StepFailedException">Something is still missing.</exception>
    public async Task UntilNothingMissingAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        await _runner.UntilAsync(
            "nothing to be missing after the previous seed", () => Losses.MissingAsync(cancellationToken), cancellationToken);
        voice.Say($"nothing is missing {time.GetElapsedTime(began).TotalSeconds:0.0} s after the previous seed");
    }

    /// <summary>Executes the run.</summary>
    /// <exception cref="WorldException">The world does not support it.</exception>
    /// <exception cref="StepFailedException">The world did not recover in time.</exception>
    public async Task<RecordedRun> RunAsync(CancellationToken cancellationToken)
    {
        var document = await _control.GetWorldAsync(cancellationToken);
        _silos = [.. document.Silos.Select(silo => new SiloCaller(_clients.Http, world.Key.Text, silo))];
        _application = options.Application is { } path ? new ApplicationClients(_clients.Http, document.Silos, path, options, time) : null;
        var schedule = FaultSchedule.Draw(options.Seed, options.Length, Nemesis.TargetsOf(document), Areas());
        var transactions = new TransactionClients(_clients, _load, options, time);
        await transactions.OpenAsync(mayLack: !RunsOwnPrograms(world), voice, cancellationToken);
        voice.Begin(options, schedule, (((2 * options.Clients) + 1) * _turns.Count) + transactions.Count + (_application?.Count ?? 0));
        var began = time.GetTimestamp();
        _runner.StartLoad((stop, abort) => [.. StartClients(stop, abort), transactions.RunAsync(stop, abort)]);
        var faults = await new Nemesis(_control, Losses, schedule, voice, time).RunAsync(options.Length, cancellationToken);
        var whole = await HealAsync(cancellationToken);
        await _runner.StopLoadAsync(cancellationToken);
        var header = new RunHeader
        {
            Seed = options.Seed,
            Seconds = options.Length.TotalSeconds,
            Profile = world.Plan.Options.Profile,
            Sites = [.. _clients.Addresses.Sites],
            BeganAt = began,
            StoppedAt = time.GetTimestamp(),
            UnitsPerSecond = time.TimestampFrequency,
            WholeAfterSeconds = whole.TotalSeconds,
            MaxMemoryAgeSeconds = _memoryAge.TotalSeconds,
        };
        voice.Say("clients have ended; every process is back. Waiting for the sites to agree");
        return await transactions.SettleAsync(await SettleAsync(header, faults, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _runner.DisposeAsync();
        _control.Dispose();
    }

    private static bool RunsOwnPrograms(RunningWorld world) => world.Plan.Options is { SiloProgram: null, GatewayProgram: null };

    private IReadOnlyCollection<FaultArea>? Areas()
    {
        if (!world.Plan.Sites.Any(site => site.HubIsRedis)) return options.Areas;
        if (options.Areas is { } named)
            return named.Contains(FaultArea.Disorder)
                ? throw new WorldException("the fault 'disorder' needs the local broker: leave it out of --faults, or use --hub eventhubs.")
                : named;
        voice.Say("the fault 'disorder' is left out: it needs the local broker");
        return [.. Enum.GetValues<FaultArea>().Where(area => area != FaultArea.Disorder)];
    }

    private async Task<RecordedRun> SettleAsync(RunHeader header, IReadOnlyList<RecordedFault> faults, CancellationToken cancellationToken)
    {
        var callers = _clients.Callers();
        var reader = new FinalReader(_clients.Admin, callers, _silos, _memoryAge, options.SettleWithin, time);
        var (_, _, agreed) = await reader.AgreeAsync(_load.Replicated.Operations, cancellationToken);
        var heldUp = agreed is null ? null
            : await new UnfitGrains(_control, callers, _load.Replicated, options.KeyPrefix, time)
                .RunAsync(options.Seed, cancellationToken);
        var run = await reader.SettleAsync(header, _load.Strong, _load.Replicated.Operations, cancellationToken);
        run = run with
        {
            Header = run.Header with
            {
                // The sites must agree both times; the figure is that of the first, which followed the faults.
                ConvergedAfterSeconds = run.Header.ConvergedAfterSeconds is null ? null : agreed?.TotalSeconds,
                EventsRepeated = world.EventsRepeated - _repeatedBefore,
                HeldUp = heldUp,
            },
            Faults = faults,
            Publishers = await _load.Events.SettleAsync(options.SettleWithin, reader: null, cancellationToken),
        };
        return _application is null
            ? run : run with { Application = await _application.SettleAsync(run, _clients.Admin, cancellationToken) };
    }

    private Task[] StartClients(CancellationToken stop, CancellationToken abort) =>
    [
        .. _load.StartInSites(
            _clients.Addresses.Sites.Select(site => (site, _turns[site])), options.Clients, _clients.CallerAt, options.Seed, stop, abort),
        .. _silos.Select((silo, index) => new SiloReader(
            silo, _load.Replicated, _load.Sets, _load.Counters,
            new Pace(new Random(unchecked((options.Seed * 1000) + 500 + index)), time, options.Length)).RunAsync(stop)),
        .. _application?.Start(_turns, stop, abort) ?? [],
    ];

    /// <returns>The time from healing until the world was whole.</returns>
    private async Task<TimeSpan> HealAsync(CancellationToken cancellationToken)
    {
        voice.Say("healing everything");
        var healed = time.GetTimestamp();
        await _control.HealAsync(cancellationToken);
        await _runner.UntilAsync(
            $"the world to be whole after healing (seed {options.Seed})",
            async () => Nemesis.NotUp(await _control.GetWorldAsync(cancellationToken)), cancellationToken,
            options.SettleWithin - time.GetElapsedTime(healed),
            (_, missing) => voice.Say($"{time.GetElapsedTime(healed).TotalSeconds:0.0} s after healing {missing}"));

        var trouble = "";
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.SettleWithin);
        try
        {
            await new ClusterProbe(_clients.Http, world.Plan.Sites, world.Key, time).WaitAsync(
                reason =>
                {
                    if (Interlocked.Exchange(ref trouble, reason) != reason) voice.Say($"waiting for {reason}");
                },
                deadline.Token);
            return time.GetElapsedTime(healed);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StepFailedException(
                $"not every site answers {options.SettleWithin.TotalSeconds:0} s after healing (seed {options.Seed}): {trouble}.");
        }
    }
}

/// <summary>The user's options for a run under a nemesis.</summary>
internal sealed record ChaosOptions
{
    /// <summary>Seed of the fault schedule.</summary>
    public required int Seed { get; init; }

    /// <summary>How long faults are injected; 5 s to an hour.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The areas to target; null for all.</summary>
    public IReadOnlyCollection<FaultArea>? Areas { get; init; }

    /// <summary>
    /// The path under each silo's address where another application mirrors the gateways' test endpoints; null if there is none.
    /// </summary>
    public string? Application { get; init; }

    /// <summary>Prefix of its keys; must differ from all earlier runs on the same data.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>Clients of each kind of state at each site.</summary>
    public int Clients { get; init; } = 4;

    /// <summary>
    /// How long the world may take to recover, and then to settle: far longer than usual, since a busy machine is not a failure.
    /// </summary>
    public TimeSpan SettleWithin { get; init; } = TimeSpan.FromMinutes(5);
}
