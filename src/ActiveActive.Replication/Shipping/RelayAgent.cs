using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace ActiveActive.Replication;

/// <summary>
/// Ships this site's writes to its hub. One per silo; each partition is shipped by the silo that <see cref="PartitionMap"/> names.
/// Thread-safe.
/// </summary>
internal sealed partial class RelayAgent : IDisposable
{
    /// <summary>
    /// Delay before the store learns what is in the hub. Longer saves more updates for frequently written grains, but ships more duplicates
    /// after a silo dies.
    /// </summary>
    private static readonly TimeSpan RecordPeriod = TimeSpan.FromMilliseconds(512);

    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(2);

    private readonly SiteId _site;
    private readonly PartitionAssignment _assignment;
    private readonly RelayServiceClient _otherSilos;
    private readonly TimeProvider _time;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly PartitionRelay[] _relays;
    private readonly ConcurrentDictionary<SiloAddress, RemoteMarks> _remote = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly ShippingLane[] _lanes;
    private readonly DirectShipping _direct;
    private readonly WakeSignal _shipped = new();
    private Task[] _loops = [];

    public RelayAgent(
        StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, RelayServiceClient otherSilos,
        IServiceProvider services, TimeProvider time, ILogger<RelayAgent> logger)
    {
        _site = peers.OwnSite;
        _assignment = assignment;
        _otherSilos = otherSilos;
        _services = services;
        _time = time;
        _logger = logger;
        _direct = Create<DirectShipping>(_logger, _ended.Token);
        _lanes = new ShippingLane[peers.HubPartitions(_site)];
        _relays = [.. Enumerable.Range(0, connection.Keys.Count).Select(CreateRelay)];
        for (var lane = 0; lane < _lanes.Length; lane++) _lanes[lane] = CreateLane(lane);
    }

    /// <summary>The partitions this silo ships now.</summary>
    public IEnumerable<PartitionRelay> Owned => _relays.Where(r => _assignment.Owns(r.Partition));

    public void Start() => _loops =
    [
        .. _lanes.Select(lane => Task.Run(() => lane.RunAsync(_stopping.Token))),
        .. _relays.Select(relay => Task.Run(() => relay.SweepAsync(_stopping.Token))),
        Task.Run(() => RecordAsync(_stopping.Token)),
    ];

    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Saves the next silo from shipping it again.
        await RecordAllAsync().WaitAsync(Farewell, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ships what a site's last silo would leave behind. After <see cref="StopAsync"/>, and after its grains have saved.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (_loops.Length > 0) await Create<LastShipment>(_relays, _lanes).RunAsync(cancellationToken);
        await _ended.CancelAsync();
    }

    /// <summary>Tells the store now what is in the hub.</summary>
    public Task RecordAllAsync() => Task.WhenAll(_relays.Select(relay => relay.RecordAsync(CancellationToken.None)));

    public void Dispose()
    {
        if (!_ended.IsCancellationRequested) _ended.Cancel();
        _ended.Dispose();
        foreach (var relay in _relays) relay.Dispose();
        foreach (var lane in _lanes) lane.Dispose();
        _shipped.Dispose();
        _direct.Dispose();
        _stopping.Dispose();
    }

    /// <summary>A grain of this silo has something to ship.</summary>
    public void Mark(int partition, string grain)
    {
        var owner = _assignment.Map.OwnerOf(partition);
        if (owner is null || owner.Equals(_assignment.Silo)) _relays[partition].Mark(grain);
        else _remote.GetOrAdd(owner, static (silo, self) => self.Meet(silo), this).Add(partition, grain);
    }

    /// <summary>A silo has a new address at each start, so those that ship nothing are forgotten. Their queued marks still go.</summary>
    private RemoteMarks Meet(SiloAddress silo)
    {
        foreach (var gone in _remote.Keys.Except(Enumerable.Range(0, _relays.Length).Select(_assignment.Map.OwnerOf)))
            _remote.TryRemove(gone!, out _);
        return new RemoteMarks(silo, this);
    }

