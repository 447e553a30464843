using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <summary>A site's store in this process, for tests and getting started. Thread-safe.</summary>
internal sealed class MemoryStore : IStoreProvider, IStrongStoreProvider, IReplicatedStoreProvider, IViewStoreProvider
{
    /// <summary>Stands where settings want one; it leads nowhere.</summary>
    public const string ConnectionString = "in-memory";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, MemoryData> _services = [];

    /// <summary>Calls run in order and off their callers' threads, so that grains interleave as they do with a server.</summary>
    private readonly TaskFactory _calls = new(
        CancellationToken.None, TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.HideScheduler, default,
        new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    private volatile bool _isStopped;
    private volatile int _run = 1;

    /// <summary>Rises with every restart.</summary>
    public int Run => _run;

    /// <summary>Refuses calls, as if killed. Acknowledged writes are kept.</summary>
    public void Stop()
    {
        lock (_gate) (_isStopped, _run) = (true, _run + 1);
    }

    public void Start() => _isStopped = false;

    /// <summary>Restarts without any data.</summary>
    public void Lose()
    {
        lock (_gate)
        {
            _services.Clear();
            _run++;
        }
    }

    /// <exception cref="StoreException">It is stopped, or this is another run.</exception>
    public Task<T> CallAsync<T>(string serviceId, int run, Func<MemoryData, T> call) => _calls.StartNew(() =>
    {
        lock (_gate)
        {
            if (_isStopped || run != _run)
                throw new StoreException(CallOutcome.NotApplied, "the store was stopped; nothing was sent to it.", new IOException());
            return call(_services.GetValueOrDefault(serviceId) ?? (_services[serviceId] = new()));
        }
    });

    public StoreAddress AddressOf(string connectionString) => new([], HasPassword: false, UsesTls: false, TlsRemedy: "");

    public ISiteStates OpenSiteStates(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        new MemorySiteStates(new(this, serviceId, admission: null));

    public IViewStore OpenViews(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        new MemoryViews(new(this, serviceId, admission: null));

    public async Task<IStrongData> ConnectAsync(
        ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger)
    {
        var session = new MemorySession(this, serviceId, async run =>
        {
            using var deadline = new CancellationTokenSource(options.AdmissionTimeout);
            return await admission.AdmitAsync(
                new StoreRun($"{run}", FlushesFirst: true, IsPromoted: false), new MemoryMarks(this, serviceId, run),
                deadline.Token).ConfigureAwait(false);
        });
        return new MemoryStrongData(await session.ConnectAsync(options.Standings, logger).ConfigureAwait(false));
    }

    public Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken) =>
        Task.FromResult<IStrongInspection>(new MemoryInspection(new(this, serviceId, admission: null)));

    public async Task<IReplicatedData> ConnectAsync(
        ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        var session = new MemorySession(this, options.ServiceId, incarnations is null ? null : AdmitAsync);
        await session.ConnectAsync(options.Connection.Standings, logger).ConfigureAwait(false);
        return new MemoryReplicatedData(new(session, incarnations ?? Incarnations.None, time), options);

        async Task<string?> AdmitAsync(int run)
        {
            var (found, refusal) = await incarnations
                .FindAsync(asked => CallAsync<string[]?>(options.ServiceId, run, data => data.Replicated.Admit(run, asked)))
                    .ConfigureAwait(false);
            if (found is not null) incarnations.Settle(found);
            return refusal;
        }
    }
}

/// <summary>All that a <see cref="MemoryStore"/> has of one service.</summary>
internal sealed class MemoryData
{
    public DateTimeOffset Created { get; } = TimeProvider.System.GetUtcNow();

    public StrongTables Strong { get; } = new();

    public ReplicatedTables Replicated { get; } = new();

    public Dictionary<string, SiteState> SiteStates { get; } = [];

    public Dictionary<(string Key, string Part), byte[]> Notes { get; } = [];
}
