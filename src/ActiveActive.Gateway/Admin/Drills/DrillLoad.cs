using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Clients;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Runs;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Callers that load every gateway during a drill, using the drill's own state, and record the responses.</summary>
internal sealed class DrillLoad : IAsyncDisposable
{
    private const int PairsOfAGateway = 2;
    private const int ReadsAtOnce = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>How long a caller tries its first transaction: well within the time a drill waits for its callers.</summary>
    private static readonly TimeSpan Opening = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly HttpClient _http;
    private readonly IMultiClusterClient _clusters;
    private readonly IReadOnlyList<DrillGateway> _gateways;
    private readonly string _id;
    private readonly TimeProvider _time;
    private readonly Workload _load;
    private readonly SemaphoreSlim _turns = new(int.MaxValue);
    private readonly RegisterBank _bank;
    private readonly EventPublishers _events;
    private readonly long _began;
    private Task<GatewayReply>[] _openings = [];
    private Task[] _clients = [];

    /// <param name="clusters">Used at the end to read each site's state, bypassing traffic rules.</param>
    /// <param name="gateways">Admin listeners of the gateways.</param>
    /// <param name="peers">Reaches them; disposed with this.</param>
    /// <param name="callers">What is run.</param>
    /// <param name="time">The clock.</param>
    public DrillLoad(
        IMultiClusterClient clusters, IReadOnlyList<DrillGateway> gateways, PeerHandler peers, DrillCallers callers, TimeProvider time)
    {
        (_clusters, _gateways, _id, _time, _began) = (clusters, gateways, callers.Id, time, time.GetTimestamp());
        _load = callers.Load;
        _bank = callers.Bank;
        _events = callers.Events;
        _http = new HttpClient(peers);
    }

    /// <summary>Whether the installation has replicated state.</summary>
    public bool IsReplicated => _load.IsReplicated;

    /// <summary>Why no transfers were made, for instance because silos are of an earlier release; null when they were.</summary>
    public string? WithoutTransfers => ServedTransactions().Length > 0 ? null
        : _openings.FirstOrDefault(o => o.IsCompletedSuccessfully)?.Result is { Status: > 0 } refusal
        ? $"the first one was answered with status {refusal.Status}" : "the first one was not answered";

    /// <summary>Begins the work.</summary>
    public void Begin()
    {
        var tasks = new List<Task>();
        foreach (var (index, gateway) in _gateways.Index())
            foreach (var n in Enumerable.Range(0, PairsOfAGateway))
                tasks.AddRange(_load.StartPair(
                    kind => $"{gateway.Site}/{gateway.Name}/{kind}{n}", CallerAt(gateway), HashCode.Combine(_id, index, n), _turns,
                    staysHome: false, _stop.Token, _abort.Token));

        tasks.AddRange(_gateways.Select(gateway => _events.RunAsync(AttemptsAt(gateway), _stop.Token, _abort.Token)));
        var tellers = _gateways.Select(AttemptsAt).ToArray();
        _openings = [.. tellers.Select(teller => _bank.OpenAsync(teller, Opening, _abort.Token))];
        _clients = [.. tasks, .. tellers.Select(async (teller, n) =>
        {
            if ((await _openings[n]).IsSuccess)
                await _bank.RunAsync($"{_gateways[n].Site}/{_gateways[n].Name}/m", teller, _stop.Token, _abort.Token);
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
        foreach (var gateway in _gateways)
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

    /// <summary>Stops the load, then reads every site's state until all agree or time runs out.</summary>
    public async Task<RecordedRun> EndAsync(IReadOnlyList<string> sites, TimeSpan within, CancellationToken stop)
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).WaitAsync(stop);
        var stopped = _time.GetTimestamp();
        var polling = new Polling(_time, within, Pause);
        var states = await polling.UntilAsync(
            () => Task.WhenAll(sites.Select(site => ReadAsync(site, stop))),
            held => held.All(s => IsWhole(s) && StatesIdentical.Check(held[0], s).Count == 0), stop);
        var readers = sites.ToDictionary(site => site, site => CallerAt(_gateways.FirstOrDefault(g => g.Site == site) ?? _gateways[0]));
        await StrongClient.ReadAllAsync(_load.Strong, readers, ReadsAtOnce, polling, stop);
        var served = ServedTransactions();
        if (served.Length > 0)
            await Task.WhenAll(sites.Select(site => _bank.CloseAsync(
                site, AttemptsAt(served.FirstOrDefault(g => g.Site == site) ?? served[0]), within - _time.GetElapsedTime(stopped), stop)));
        var publishers = await _events.SettleAsync(within, reader: null, stop);
        var header = new RunHeader
        {
            Seed = 0, Seconds = _time.GetElapsedTime(_began, stopped).TotalSeconds, Profile = "deployed", Sites = sites, BeganAt = _began,
            StoppedAt = stopped, UnitsPerSecond = _time.TimestampFrequency, WholeAfterSeconds = 0,
        };
        return _load.ToRun(header, states, []) with { Ledgers = served.Length > 0 ? [_bank.Ledger] : [], Publishers = publishers };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _abort.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _http.Dispose();
        _stop.Dispose();
        _abort.Dispose();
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
                var cluster = _clusters.GetCluster(SiteId.Parse(site));
                if (o.Action is ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber)
                {
                    var counter = await cluster.GetGrain<IReplicatedCounterGrain>(o.Key).Get(cancel).WaitAsync(Patience, _time, cancel);
                    lock (sets) counters[o.Key] = counter.Value;
                }
                else
                {
                    var set = await cluster.GetGrain<IReplicatedSetGrain>(o.Key).Get(cancel).WaitAsync(Patience, _time, cancel);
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
        [.. _gateways.Zip(_openings).Where(g => g.Second is { IsCompletedSuccessfully: true, Result.IsSuccess: true })
            .Select(g => g.First)];

    private Attempts AttemptsAt(DrillGateway gateway) =>
        new(CallerAt(gateway), new Pace(new Random(HashCode.Combine(_id, gateway.Name)), _time, DrillCallers.Busy), _time);

    /// <summary>A caller routed as by DNS: to one gateway, and elsewhere if that one is down.</summary>
    private TestCaller CallerAt(DrillGateway gateway) =>
        new(_http, [gateway.Url, .. _gateways.Where(g => g != gateway).Select(g => g.Url)], gateway.Site, _time);
}

/// <summary>A gateway that a drill's callers use.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Site">Its site.</param>
/// <param name="Url">Its admin listener, which serves the drill's state behind the key.</param>
internal sealed record DrillGateway(string Name, string Site, string Url);
