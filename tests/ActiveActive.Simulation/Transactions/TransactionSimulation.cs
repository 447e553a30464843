using ActiveActive.Arbitration;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Transactions;

namespace ActiveActive.Simulation.Transactions;

/// <summary>
/// One schedule of transactions: the product's participants, coordinators and ending of attempts, on simulated strong state.
/// </summary>
public sealed class TransactionSimulation
{
    private const long Second = 1_000_000;
    private const long Work = 15 * Second;

    /// <summary>Longer than the longest wait for a lock, and the longest pause of a coordinator.</summary>
    private const long Rest = 45 * Second;

    private static readonly LockLimits Limits = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(10));

    private readonly SimulatedCoordinator[] _coordinators;
    private readonly List<RecordedTransaction> _history = [];
    private readonly List<Task> _running = [];
    private readonly bool _isCalm;
    private long _last;
    private int _waiting;

    private TransactionSimulation(TransactionOptions options, World world, SimulatedTime time)
    {
        (World, Time, Mutant, _isCalm) = (world, time, options.Mutant, options.IsCalm);
        ParticipantContext = new(
            Limits, 1_000, time, NextValue, (number, attempt) => CoordinatorOf(number).HasCommittedAsync(attempt),
            change => _waiting += change);
        CoordinatorContext = new(Limits, 256, () => 64 << 10, time, RegisterOf, _ => { }, (_, _, _) => { });
        Ending = new(CoordinatorOf, RegisterOf, time);
        Registers = [.. Enumerable.Range(0, 5).Select(n => new SimulatedRegister(this, $"r{n}"))];
        _coordinators = [.. Enumerable.Range(0, 2).Select(n => new SimulatedCoordinator(this, n))];
    }

    internal World World { get; }

    internal SimulatedTime Time { get; }

    internal TransactionMutant Mutant { get; }

    internal ParticipantContext ParticipantContext { get; }

    internal CoordinatorContext CoordinatorContext { get; }

    internal AttemptEnding Ending { get; }

    internal IReadOnlyList<SimulatedRegister> Registers { get; }

    /// <summary>Attempts that lost a lock and were made again.</summary>
    internal int Repeated { get; set; }

    /// <summary>Runs it.</summary>
    public static TransactionResult Run(TransactionOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var world = new World(options.Seed, options.Trace) { IsCalm = options.IsCalm };
        var (time, outside) = (new SimulatedTime(world), SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(time.Context);
        try
        {
            var run = new TransactionSimulation(options, world, time);
            var violation = run.Violations().FirstOrDefault();
            return new(
                options.Seed, violation, world.Digest, run.Count(RecordedOutcome.Applied), run.Count(RecordedOutcome.NotApplied),
                run.Count(RecordedOutcome.Unknown), run.Repeated, world.Trace);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outside);
        }
    }

    internal long NextValue() => ++_last;

    internal Guid NextAttempt() => new(World.Random.Next(), 0, 0, BitConverter.GetBytes(NextValue()));

    internal void Record(RecordedTransaction told)
    {
        World.Note("told", (long)told.Outcome, told.ToString);
        _history.Add(told);
    }

    /// <summary>Tracks background work that must finish without a bug, even if nothing awaits it.</summary>
    internal (Task Begun, TTask Result) Watched<TTask>((Task Begun, TTask Result) work) where TTask : Task
    {
        _running.Add(work.Result);
        return work;
    }

    private int Count(RecordedOutcome outcome) => _history.Count(told => told.Outcome == outcome);

    private SimulatedCoordinator CoordinatorOf(int number) => _coordinators[number % _coordinators.Length];

    private SimulatedRegister RegisterOf(StateAddress address) => Registers.First(register => register.Address == address);

    private IEnumerable<string> Violations()
    {
        _running.AddRange(Enumerable.Range(0, 8).Select(n => new TransactionCaller(this, $"c{n}", n < 4 ? 0.8 : 0).RunAsync(Work)));
        if (!_isCalm)
            for (var loss = 0; loss < 12; loss++)
                World.At(
                    World.Between(0, Work / 1_000),
                    World.Chance(0.5) ? World.Pick(_coordinators).Group.Lose : World.Pick(Registers).Group.Lose);
        World.RunUntil(Work, () => { });
        World.IsCalm = true;
        World.RunUntil(Work + Rest, () => { });

        // What counts is what a new owner finds.
        foreach (var register in Registers) register.Group.Lose();
        World.RunUntil(World.Now + (10 * Second), () => { });
        _running.AddRange(Registers.Select(register => register.Group.Owner.ReadAsync()));
        _running.AddRange(_coordinators.Select(coordinator => coordinator.HasCommittedAsync(NextAttempt())));
        World.RunUntil(World.Now + (10 * Second), () => { });

        foreach (var task in _running.Where(task => !task.IsCompletedSuccessfully))
            yield return $"S11: a call has not ended well: {task.Exception?.InnerException?.ToString() ?? "it hangs"}";
        foreach (var violation in AllOrNothing()) yield return violation;
        foreach (var anomaly in StrictSerializability.Check(_history)) yield return $"S8: {anomaly}";
        if (_waiting != 0) yield return $"S11: {_waiting} still wait for a lock.";
        foreach (var coordinator in _coordinators.Where(coordinator => !coordinator.Group.Stored.Value.Unfinished.IsEmpty))
            yield return $"S11: {coordinator.Group.Name} has commits that it has not finished.";
        if (_isCalm
            && _history.Find(told => told.Outcome != RecordedOutcome.Applied || told.ReturnedAt - told.InvokedAt > 3 * Second) is { } late)
            yield return $"S11: nothing was broken, and {late} failed or waited for long.";
    }

    private IEnumerable<string> AllOrNothing()
    {
        var held = Registers.ToDictionary(
            r => r.Address.Key, r => SimulatedRegister.ValuesOf(r.Group.Owner.Committed).ToLookup(value => value));
        foreach (var told in _history.Where(told => told.Writes.Count > 0))
        {
            int[] times = [.. told.Writes.Select(write => held[write.Key][write.Value].Count()).Distinct()];
            if (times.Max() > 1) yield return $"S10: {told} took effect twice.";
            else if (times.Length > 1) yield return $"S8: only a part of {told} took effect.";
            else if (times[0] == 0 && told.Outcome == RecordedOutcome.Applied) yield return $"S8: {told} is lost.";
            else if (times[0] == 1 && told.Outcome == RecordedOutcome.NotApplied) yield return $"S10: {told} took effect.";
        }
    }
}

/// <summary>What decides a schedule.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="Mutant">A mistake to plant.</param>
public sealed record TransactionOptions(int Seed, TransactionMutant Mutant = TransactionMutant.None)
{
    /// <summary>Nothing breaks, so that every transaction has to commit soon, deadlocks or not.</summary>
    public bool IsCalm { get; init; }

    /// <summary>Whether its events are kept as text.</summary>
    public bool Trace { get; init; }
}

/// <summary>The result of one schedule.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="Violation">The first promise that was broken; null when none was.</param>
/// <param name="Digest">Of all its events.</param>
/// <param name="Applied">Calls that were answered.</param>
/// <param name="NotApplied">Calls that are known to have failed.</param>
/// <param name="Unknown">Calls whose outcome nobody found out.</param>
/// <param name="Repeated">Attempts that lost a lock and were made again.</param>
/// <param name="Trace">Its events, if they were kept.</param>
public sealed record TransactionResult(
    int Seed, string? Violation, ulong Digest, int Applied, int NotApplied, int Unknown, int Repeated, IReadOnlyList<string> Trace);
