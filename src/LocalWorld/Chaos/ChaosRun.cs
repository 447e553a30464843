using System.Globalization;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Demo.Calls;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>One run on a world that is whole: clients in both sites, a nemesis, healing, rest, and everything recorded.</summary>
internal sealed class ChaosRun(RunningWorld world, HttpClient http, ChaosOptions options, ChaosVoice voice, TimeProvider time)
{
    private const int Registers = 12;
    private const int Sets = 8;
    private const int Counters = 4;
    private const string MaxMemoryAge = "Replication:MaxMemoryAge";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>What silos trust the memory of grains for when nothing else is set.</summary>
    private static readonly TimeSpan DefaultMemoryAge = TimeSpan.FromSeconds(5);

    private readonly ControlClient _control = new(http, world.Plan, world.Key);
    private readonly ShopAddresses _addresses = ShopAddresses.Of(world.Plan, world.Key.Text);
    private readonly HistoryRecorder _strong = new(time);
    private readonly ReplicatedRecorder _replicated = new(time);
    private readonly Dictionary<string, SemaphoreSlim> _turns = WorldOptions.Sites.ToDictionary(
        site => site, _ => new SemaphoreSlim(options.Clients));
    private readonly long _repeatedBefore = world.EventsRepeated;
    private readonly TimeSpan _memoryAge = world.Plan.Options.SiloSettings.TryGetValue(MaxMemoryAge, out var age)
        ? TimeSpan.Parse(age, CultureInfo.InvariantCulture) : DefaultMemoryAge;
    private IReadOnlyList<SiloCaller> _silos = [];
    private ApplicationClients? _application;
    private long _lastValue;

