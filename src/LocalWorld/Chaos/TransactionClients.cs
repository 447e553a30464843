using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// The transaction clients, three per site: one reads and writes several registers at once, one transfers amounts between registers and
/// audits them, and one sends store credit. They share few keys, so even these few clients contend.
/// </summary>
/// <param name="world">Makes their callers.</param>
/// <param name="load">Has the registers that serve as accounts.</param>
/// <param name="options">Run options.</param>
/// <param name="time">The clock.</param>
internal sealed class TransactionClients(WorldClients world, Workload load, ChaosOptions options, TimeProvider time)
{
    private const int Registers = 5;

    /// <summary>
    /// How long to wait for programs that may lack transactions to show support, and for clients to get a write accepted.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly List<TransactionClient> _clients = [];
    private RegisterBank? _registers;
    private CreditBank? _credit;
    private long _lastValue;
    private int _paces;

    /// <summary>How many clients run; known once it is open.</summary>
    public int Count => world.Addresses.Sites.Count() * ((_registers is null ? 0 : 2) + (_credit is null ? 0 : 1));

    /// <summary>Opens the accounts, before any fault. Clients whose routes are not served are skipped and reported.</summary>
    /// <param name="mayLack">Whether the world runs programs that may be of an earlier release, or have no shop.</param>
    /// <param name="voice">Reports what is skipped.</param>
    /// <param name="abort">Ends the run.</param>
    /// <exception cref="WorldException">The world's own programs do not serve them.</exception>
    public async Task OpenAsync(bool mayLack, ChaosVoice voice, CancellationToken abort)
    {
        var (site, within) = (world.Addresses.Sites.First(), mayLack ? Patience : options.SettleWithin);
        var credit = new CreditBank($"{options.KeyPrefix}k");
        _registers = IsServed("transactions over registers", await load.Bank.OpenAsync(At(site), within, abort)) ? load.Bank : null;
        _credit = IsServed("transfers of store credit", await credit.OpenAsync(At(site), within, abort)) ? credit : null;

        bool IsServed(string what, GatewayReply answer)
        {
            if (answer.IsSuccess) return true;
            var why = $"{what} are not served: {answer.Status} {answer.Body?.ToJsonString()}";
            if (!mayLack) throw new WorldException($"before any fault (seed {options.Seed}), {why}");
            voice.Say($"not checked, since {why}");
            return false;
        }
    }

    /// <summary>
    /// Runs the clients. They are few and slow, and faults may cover a whole short run: they then continue briefly until a write is
    /// acknowledged, so a busy machine does not fail the run.
    /// </summary>
    /// <param name="stop">Stops the clients; calls in flight complete.</param>
    /// <param name="abort">Ends the run.</param>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(abort);
        var clients = Task.WhenAll(Start(end.Token, abort));
        await clients.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await new Polling(time, Patience, Pause).UntilAsync(() => clients.IsCompleted || HaveWritten(), CancellationToken.None);
        await end.CancelAsync();
        await clients;
    }

    /// <summary>Settles every transfer and reads everything through every site, when the clients have ended and all is healed.</summary>
    /// <returns>The run with what was recorded here.</returns>
    public async Task<RecordedRun> SettleAsync(RecordedRun run, CancellationToken abort)
    {
        var (sites, within) = (world.Addresses.Sites.ToArray(), options.SettleWithin);
        string[] keys = [.. _clients.SelectMany(c => c.History).SelectMany(t => t.Reads.Keys.Concat(t.Writes.Keys)).Distinct()];
        if (_credit is not null) await _credit.SettleAsync(n => At(sites[n % sites.Length]), within, abort);
        foreach (var site in sites)
        {
            if (_credit is not null) await _credit.CloseAsync(site, At(site), within, abort);
            if (_registers is null) continue;
            await _registers.CloseAsync(site, At(site), within, abort);
            await NewClient(RecordedRun.FinalReader(site), site).VisitAsync(keys, within, abort);
        }

        return run with { Transactions = [.. _clients.SelectMany(c => c.History).OrderBy(t => t.ReturnedAt)], Ledgers = Ledgers() };
    }

    private IEnumerable<Task> Start(CancellationToken stop, CancellationToken abort)
    {
        foreach (var site in world.Addresses.Sites)
        {
            if (_credit is not null) yield return _credit.RunAsync($"{site}-k", At(site), stop, abort);
            if (_registers is null) continue;
            yield return _registers.RunAsync($"{site}-m", At(site), stop, abort);
            yield return NewClient($"{site}-t", site).RunAsync(stop, abort);
        }
    }

    private RecordedLedger[] Ledgers() => [.. new[] { _credit?.Ledger, _registers?.Ledger }.OfType<RecordedLedger>()];

    private bool HaveWritten() => Ledgers().All(TransactionChecks.HasMoved)
        && (_registers is null || _clients.SelectMany(c => c.History).Any(TransactionChecks.HasWrittenSeveral));

    private TransactionClient NewClient(string name, string site)
    {
        var (attempts, keys) = (At(site), new KeyWindow($"{options.KeyPrefix}t", Registers));
        _clients.Add(new TransactionClient(
            options.KeyPrefix + name, attempts, () => keys.Next(attempts.Pace.Random, attempts.Pace.Elapsed),
            () => Interlocked.Increment(ref _lastValue)));
        return _clients[^1];
    }

    private Attempts At(string site) => load.AttemptsOf(world.CallerAt(site), unchecked((options.Seed * 1000) + 700 + _paces++));
}
