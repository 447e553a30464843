using System.Text.Json;
using ActiveActive.Drills.Histories;
using ActiveActive.Transactions;

namespace ActiveActive.Simulation.Transactions;

/// <summary>
/// Runs transactions, plain reads and plain writes in sequence. It retries, settles or abandons unknown outcomes, and sometimes dies
/// mid-transaction.
/// </summary>
/// <param name="run">The schedule.</param>
/// <param name="name">Its name.</param>
/// <param name="transactions">The share of its calls that are transactions.</param>
internal sealed class TransactionCaller(TransactionSimulation run, string name, double transactions)
{
    private const int MostAttempts = 20;

    /// <summary>Its clock is skewed, which may affect fairness and nothing else.</summary>
    private readonly long _skew = run.World.IsCalm ? 0 : run.World.Between(-300, 300) * TimeSpan.TicksPerMicrosecond;

    private World World => run.World;

    public async Task RunAsync(long until)
    {
        for (var number = 1; World.Now < until; number++)
        {
            var began = World.Now;
            var told = World.Chance(transactions)
                ? await TransactAsync(OperationId.Parse($"{name}-{number}")) : await UseOneAsync(writes: World.Chance(0.35));
            run.Record(told with { InvokedAt = began, ReturnedAt = World.Now });
            await run.Time.PassAsync(told.Outcome == RecordedOutcome.Applied ? World.Between(0, 60) : World.Between(20, 300));
        }
    }

    private static bool IsFailure(Exception error) => error is ActiveActiveException or TimeoutException;

    private RecordedTransaction Intent(Dictionary<string, long> writes) =>
        new() { Client = name, Writes = writes, Outcome = RecordedOutcome.Unknown, InvokedAt = 0, ReturnedAt = 0 };

    private async Task<RecordedTransaction> UseOneAsync(bool writes)
    {
        var (register, value) = (World.Pick(run.Registers), run.NextValue());
        var intent = Intent(writes ? new() { [register.Address.Key] = value } : []);
        try
        {
            var found = await register.Group.CallAsync(cell => writes ? cell.WriteAsync(value) : cell.ReadAsync());
            var reads = new Dictionary<string, long?> { [register.Address.Key] = found };
            return intent with { Outcome = RecordedOutcome.Applied, Reads = reads };
        }
        catch (Exception error) when (IsFailure(error))
        {
            return intent;
        }
    }

    private async Task<RecordedTransaction> TransactAsync(OperationId id)
    {
        var registers = run.Registers.ToArray();
        World.Random.Shuffle(registers);
        var (steps, writes) = (new List<(SimulatedRegister, long?)>(), new Dictionary<string, long>());
        var onlyReads = World.Chance(0.25);
        foreach (var register in registers.Take(World.Random.Next(2, 4)))
        {
            var isWritten = !onlyReads && World.Chance(0.7);
            if (!isWritten || World.Chance(0.3)) steps.Add((register, null));
            if (isWritten) steps.Add((register, writes[register.Address.Key] = run.NextValue()));
        }

        var intent = Intent(writes);
        var (outcome, reads) = await RunAsync(id, steps, isNamed: writes.Count > 0);
        if (outcome == RecordedOutcome.Unknown && World.Chance(0.5)
            && await RunAsync(id, steps, writes.Count > 0) is (RecordedOutcome.Applied, var again))
            (outcome, reads) = (RecordedOutcome.Applied, again);
        if (outcome == RecordedOutcome.Unknown && World.Chance(0.8)) (outcome, reads) = await SettleAsync(id);
        return intent with { Outcome = outcome, Reads = reads ?? [] };
    }

    private async Task<(RecordedOutcome, Dictionary<string, long?>?)> SettleAsync(OperationId id)
    {
        try
        {
            return await run.Ending.CoordinatorOf(id).SettleAsync(id, null) is { } committed
                ? (RecordedOutcome.Applied, ReadsOf(committed)) : (RecordedOutcome.NotApplied, null);
        }
        catch (Exception error) when (IsFailure(error))
        {
            return (RecordedOutcome.Unknown, null);
        }
    }

    /// <summary>A caller may give up on a call that goes on without it.</summary>
    private async Task<(RecordedOutcome, Dictionary<string, long?>?)> RunAsync(
        OperationId id, List<(SimulatedRegister, long?)> steps, bool isNamed)
    {
        var running = run.Watched(AttemptsAsync(id, steps, isNamed));
        if (!World.Mishap(0.1)) return await running.Result;
        await running.Begun;
        await run.Time.PassAsync(World.Between(0, 30));
        return (RecordedOutcome.Unknown, null);
    }

    private (Task Begun, Task<(RecordedOutcome, Dictionary<string, long?>?)> Result) AttemptsAsync(
        OperationId id, List<(SimulatedRegister, long?)> steps, bool isNamed)
    {
        var start = isNamed ? run.Ending.CoordinatorOf(id).BeginAsync(id) : Task.FromResult(new TransactionStart(0, null));
        return (Task.WhenAny(start), Attempts());

        async Task<(RecordedOutcome, Dictionary<string, long?>?)> Attempts()
        {
            var priority = run.Time.GetUtcNow().UtcTicks + _skew;
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    if ((await start).Committed is { } repeated) return (RecordedOutcome.Applied, ReadsOf(repeated));
                    return await AttemptAsync(id, (await start).Round, priority, steps, isNamed);
                }
                catch (TransactionRefusedException refusal) when (refusal.Reason == TransactionRefusal.Contention && attempt < MostAttempts)
                {
                    run.Repeated++;
                }
                catch (Exception error) when (IsFailure(error))
                {
                    return (error is OutcomeUnknownException ? RecordedOutcome.Unknown : RecordedOutcome.NotApplied, null);
                }
            }
        }
    }

    private async Task<(RecordedOutcome, Dictionary<string, long?>?)> AttemptAsync(
        OperationId id, long round, long priority, List<(SimulatedRegister Register, long? Value)> steps, bool isNamed)
    {
        var (attempt, began) = (run.NextAttempt(), World.Now);
        var (locks, reads) = (new List<Enlistment>(), new Dictionary<string, long?>());
        try
        {
            foreach (var (register, value) in steps)
            {
                if (World.Mishap(0.005)) return (RecordedOutcome.Unknown, null); // it dies with its locks
                var (grant, before) = await register.Group.CallAsync(cell => cell.AccessAsync(attempt, priority, value));
                reads.TryAdd(register.Address.Key, before);
                var earlier = locks.Find(known => known.Address == register.Address && known.Grant == grant);
                if (earlier is not null) locks.Remove(earlier);
                locks.Add(new(register.Address, grant, (earlier?.Accesses ?? 0) + 1, value is not null));
            }
        }
        catch (Exception error) when (IsFailure(error))
        {
            await run.Ending.ReleaseAsync(attempt, locks);
            throw TransactionFailures.OfAborted(error);
        }

        if (!isNamed)
            return await run.Ending.ReleaseAsync(attempt, locks) is { } refusal ? throw refusal : (RecordedOutcome.Applied, reads);
        var record = new CommitRecord(attempt, 0, JsonSerializer.SerializeToUtf8Bytes(reads));
        var committed = await run.Ending.CommitAsync(new(id, round, record, TimeSpan.FromMicroseconds(World.Now - began), [.. locks]));
        return (RecordedOutcome.Applied, ReadsOf(committed));
    }

    private static Dictionary<string, long?>? ReadsOf(CommitRecord committed) =>
        JsonSerializer.Deserialize<Dictionary<string, long?>>(committed.Result);
}