    /// <summary>Makes the run.</summary>
    /// <exception cref="WorldException">The world is not whole again in time.</exception>
    public async Task<RecordedRun> RunAsync(CancellationToken cancellationToken)
    {
        var document = await _control.WorldAsync(cancellationToken);
        _silos = [.. document.Silos.Select(silo => new SiloCaller(http, world.Key, silo, time))];
        _application = options.Application is { } path ? new ApplicationClients(http, document.Silos, path, options, time) : null;
        var schedule = FaultSchedule.Draw(options.Seed, options.Length, Nemesis.TargetsOf(document), options.Areas);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var transactions = new TransactionClients(http, _addresses, options, time);
        await transactions.OpenAsync(world.Plan.Options is not { SiloProgram: null, GatewayProgram: null }, voice, cancellationToken);
        voice.Begin(options, schedule, (2 * options.Clients * _addresses.Sites.Count()) + transactions.Count + (_application?.Count ?? 0));
        var began = time.GetTimestamp();
        Task[] clients = [.. StartClients(stop.Token, cancellationToken), transactions.RunAsync(stop.Token, cancellationToken)];
        IReadOnlyList<RecordedFault> faults;
        TimeSpan whole;
        try
        {
            var losses = new StoreLoss(new OperatorClient(http, _addresses, time), _turns, options.Clients, time);
            faults = await new Nemesis(_control, losses, schedule, voice, time).RunAsync(options.Length, cancellationToken);
            voice.Say("healing everything");
            var healed = time.GetTimestamp();
            await _control.HealAsync(cancellationToken);
            await UntilWholeAsync(healed, cancellationToken);
            whole = time.GetElapsedTime(healed);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A client that failed is a bug of this program: its history would be worth nothing.
        await Task.WhenAll(clients);
        var stopped = time.GetTimestamp();
        voice.Say($"clients have ended; every process is back. Waiting for both sites to agree");
        return await transactions.SettleAsync(await SettleAsync(began, stopped, whole, faults, cancellationToken), cancellationToken);
    }

    private async Task<RecordedRun> SettleAsync(
        long began, long stopped, TimeSpan whole, IReadOnlyList<RecordedFault> faults, CancellationToken cancellationToken)
    {
        var callers = _addresses.Sites.ToDictionary(site => site, site => new TestCaller(http, _addresses.From(site), site, time));
        var reader = new FinalReader(new OperatorClient(http, _addresses, time), callers, _silos, _memoryAge, time);
        var (_, _, agreed) = await reader.AgreeAsync(_replicated.Operations, options.SettleWithin, cancellationToken);
        var heldUp = agreed is null ? null
            : await new UnfitGrains(_control, callers, _replicated, options.KeyPrefix, time).RunAsync(options.Seed, cancellationToken);
        var (unshipped, states, after, answers) = await reader.SettleAsync(_replicated.Operations, options.SettleWithin, cancellationToken);
        await reader.ReadRegistersAsync(_strong, options.SettleWithin, cancellationToken);
        var header = new RunHeader
        {
            Seed = options.Seed,
            Seconds = options.Length.TotalSeconds,
            Profile = world.Plan.Options.Profile,
            Sites = [.. _addresses.Sites],
            BeganAt = began,
            StoppedAt = stopped,
            UnitsPerSecond = time.TimestampFrequency,
            WholeAfterSeconds = whole.TotalSeconds,
            ConvergedAfterSeconds = after is null ? null : agreed?.TotalSeconds,
            EventsRepeated = world.EventsRepeated - _repeatedBefore,
            Silos = [.. _silos.Select(s => s.Name)],
            Unshipped = unshipped,
            HeldUp = heldUp,
            MaxMemoryAgeSeconds = _memoryAge.TotalSeconds,
        };
        var run = new RecordedRun(header, _strong.Operations, _replicated.Operations, states, faults) { Answers = answers };
        return _application is null
            ? run : run with { Application = await _application.SettleAsync(run, new OperatorClient(http, _addresses, time), cancellationToken) };
    }

    private Task[] StartClients(CancellationToken stop, CancellationToken abort)
    {
        var registers = new KeyWindow($"{options.KeyPrefix}r", Registers);
        var (sets, counters) = (new KeyWindow($"{options.KeyPrefix}s", Sets), new KeyWindow($"{options.KeyPrefix}c", Counters));
        var tasks = new List<Task>();
        foreach (var (index, site) in _addresses.Sites.Index())
            for (var n = 0; n < options.Clients; n++)
            {
                var seed = unchecked((options.Seed * 1000) + (index * 100) + n);
                var (strong, replicated) =
                    (new Pace(new Random(seed), time, options.Length), new Pace(new Random(~seed), time, options.Length));
                var caller = new TestCaller(http, _addresses.From(site), site, time);
                tasks.Add(new StrongClient(
                    $"{site}-s{n}", caller, _strong, () => registers.Next(strong.Random, strong.Elapsed),
                    () => Interlocked.Increment(ref _lastValue), strong).RunAsync(stop, abort));
                tasks.Add(new ReplicatedClient(
                    $"{site}-r{n}", caller, _replicated, _turns[site], sets, counters, replicated, staysHome: n % 2 == 0).RunAsync(
                        stop, abort));
            }

        foreach (var (index, silo) in _silos.Index())
            tasks.Add(new SiloReader(
                silo, _replicated, sets, counters,
                new Pace(new Random(unchecked((options.Seed * 1000) + 500 + index)), time, options.Length)).RunAsync(stop));
        return [.. tasks, .. _application?.Start(_turns, stop, abort) ?? []];
    }

    private async Task UntilWholeAsync(long healed, CancellationToken cancellationToken)
    {
        var awaited = "";
        while (true)
        {
            var document = await _control.WorldAsync(cancellationToken);
            var missing = Nemesis.Processes(document).Where(p => p.Status != WorldStatus.Up).Select(p => $"{p.Name} is {p.Status}")
                .ToArray();
            if (missing.Length == 0) break;
            if (string.Join(", ", missing) is var now && now != awaited)
                voice.Say($"{time.GetElapsedTime(healed).TotalSeconds:0.0} s after healing {awaited = now}");
            if (time.GetElapsedTime(healed) > options.SettleWithin)
                throw new WorldException(
                    $"the world is not whole again {options.SettleWithin.TotalSeconds:0} s after healing (seed {options.Seed}): "
                    + $"{string.Join(", ", missing)}.");
            await Task.Delay(Pause, time, cancellationToken);
        }

        var trouble = "";
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.SettleWithin);
        try
        {
            await new ClusterProbe(http, world.Plan.Sites, world.Key, time).WaitAsync(
                reason =>
                {
                    if (Interlocked.Exchange(ref trouble, reason) != reason) voice.Say($"waiting for {reason}");
                },
                deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new WorldException(
                $"not every site answers {options.SettleWithin.TotalSeconds:0} s after healing (seed {options.Seed}): {trouble}.");
        }
    }
}

/// <summary>What a user may choose about a run under a nemesis.</summary>
internal sealed record ChaosOptions
{
    /// <summary>Seed of the fault schedule.</summary>
    public required int Seed { get; init; }

    /// <summary>How long faults are made; 5 s to an hour.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>What may be hurt; null: everything.</summary>
    public IReadOnlyCollection<FaultArea>? Areas { get; init; }

    /// <summary>
    /// Where, below the address of each silo, another application answers what the gateways' test endpoints answer; null when there is none.
    /// </summary>
    public string? Application { get; init; }

    /// <summary>What the names of its keys begin with: other than those of every run before on the same data.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>Clients of each kind of state at each site.</summary>
    public int Clients { get; init; } = 4;

    /// <summary>
    /// How long the world may take to be whole again, and then to come to rest: far longer than it does, since a busy machine is no
    /// failure.
    /// </summary>
    public TimeSpan SettleWithin { get; init; } = TimeSpan.FromMinutes(5);
}