    /// <summary>
    /// Another silo says that a grain has something to ship. Shipping it is right even if the partition has moved on meanwhile.
    /// </summary>
    public void MarkOwn(int partition, string grain)
    {
        if ((uint)partition < (uint)_relays.Length) _relays[partition].MarkTold(grain);
    }

    public void OnMapChanged()
    {
        foreach (var relay in _relays) relay.OnMapChanged(_assignment.Owns(relay.Partition));
    }

    /// <summary>Creates a part that is no service, because it belongs to this agent. The container supplies its other arguments.</summary>
    private T Create<T>(params object[] arguments) => ActivatorUtilities.CreateInstance<T>(_services, arguments);

    private PartitionRelay CreateRelay(int partition)
    {
        var sweep = Create<PartitionSweep>(
            partition, Create<OperationExpiry>(partition, _logger), Create<FarFutureRelease>(partition, _logger),
            Create<TombstoneCollector>(partition, _logger), _logger);
        Action wakeLane = () => _lanes[partition % _lanes.Length].Wake();
        return Create<PartitionRelay>(partition, wakeLane, _shipped, _direct, sweep, _logger);
    }

    private ShippingLane CreateLane(int hubPartition)
    {
        PartitionRelay[] carried = [.. FoldedPartitioner.CarriedBy(hubPartition, _lanes.Length, _relays.Length).Select(p => _relays[p])];
        return Create<ShippingLane>(hubPartition, carried, () => StreamOf(hubPartition), _logger);
    }

    private IAsyncStream<byte[]> StreamOf(int hubPartition) =>
        _services.GetRequiredKeyedService<IStreamProvider>(ReplicationStreams.WriterName)
        .GetStream<byte[]>(
            StreamId.Create(
                ReplicationStreams.NamespaceOf(_site), hubPartition.ToString(System.Globalization.CultureInfo.InvariantCulture)));

    private async Task RecordAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                if (!_relays.Any(relay => relay.HasToRecord)) await _shipped.WaitAsync(cancellationToken);
                await Task.Delay(RecordPeriod, _time, cancellationToken);
                // All at once, so that they share the store's flushes.
                await Task.WhenAll(_relays.Select(relay => relay.RecordAsync(cancellationToken)));
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                LogNotRecorded(_logger, error.Message);
                await Task.Delay(2 * RecordPeriod, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Marks for one other silo: those that queue while a message is in flight form the next one.</summary>
    private sealed class RemoteMarks(SiloAddress silo, RelayAgent agent)
    {
        private readonly Lock _gate = new();
        private Dictionary<int, HashSet<string>> _waiting = [];
        private bool _sending;

        public void Add(int partition, string grain)
        {
            lock (_gate)
            {
                if (!_waiting.TryGetValue(partition, out var grains))
                    _waiting[partition] = grains = new HashSet<string>(StringComparer.Ordinal);
                grains.Add(grain);
                if (_sending) return;
                _sending = true;
            }

            _ = Task.Run(SendAsync);
        }

        private async Task SendAsync()
        {
            while (true)
            {
                Dictionary<int, HashSet<string>> batch;
                lock (_gate)
                {
                    if (_waiting.Count == 0)
                    {
                        _sending = false;
                        return;
                    }

                    (batch, _waiting) = (_waiting, []);
                }

                try
                {
                    var service = agent._otherSilos.At(silo);
                    foreach (var (partition, grains) in batch) await service.Mark(partition, [.. grains]);
                }
                catch (Exception error)
                {
                    // The marks are in the store too; whoever ships the partition finds them at its next sweep.
                    LogMarkLost(agent._logger, silo, error.Message);
                }
            }
        }
    }

    [LoggerMessage(4, LogLevel.Warning, "shipping progress could not be stored; retrying: {Reason}")]
    private static partial void LogNotRecorded(ILogger logger, string reason);

    [LoggerMessage(1, LogLevel.Warning, "silo {Silo} could not be told what to ship; it will find it in the store: {Reason}")]
    private static partial void LogMarkLost(ILogger logger, SiloAddress silo, string reason);
}
