using System.Globalization;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Clients of strong and replicated state that share keys and one history. Chaos runs, backup drills and operator drills all use this load;
/// they differ in where the clients call and in what breaks meanwhile.
/// </summary>
/// <param name="prefix">Prefix of all keys; must be new to the installation.</param>
/// <param name="registers">How many registers are in use at a time.</param>
/// <param name="sets">How many sets.</param>
/// <param name="counters">How many counters.</param>
/// <param name="busyFor">As in <see cref="Pace"/>.</param>
/// <param name="time">The clock of the history.</param>
internal sealed class Workload(string prefix, int registers, int sets, int counters, TimeSpan busyFor, TimeProvider time)
{
    private long _lastValue;

    /// <inheritdoc cref="StrongClient.Clears"/>
    public bool ClearsRegisters { get; init; }

    /// <summary>False starts no clients of replicated state, for an installation that has none.</summary>
    public bool IsReplicated { get; init; } = true;

    /// <summary>Keys of registers.</summary>
    public KeyWindow Registers { get; } = new($"{prefix}r", registers);

    /// <summary>Keys of sets.</summary>
    public KeyWindow Sets { get; } = new($"{prefix}s", sets);

    /// <summary>Keys of counters.</summary>
    public KeyWindow Counters { get; } = new($"{prefix}c", counters);

    /// <summary>What clients of strong state observed.</summary>
    public HistoryRecorder Strong { get; } = new(time);

    /// <summary>What clients of replicated state observed.</summary>
    public ReplicatedRecorder Replicated { get; } = new(time);

    /// <summary>Accounts for clients of transactions, which are started only where those are served.</summary>
    public RegisterBank Bank { get; } = new($"{prefix}m");

    /// <summary>The clients of the outbox.</summary>
    public EventPublishers Events { get; init; } = new($"{prefix}e", time);

    /// <summary>Starts one client of strong state and one of replicated state.</summary>
    /// <param name="name">Makes their names, from <c>s</c> for the first and <c>r</c> for the second.</param>
    /// <param name="caller">Makes their calls.</param>
    /// <param name="seed">Decides what they do.</param>
    /// <param name="turns">As in <see cref="ReplicatedClient"/>.</param>
    /// <param name="staysHome">As in <see cref="ReplicatedClient"/>.</param>
    /// <param name="stop">Stops them; calls in flight complete.</param>
    /// <param name="abort">Ends them at once.</param>
    public Task[] StartPair(
        Func<char, string> name, TestCaller caller, int seed, SemaphoreSlim turns, bool staysHome, CancellationToken stop,
        CancellationToken abort)
    {
        var (strong, replicated) = (new Pace(new Random(seed), time, busyFor), new Pace(new Random(~seed), time, busyFor));
        return
        [
            new StrongClient(
                name('s'), new Attempts(caller, strong, time), Strong, () => Registers.Next(strong.Random, strong.Elapsed),
                () => Interlocked.Increment(ref _lastValue)) { Clears = ClearsRegisters }.RunAsync(stop, abort),
            IsReplicated
                ? new ReplicatedClient(name('r'), caller, Replicated, turns, Sets, Counters, replicated, staysHome).RunAsync(stop, abort)
                : Task.CompletedTask,
        ];
    }

    /// <summary>Starts pairs and a publisher in every site. Every second pair writes replicated state in its own site only.</summary>
    /// <param name="sites">The sites, each with the turns of its clients.</param>
    /// <param name="pairs">How many in each site.</param>
    /// <param name="callerAt">Returns the caller for a pair in a site.</param>
    /// <param name="seed">The run's seed.</param>
    /// <param name="stop">Stops them; calls in flight complete.</param>
    /// <param name="abort">Ends them at once.</param>
    public Task[] StartInSites(
        IEnumerable<(string Site, SemaphoreSlim Turns)> sites, int pairs, Func<string, TestCaller> callerAt, int seed,
        CancellationToken stop, CancellationToken abort)
    {
        var clients = new List<Task>();
        foreach (var (index, (site, turns)) in sites.Index())
        {
            foreach (var n in Enumerable.Range(0, pairs))
                clients.AddRange(StartPair(
                    kind => $"{site}-{kind}{n}", callerAt(site), unchecked((seed * 1000) + (index * 100) + n), turns,
                    staysHome: n % 2 == 0, stop, abort));
            clients.Add(Events.RunAsync(AttemptsOf(callerAt(site), unchecked((seed * 1000) + 600 + index)), stop, abort));
        }

        return [.. clients];
    }

    /// <summary>The attempts of one more client, at the pace of this load.</summary>
    public Attempts AttemptsOf(TestCaller caller, int seed) => new(caller, new Pace(new Random(seed), time, busyFor), time);
}

/// <summary>
/// Chooses the keys clients use. They rotate every <see cref="Period"/>, so each key's history stays short enough to check however long the
/// run is. Occasionally it picks an old key, which may have been idle through several ownership changes.
/// </summary>
/// <param name="prefix">Prefix of their names.</param>
/// <param name="width">How many are current at a time.</param>
/// <param name="tag">Follows the last dash of their names.</param>
internal sealed class KeyWindow(string prefix, int width, string tag = "")
{
    /// <summary>How long keys are current.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(20);

    private const int OneInOld = 10;

    /// <summary>A key to use.</summary>
    public string Next(Random random, TimeSpan elapsed)
    {
        var generation = (int)(elapsed / Period);
        if (random.Next(OneInOld) == 0) generation = random.Next(generation + 1);
        return Key(generation, random.Next(width));
    }

    /// <summary>Every key that may have been used by some time.</summary>
    public IEnumerable<string> Until(TimeSpan elapsed) =>
        from generation in Enumerable.Range(0, (int)(elapsed / Period) + 1) from n in Enumerable.Range(0, width) select Key(generation, n);

    private string Key(int generation, int n) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{generation}-{tag}{n}");
}

/// <summary>A client's speed and randomness. One per client.</summary>
/// <param name="random">Its randomness.</param>
/// <param name="time">The clock.</param>
/// <param name="busyFor">How long it runs at full speed; after that it leaves the machine to the processes that faults killed.</param>
internal sealed class Pace(Random random, TimeProvider time, TimeSpan busyFor)
{
    private const int Least = 20;
    private const int Most = 90;
    private const int AfterTrouble = 200;
    private const int TimesSlower = 8;
    private readonly long _began = time.GetTimestamp();

    /// <summary>The client's randomness.</summary>
    public Random Random => random;

    /// <summary>Since the client began.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>Waits before the next call; returns at once if stopped.</summary>
    /// <param name="went">Whether the last call succeeded: a client backs off after a failure.</param>
    /// <param name="stop">Ends the wait.</param>
    public async Task WaitAsync(bool went, CancellationToken stop) =>
        await Task.Delay(
            TimeSpan.FromMilliseconds((random.Next(Least, Most) * (Elapsed > busyFor ? TimesSlower : 1)) + (went ? 0 : AfterTrouble)), time,
            stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
