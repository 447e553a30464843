using System.Globalization;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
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
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettleWithin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MemoryAge = TimeSpan.FromSeconds(5);

    private readonly Workload _load = new("backup-", Keys, Keys, Keys, 2 * length, time);
    private readonly RegisterBank _bank = new("backup-m");
    private readonly EventPublishers _events = new("backup-e", time);

    /// <summary>Runs the callers and backs up site a meanwhile.</summary>
    /// <param name="world">The world.</param>
    /// <param name="file">The backup file.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What the backup must contain of their history.</returns>
    public async Task<BackedUpHistory> BackUpAsync(RunningWorld world, string file, CancellationToken cancellationToken)
    {
        for (var register = 0; register < PlainRegisters; register++)
            await AskAsync(HttpMethod.Put, register, new JsonObject { ["value"] = register }, world.Clients, cancellationToken);
        return await Workload.DuringAsync(stop => StartClients(world.Clients, stop, cancellationToken), async callers =>
        {
            await Task.Delay(length, time, cancellationToken);
            var began = time.GetTimestamp();
            await OperatorRun.BackupAsync(world.Plan, file, cancellationToken);
            var ended = time.GetTimestamp();
            voice.Say($"backed up within {time.GetElapsedTime(began, ended).TotalSeconds:0.0} s, while {callers} callers worked");
            await Task.Delay(length / 4, time, cancellationToken);
            return new BackedUpHistory(LocalSites.Usual[0], began, ended);
        }, cancellationToken);
    }

    /// <summary>Reads everything through every site of the restored world, and checks it against the history.</summary>
    /// <returns>What did not hold.</returns>
    public async Task<IReadOnlyList<CheckVerdict>> JudgeAsync(
        RunningWorld world, BackedUpHistory history, CancellationToken cancellationToken)
    {
        var (clients, callers) = (world.Clients, world.Clients.Callers());
        var silos = (await clients.Admin.GetWorldAsync(cancellationToken)).Silos
            .Select(silo => new SiloCaller(clients.Http, world.Key.Text, silo)).ToArray();
        var reader = new FinalReader(clients.Admin, callers, silos, MemoryAge, time);
        var (replicated, strong) = (history.Of(_load.Replicated.Operations).ToArray(), new HistoryRecorder(time));
        foreach (var operation in history.Of(_load.Strong.Operations)) strong.Take(operation);
        var known = strong.Operations.Count(o => o is { Outcome: RecordedOutcome.Applied, Kind: not OperationKind.Read })
            + replicated.Count(o => o is { Outcome: RecordedOutcome.Applied, IsRead: false });

        var (unshipped, states, after, answers) = await reader.SettleAsync(replicated, SettleWithin, cancellationToken);
        await reader.ReadRegistersAsync(strong, SettleWithin, cancellationToken);
        var restoredAt = time.GetTimestamp();
        foreach (var (site, caller) in callers)
            await _bank.CloseAsync(
                site, new Attempts(caller, new Pace(new Random(seed), time, SettleWithin), time), SettleWithin, cancellationToken);
        var ledger = history.Of(_bank.Ledger, restoredAt);
        var header = new RunHeader
        {
            Seed = seed, Seconds = 0, Profile = world.Plan.Options.Profile, Sites = [.. callers.Keys], BeganAt = 0,
            StoppedAt = history.EndedAt, UnitsPerSecond = time.TimestampFrequency, WholeAfterSeconds = 0,
            ConvergedAfterSeconds = after?.TotalSeconds, Silos = [.. silos.Select(s => s.Name)], Unshipped = unshipped,
        };
        voice.Say(
            $"{known} writes and {ledger.Transfers.Count(t => t.Told.Outcome == RecordedOutcome.Applied)} transfers were acknowledged "
            + $"before the backup began; {states.Sum(s => s.Stored.Count)} stored states, "
            + $"{answers.Count} answers and {strong.Operations.DistinctBy(o => o.Key).Count()} registers were compared");
        var enough = new CheckVerdict(
            "EnoughSeen", "writes were acknowledged before the backup began: the other verdicts are meaningful",
            known > 0 ? [] : ["none was."]);
        var plain = new List<string>();
        for (var register = 0; register < PlainRegisters; register++)
            if (await AskAsync(HttpMethod.Get, register, null, clients, cancellationToken) is var value && value != register)
                plain.Add($"register {register} is {value?.ToString(CultureInfo.InvariantCulture) ?? "absent"}.");
        // The check of the same name requires faults, and this run had none.
        var run = new RecordedRun(header, strong.Operations, replicated, states, [])
        {
            Answers = answers, Ledgers = [ledger], Publishers = await SettleEventsAsync(callers.Values.First(), history, cancellationToken),
        };
        return
        [
            enough, new("SiteStateKept", "site a's local state ([PersistentState]) is restored", plain),
            .. RunChecker.Check(run).Where(verdict => verdict.Name != enough.Name),
        ];
    }

    /// <summary>An event that was acknowledged after the backup began may be missing, but only together with its change.</summary>
    private async Task<RecordedPublisher[]> SettleEventsAsync(TestCaller caller, BackedUpHistory history, CancellationToken abort) =>
    [
        .. from one in await _events.SettleAsync(SettleWithin, new(caller, new Pace(new Random(seed), time, SettleWithin), time), abort)
           let calls = one.Calls.Select(call => call.ReturnedAt < history.BeganAt ? call : call with { Outcome = RecordedOutcome.Unknown })
           select one with { Calls = [.. calls] },
    ];

    /// <summary>Writes or reads a site-local register, retrying until it gets a response.</summary>
    private async Task<long?> AskAsync(
        HttpMethod method, int register, JsonObject? body, WorldClients clients, CancellationToken cancellationToken)
    {
        var site = LocalSites.Usual[0];
        var caller = new TestCaller(clients.Http, [clients.Addresses.Gateways[site]], site, time);
        var call = new GatewayCall { Method = method, Path = $"/test/plain/backup-{register}", Body = body };
        var answer = await new Polling(time, SettleWithin, Pause).UntilAsync(
            () => caller.SendAsync(call, cancellationToken), told => told.IsSuccess, cancellationToken);
        return answer.IsSuccess ? (long?)answer.Body?["value"]
            : throw new WorldException($"site {site} does not answer {method} /test/plain: {answer.Status} {answer.Body}");
    }

    private Task[] StartClients(WorldClients clients, CancellationToken stop, CancellationToken abort) =>
    [
        .. _load.StartInSites(
            clients.Addresses.Sites.Select(site => (site, new SemaphoreSlim(Clients))), Clients, clients.CallerAt, seed, stop, abort),
        .. from site in clients.Addresses.Sites.Index()
           let pace = new Pace(new Random(unchecked((seed * 1000) + 700 + site.Index)), time, 2 * length)
           select _bank.RunAsync($"{site.Item}-m", new Attempts(clients.CallerAt(site.Item), pace, time), stop, abort),
        .. from site in clients.Addresses.Sites.Index()
           let pace = new Pace(new Random(unchecked((seed * 1000) + 600 + site.Index)), time, 2 * length)
           select _events.RunAsync(new Attempts(clients.CallerAt(site.Item), pace, time), stop, abort),
    ];
}
