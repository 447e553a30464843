using System.Globalization;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Chaos;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Backup;

/// <summary>
/// The "restore from backup" drill: backs up a world while callers write to both sites, restores the backup to an empty world, and checks
/// that world's responses.
/// </summary>
/// <param name="seed">The callers' seed.</param>
/// <param name="length">How long they run before the backup; they run a quarter of that after it.</param>
/// <param name="voice">Reports progress.</param>
/// <param name="time">The clock.</param>
internal sealed class BackupDrill(int seed, TimeSpan length, ChaosVoice voice, TimeProvider time)
{
    private const int Clients = 4;
    private const int Keys = 40;
    private const int PlainRegisters = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettleWithin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MemoryAge = TimeSpan.FromSeconds(5);

    private readonly Workload _load = new("backup-", Keys, Keys, Keys, 2 * length, time);

    /// <summary>Runs the callers and backs up site a meanwhile.</summary>
    /// <param name="world">The world.</param>
    /// <param name="file">The backup file.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What the backup must contain of their history.</returns>
    public async Task<BackedUpHistory> BackUpAsync(RunningWorld world, string file, CancellationToken cancellationToken)
    {
        await using var runner = new PlanRunner(time, SettleWithin, Interval);
        for (var register = 0; register < PlainRegisters; register++)
            await runner.AskAsync(OnlySiteA(world), Plain(HttpMethod.Put, register, new() { ["value"] = register }), cancellationToken);
        runner.StartLoad((stop, abort) => StartClients(world.Clients, stop, abort));
        await Task.Delay(length, time, cancellationToken);
        var began = time.GetTimestamp();
        await OperatorRun.BackupAsync(world.Plan, file, cancellationToken);
        var ended = time.GetTimestamp();
        voice.Say($"backed up within {time.GetElapsedTime(began, ended).TotalSeconds:0.0} s, while {runner.Clients} callers worked");
        await Task.Delay(length / 4, time, cancellationToken);
        await runner.StopLoadAsync(cancellationToken);
        return new BackedUpHistory(LocalSites.Usual[0], began, ended);
    }

    /// <summary>Reads everything through every site of the restored world, and checks it against the history.</summary>
    /// <returns>What did not hold.</returns>
    public async Task<IReadOnlyList<CheckVerdict>> JudgeAsync(
        RunningWorld world, BackedUpHistory history, CancellationToken cancellationToken)
    {
        var (clients, callers) = (world.Clients, world.Clients.Callers());
        var silos = (await clients.Admin.GetWorldAsync(cancellationToken)).Silos
            .Select(silo => new SiloCaller(clients.Http, world.Key.Text, silo)).ToArray();
        var (replicated, strong) = (history.Of(_load.Replicated.Operations).ToArray(), new HistoryRecorder(time));
        foreach (var operation in history.Of(_load.Strong.Operations)) strong.Take(operation);
        var known = strong.Operations.Count(o => o is { Outcome: RecordedOutcome.Applied, Kind: not OperationKind.Read })
            + replicated.Count(o => o is { Outcome: RecordedOutcome.Applied, IsRead: false });

        var header = new RunHeader
        {
            Seed = seed, Seconds = 0, Profile = world.Plan.Options.Profile, Sites = [.. callers.Keys], BeganAt = 0,
            StoppedAt = history.EndedAt, UnitsPerSecond = time.TimestampFrequency, WholeAfterSeconds = 0,
        };
        var run = await new FinalReader(clients.Admin, callers, silos, MemoryAge, SettleWithin, time)
            .SettleAsync(header, strong, replicated, cancellationToken);
        var restoredAt = time.GetTimestamp();
        foreach (var (site, caller) in callers) await _load.Bank.CloseAsync(site, FinalAttempts(caller), SettleWithin, cancellationToken);
        var ledger = history.Of(_load.Bank.Ledger, restoredAt);
        voice.Say(
            $"{known} writes and {ledger.Transfers.Count(t => t.Told.Outcome == RecordedOutcome.Applied)} transfers were acknowledged "
            + $"before the backup began; {run.States.Sum(s => s.Stored.Count)} stored states, "
            + $"{run.Answers.Count} answers and {run.Strong.DistinctBy(o => o.Key).Count()} registers were compared");
        var enough = new CheckVerdict(
            "EnoughSeen", "writes were acknowledged before the backup began: the other verdicts are meaningful",
            known > 0 ? [] : ["none was."]);
        var plain = await CheckPlainAsync(world, cancellationToken);
        run = run with { Ledgers = [ledger], Publishers = await SettleEventsAsync(callers.Values.First(), history, cancellationToken) };
        return
        [
            enough, new("SiteStateKept", "site a's local state ([PersistentState]) is restored", plain),
            // The check of the same name requires faults, and this run had none.
            .. RunChecker.Check(run).Where(verdict => verdict.Name != enough.Name),
        ];
    }

    /// <summary>An event that was acknowledged after the backup began may be missing, but only together with its change.</summary>
    private async Task<RecordedPublisher[]> SettleEventsAsync(TestCaller caller, BackedUpHistory history, CancellationToken abort) =>
    [
        .. from one in await _load.Events.SettleAsync(SettleWithin, FinalAttempts(caller), abort)
           let calls = one.Calls.Select(call => call.ReturnedAt < history.BeganAt ? call : call with { Outcome = RecordedOutcome.Unknown })
           select one with { Calls = [.. calls] },
    ];

    private async Task<List<string>> CheckPlainAsync(RunningWorld world, CancellationToken cancellationToken)
    {
        await using var runner = new PlanRunner(time, SettleWithin, Interval);
        var wrong = new List<string>();
        for (var register = 0; register < PlainRegisters; register++)
        {
            var value = (long?)(await runner.AskAsync(OnlySiteA(world), Plain(HttpMethod.Get, register), cancellationToken)).Body?["value"];
            if (value != register) wrong.Add($"register {register} is {value?.ToString(CultureInfo.InvariantCulture) ?? "absent"}.");
        }

        return wrong;
    }

    private static GatewayCall Plain(HttpMethod method, int register, JsonObject? body = null) =>
        new() { Method = method, Path = $"/test/plain/backup-{register}", Body = body };

    private static TestCaller OnlySiteA(RunningWorld world) => world.Clients.CallerOnlyAt(LocalSites.Usual[0]);

    private Attempts FinalAttempts(TestCaller caller) => new(caller, new Pace(new Random(seed), time, SettleWithin), time);

    private Task[] StartClients(WorldClients clients, CancellationToken stop, CancellationToken abort) =>
    [
        .. _load.StartInSites(
            clients.Addresses.Sites.Select(site => (site, new SemaphoreSlim(Clients))), Clients, clients.CallerAt, seed, stop, abort),
        .. from site in clients.Addresses.Sites.Index()
           let attempts = _load.AttemptsOf(clients.CallerAt(site.Item), unchecked((seed * 1000) + 700 + site.Index))
           select _load.Bank.RunAsync($"{site.Item}-m", attempts, stop, abort),
    ];
}
