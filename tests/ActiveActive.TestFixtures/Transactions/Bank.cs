using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Strong;
using ActiveActive.Transactions;
using Orleans.Configuration;

namespace ActiveActive.Tests.Transactions;

/// <summary>Two sites that each own half of the groups, and whose steps of a commit a test can hold up.</summary>
public sealed class Bank : IAsyncLifetime
{
    internal const int Groups = 4;
    internal const int MostStates = 8;
    private readonly TwoSitesOptions _options = new();
    private readonly List<Stop> _stops = [];
    private int _keys;

    /// <summary>However busy the machine, no lease and no transaction ends by itself.</summary>
    public Bank()
    {
        _options.Settings["Strong:Groups"] = $"{Groups}";
        _options.Settings["Strong:MaxTransactionStates"] = $"{MostStates}";
        _options.Settings["Strong:TransactionTimeout"] = _options.Settings["Strong:LeaseDuration"] = $"{LastResort.Limit}";
        _options.Settings["Strong:PeerSilence"] = "00:01:00";
    }

    internal TwoSites Sites { get; private set; } = null!;

    /// <summary>The application's filter of outgoing calls, in both sites.</summary>
    internal Func<IOutgoingGrainCallContext, Task> Outgoing { get; set; } = call => call.Invoke();

    internal static async Task<Bank> StartAsync(params (string Key, string Value)[] settings)
    {
        var bank = new Bank();
        foreach (var (key, value) in settings) bank._options.Settings[key] = value;
        await bank.InitializeAsync();
        return bank;
    }

    public async ValueTask InitializeAsync()
    {
        Sites = await TwoSites.StartAsync(
            silo => silo.UseTransactions().AddMemoryGrainStorage("accounts").AddIncomingFault(InvokeAsync)
                .AddOutgoingFault(call => Outgoing(call)).ConfigureServices(services => services.AddKeyedSingleton<Till>(nameof(Till)))
                .Configure<TransactionalStateOptions>(o => o.LockTimeout = o.LockAcquireTimeout = o.PrepareTimeout = LastResort.Limit),
            _options);
        await MoveAsync(group => group % 2 == 0 ? Sites.A : Sites.B);
    }

    public async ValueTask DisposeAsync()
    {
        lock (_stops) _stops.ForEach(stop => stop.GoOn());
        await Sites.DisposeAsync();
    }

    internal static IStrongTransactions TransactionsOf(TestSite site) => site.Services.GetRequiredService<IStrongTransactions>();

    internal static IAccount Account(TestSite site, string key) => site.Grains.GetGrain<IStrongAccount>(key);

    internal static Task<long> TransferAsync(
        TestSite site, string from, string to, long amount, OperationId id = default, Stop? until = null) =>
        TransactionsOf(site).RunAsync(
            async () =>
            {
                await Account(site, from).Add(-amount);
                await Account(site, to).Add(amount);
                return await Account(site, from).Get();
            },
            Operation.Of(id, "transfer", from, to, amount), until?.Token ?? default);

    internal static Task<(long, long)> BalancesAsync(TestSite site, string one, string other) =>
        TransactionsOf(site).RunAsync(async () => (await Account(site, one).Get(), await Account(site, other).Get()));

    /// <summary>A new key of a grain that a site owns at first.</summary>
    internal string KeyAt(TestSite site, string type = "test.strong-account") => Next(site, key => GrainId.Create(type, key));

    /// <summary>A new id of a transaction that a site coordinates at first.</summary>
    internal OperationId IdAt(TestSite site) => OperationId.Parse(
        Next(site, id => GrainId.Create(Coordinators.GrainType, $"{Coordinators.NumberOf(OperationId.Parse(id))}")));

    /// <summary>Hands every group to a site.</summary>
    internal Task MoveAsync(Func<int, TestSite> to) => Until.HoldsAsync("the groups to be where they belong, in both stores", () =>
    {
        var missing = Enumerable.Range(0, Groups).Where(group =>
            EngineOf(to(group)).Reports.Find(new(group)) is not { IsServedHere: true, InSync.Count: 2 }).ToArray();
        foreach (var group in missing) EngineOf(to(group) == Sites.A ? Sites.B : Sites.A).HandOver(new(group), to(group).Id);
        return Task.FromResult(missing.Length == 0 ? null : $"not {string.Join(", ", missing)}");
    });

    /// <summary>Has both sites know who owns what.</summary>
    internal Task KnownAsync() => Until.HoldsAsync("each site to know the other's groups", () => Task.FromResult(
        Enumerable.Range(0, Groups).Select(group => new GroupId(group)).All(group =>
            EngineOf(Sites.A).Locator.Locate(group).Holder is { } holder
            && holder.Site == EngineOf(Sites.B).Locator.Locate(group).Holder?.Site)
            ? null : "they differ"));

    /// <summary>Holds up the next call of a method where its grain is owned.</summary>
    /// <param name="method">Its name.</param>
    /// <param name="key">The grain's key; null: any.</param>
    /// <param name="isAfter">Whether it is the answer that waits.</param>
    internal Stop StopAt(string method, string? key = null, bool isAfter = false)
    {
        var stop = new Stop(method, key, isAfter);
        lock (_stops) _stops.Add(stop);
        return stop;
    }

    private static OwnershipEngine EngineOf(TestSite site) => site.Services.GetRequiredService<StrongStateRuntime>().Engine;

    private string Next(TestSite site, Func<string, GrainId> grain)
    {
        while (true)
        {
            var key = $"k{Interlocked.Increment(ref _keys)}";
            if (StrongGroups.Of(grain(key), Groups).Value % 2 == (site == Sites.A ? 0 : 1)) return key;
        }
    }

    private async Task InvokeAsync(IIncomingGrainCallContext call)
    {
        Stop? stop;
        lock (_stops) stop = _stops.Find(stop => stop.Takes(call));
        if (stop is { IsAfter: false }) await stop.WaitAsync();
        await call.Invoke();
        if (stop is { IsAfter: true }) await stop.WaitAsync();
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "Its source of cancellation has no timer.")]
    internal sealed class Stop(string method, string? key, bool isAfter)
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly CancellationTokenSource _taken = new();

        public bool IsAfter => isAfter;

        /// <summary>Cancelled when the call has come.</summary>
        public CancellationToken Token => _taken.Token;

        public Task Reached => _reached.Task.WaitAsync(LastResort.Limit);

        public void GoOn() => _released.TrySetResult();

        /// <summary>Its caller hears that the connection broke.</summary>
        public void Break() => _released.TrySetException(new TimeoutException("the test has broken this call."));

        public bool Takes(IIncomingGrainCallContext call)
        {
            if (_taken.IsCancellationRequested || call.MethodName != method || (key is not null && call.TargetId.Key.ToString() != key))
                return false;
            if (method == "FinishAsync" && call.Request.GetArgument(2) is false) return false; // of an attempt that was aborted
            _taken.Cancel();
            return true;
        }

        public Task WaitAsync()
        {
            _reached.SetResult();
            return _released.Task;
        }
    }
}
