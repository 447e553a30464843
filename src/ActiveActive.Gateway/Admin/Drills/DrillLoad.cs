using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Clients;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Runs;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Callers that load every gateway during a drill, using the drill's own state, and record the responses.</summary>
/// <param name="clusters">Used at the end to read each site's state, bypassing traffic rules.</param>
/// <param name="gateways">Admin listeners of the gateways.</param>
/// <param name="peers">Reaches them; disposed with this.</param>
/// <param name="callers">What is run.</param>
/// <param name="time">The clock.</param>
internal sealed class DrillLoad(
    IMultiClusterClient clusters, IReadOnlyList<DrillGateway> gateways, PeerHandler peers, DrillCallers callers, TimeProvider time)
    : IDisposable
{
    private const int PairsOfAGateway = 2;
    private const int ReadsAtOnce = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>How long a caller tries its first transaction: well within the time a drill waits for its callers.</summary>
    private static readonly TimeSpan Opening = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http = new(peers);
    private readonly Workload _load = callers.Load;
    private readonly SemaphoreSlim _turns = new(int.MaxValue);
    private readonly long _began = time.GetTimestamp();
    private Task<GatewayReply>[] _openings = [];

    /// <summary>Whether the installation has replicated state.</summary>
    public bool IsReplicated => _load.IsReplicated;

    /// <summary>Why no transfers were made, for instance because silos are of an earlier release; null when they were.</summary>
    public string? WithoutTransfers => ServedTransactions().Length > 0 ? null
        : _openings.FirstOrDefault(o => o.IsCompletedSuccessfully)?.Result is { Status: > 0 } refusal
        ? $"the first one was answered with status {refusal.Status}" : "the first one was not answered";

    /// <summary>Starts the callers, for a runner.</summary>
    public Task[] Start(CancellationToken stop, CancellationToken abort)
    {
        var tasks = new List<Task>();
        foreach (var (index, gateway) in gateways.Index())
            foreach (var n in Enumerable.Range(0, PairsOfAGateway))
                tasks.AddRange(_load.StartPair(
                    kind => $"{gateway.Site}/{gateway.Name}/{kind}{n}", CallerAt(gateway), HashCode.Combine(callers.Id, index, n), _turns,
                    staysHome: false, stop, abort));

        tasks.AddRange(gateways.Select(gateway => _load.Events.RunAsync(AttemptsAt(gateway), stop, abort)));
        var tellers = gateways.Select(AttemptsAt).ToArray();
        _openings = [.. tellers.Select(teller => _load.Bank.OpenAsync(teller, Opening, abort))];
        return [.. tasks, .. tellers.Select(async (teller, n) =>
        {
            if ((await _openings[n]).IsSuccess)
                await _load.Bank.RunAsync($"{gateways[n].Site}/{gateways[n].Name}/m", teller, stop, abort);
        })];
    }

    /// <summary>Which callers had no write acknowledged since a given time; null if all had one.</summary>
    /// <remarks>Transfers count neither here nor as failed calls: some silos may not support transactions yet.</remarks>
    public string? Unserved(long since)
    {
        var strong = _load.Strong.Operations
            .Where(o => o.ReturnedAt > since && o is { Kind: not OperationKind.Read, Outcome: RecordedOutcome.Applied })
            .Select(o => o.Client).ToHashSet(StringComparer.Ordinal);
        var replicated = _load.Replicated.Operations
            .Where(o => o.ReturnedAt > since && o is { IsRead: false, Outcome: RecordedOutcome.Applied })
            .Select(o => o.Client).ToHashSet(StringComparer.Ordinal);
        foreach (var gateway in gateways)
        {
            var own = $"{gateway.Site}/{gateway.Name}/";
            if (!strong.Any(c => c.StartsWith(own, StringComparison.Ordinal)))
                return $"strong writes through {gateway.Name} are not acknowledged";
            if (IsReplicated && !replicated.Any(c => c.StartsWith(own, StringComparison.Ordinal)))
                return $"replicated writes through {gateway.Name} are not acknowledged";
        }

        return _openings.All(o => o.IsCompleted) ? null : "it is not known yet whether transactions are served";
    }

    /// <summary>Percentage of failures among calls ended since a given time; null if there were too few.</summary>
    public double? FailedPercent(long since)
    {
        const int Few = 20;
        var ended = _load.Strong.Operations.Where(o => o.ReturnedAt > since).Select(o => o.Outcome)
            .Concat(_load.Replicated.Operations.Where(o => o.ReturnedAt > since).Select(o => o.Outcome)).ToArray();
        return ended.Length < Few ? null : 100.0 * ended.Count(o => o != RecordedOutcome.Applied) / ended.Length;
    }

    /// <summary>Once the callers have ended, reads every site's state until all agree or time runs out.</summary>
    public async Task<RecordedRun> SettleAsync(IReadOnlyList<string> sites, TimeSpan within, CancellationToken stop)
    {
        var stopped = time.GetTimestamp();
        var polling = new Polling(time, within, Pause);
        var states = await polling.UntilAsync(
            () => Task.WhenAll(sites.Select(site => ReadAsync(site, stop))),
            held => held.All(s => IsWhole(s) && StatesIdentical.Check(held[0], s).Count == 0), stop);
        var readers = sites.ToDictionary(site => site, site => CallerAt(gateways.FirstOrDefault(g => g.Site == site) ?? gateways[0]));
        await StrongClient.ReadAllAsync(_load.Strong, readers, ReadsAtOnce, polling, stop);
        var served = ServedTransactions();
        if (served.Length > 0)
            await Task.WhenAll(sites.Select(site => _load.Bank.CloseAsync(
                site, AttemptsAt(served.FirstOrDefault(g => g.Site == site) ?? served[0]), within - time.GetElapsedTime(stopped), stop)));
        var publishers = await _load.Events.SettleAsync(within, reader: null, stop);
        var header = new RunHeader
        {
            Seed = 0, Seconds = time.GetElapsedTime(_began, stopped).TotalSeconds, Profile = "deployed", Sites = sites, BeganAt = _began,
            StoppedAt = stopped, UnitsPerSecond = time.TimestampFrequency, WholeAfterSeconds = 0,
        };
        return new RecordedRun(header, _load.Strong.Operations, _load.Replicated.Operations, states, [])
        {
            Ledgers = served.Length > 0 ? [_load.Bank.Ledger] : [], Publishers = publishers,
        };
    }

    /// <summary>Only after the callers have ended.</summary>
    public void Dispose()
    {
        _http.Dispose();
        _turns.Dispose();
    }

    /// <summary>Whether all of it could be read.</summary>
    private bool IsWhole(SiteState state) =>
        state.Sets.Count + state.Counters.Count == _load.Replicated.Operations.DistinctBy(o => o.Key).Count();

    private async Task<SiteState> ReadAsync(string site, CancellationToken stop)
    {
        var (sets, counters) = (new Dictionary<string, IReadOnlySet<string>>(), new Dictionary<string, long>());
        await _load.Replicated.Operations.DistinctBy(o => o.Key).ForAllAsync(ReadsAtOnce, async (o, cancel) =>
        {
            try
            {
                var cluster = clusters.GetCluster(SiteId.Parse(site));
                if (o.Action is ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber)
                {
                    var counter = await cluster.GetGrain<IReplicatedCounterGrain>(o.Key).Get(cancel).WaitAsync(Patience, time, cancel);
                    lock (sets) counters[o.Key] = counter.Value;
                }
                else
                {
                    var set = await cluster.GetGrain<IReplicatedSetGrain>(o.Key).Get(cancel).WaitAsync(Patience, time, cancel);
                    lock (sets) sets[o.Key] = set.Items.ToHashSet(StringComparer.Ordinal);
                }
            }
            catch (Exception) when (!cancel.IsCancellationRequested)
            {
                // The next read may succeed; the report lists what stays unreadable.
            }
        }, stop);
        return new SiteState(site, sets, counters, new Dictionary<string, string>());
    }

    /// <summary>The gateways that served a transaction at the start.</summary>
    private DrillGateway[] ServedTransactions() =>
        [.. gateways.Zip(_openings).Where(g => g.Second is { IsCompletedSuccessfully: true, Result.IsSuccess: true })
            .Select(g => g.First)];

    private Attempts AttemptsAt(DrillGateway gateway) => _load.AttemptsOf(CallerAt(gateway), HashCode.Combine(callers.Id, gateway.Name));

    /// <summary>A caller routed as by DNS: to one gateway, and elsewhere if that one is down.</summary>
    private TestCaller CallerAt(DrillGateway gateway) =>
        new(_http, [gateway.Url, .. gateways.Where(g => g != gateway).Select(g => g.Url)], gateway.Site, time);
}

/// <summary>A gateway that a drill's callers use.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Site">Its site.</param>
/// <param name="Url">Its admin listener, which serves the drill's state behind the key.</param>
internal sealed record DrillGateway(string Name, string Site, string Url);
