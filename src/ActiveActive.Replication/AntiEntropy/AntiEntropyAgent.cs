using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Compares the partitions this silo ships with the other sites. At once, and until it came out whole, where something is known to be
/// missing here: after a gap in the log, a hub made anew, or a new incarnation of the own store, which an empty site has too. Each
/// <see cref="AntiEntropyOptions.Period"/> where nothing is. Safe for concurrent use.
/// </summary>
/// <remarks>Digests are of what was written: a state that was damaged in the store since is found by reading it. A command reads all of
/// them, at both sites; otherwise one bucket of each partition is read each <see cref="AntiEntropyOptions.Period"/>, which comes to each
/// state every few hours.</remarks>
internal sealed partial class AntiEntropyAgent(ReplicationRuntime runtime, ILogger logger) : IDisposable
{
    private static readonly TimeSpan TellTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Less than anybody on the way to an operator waits.</summary>
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(5);

    private readonly RepairPace _pace = new(runtime.Options.AntiEntropy, runtime.Time);
    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), Care> _cares = new();

    /// <summary>Where commands that ran out of time are gone on with.</summary>
    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), int> _reached = new();

    private volatile TaskCompletionSource _wake = NewWake();

    /// <summary>Mends what is damaged in the store.</summary>
    public DamagedStates Damaged { get; } = new(runtime, logger);

    /// <summary>Sites whose state of a partition is still to be received, for the partitions this silo ships.</summary>
    public IEnumerable<(int Partition, SiteId Peer)> Pending => _cares.Where(c => c.Value.IsPending).Select(c => c.Key);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        DamageMetrics.Begin();
        if (runtime.Link.IsEnabled)
            foreach (var peer in runtime.Peers) _ = WakeWhenConnectedAsync(peer, cancellationToken);
        while (!cancellationToken.IsCancellationRequested)
        {
            var wake = _wake;
            var owned = runtime.Relay.Owned.Select(r => r.Partition).ToHashSet();
            foreach (var (place, care) in _cares)
                if (!owned.Contains(place.Partition) && care.Running.IsCompleted) _cares.TryRemove(place, out _);
            foreach (var partition in owned)
            {
                foreach (var peer in runtime.Peers)
                {
                    var care = _cares.GetOrAdd((partition, peer), _ => new Care(runtime.Time.GetTimestamp(), FirstLook(partition)));
                    if (care.Running.IsCompleted)
                        care.Running = Task.Run(() => CareAsync(partition, peer, care, cancellationToken), CancellationToken.None);
                }
            }

            await wake.Task.WaitAsync(runtime.Options.SweepPeriod, runtime.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_cares.Values.Select(c => c.Running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A silo that has just started tries before it is connected: it need not wait for the next round.</summary>
    private async Task WakeWhenConnectedAsync(SiteId peer, CancellationToken cancellationToken)
    {
        await runtime.Link.GetPeer(peer).WaitForConnectionAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Wake();
    }

    /// <summary>Partitions came or went: looks at once.</summary>
    public void Wake() => Interlocked.Exchange(ref _wake, NewWake()).TrySetResult();

    /// <summary>
    /// Compares a partition with another site now, by what is stored and not by digests alone, and repairs whatever differs, for at most
    /// <see cref="LongestCommand"/>. The next one goes on where it ran out of time.
    /// </summary>
    /// <exception cref="ActiveActiveException">A site or store did not answer. What was repaired stays so.</exception>
    public async Task<RepairResult> RepairAsync(int partition, SiteId peer)
    {
        using var patience = new CancellationTokenSource(LongestCommand, runtime.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, runtime.Stopping);
        _reached.TryRemove((partition, peer), out var first);
        var repair = new PartitionRepair(
            runtime, _pace, partition, peer, ComparisonScope.Everything, Enumerable.Range(first, ReplicatedKeys.Buckets - first));
        var isComplete = true;
        try
        {
            await RunAsync(repair, partition, peer, "command", stop.Token);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            isComplete = false;
            if (repair.Comparison.Reached < ReplicatedKeys.Buckets) _reached[(partition, peer)] = repair.Comparison.Reached;
        }

        var comparison = repair.Comparison;
        return new RepairResult(
            partition, peer, comparison.Differences, comparison.Pushed, comparison.Pulled, comparison.Refused, repair.Bytes, isComplete);
    }

    /// <summary>What is done and left where something was known to be missing, by site.</summary>
    public Dictionary<SiteId, RepairProgress> Progress() =>
        _cares.GroupBy(c => c.Key.Peer).ToDictionary(g => g.Key, g => RepairShare.Sum([.. g.Select(c => c.Value.Share)]));

    /// <summary>The longest time for which a partition that this silo ships was not compared.</summary>
    public TimeSpan Age() => _cares.Values.Select(c => c.Age(runtime.Time)).DefaultIfEmpty().Max();

    public void Dispose() => _pace.Dispose();

    private static TaskCompletionSource NewWake() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Spread over the first period, so that a silo that starts does not compare everything at once.</summary>
    private TimeSpan FirstLook(int partition) => runtime.Options.AntiEntropy.Period * (partition + 1) / ReplicatedKeys.Partitions;

    private async Task CareAsync(int partition, SiteId peer, Care care, CancellationToken cancellationToken)
    {
        var isKnown = false;
        try
        {
            var inbox = await runtime.Store.ReadInboxAsync(partition, peer, cancellationToken);
            isKnown = true;
            care.Expect(inbox.NeedsState);
            if (inbox.IsInDebt) await TellAsync(partition, peer, inbox.Owed, cancellationToken);
            if (inbox.NeedsState) await ReceiveAsync(partition, peer, care, inbox.Asked, cancellationToken);
            else if (care.IsDue(runtime.Time)) await LookAsync(partition, peer, care, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo stops.
        }
        catch (Exception error)
        {
            // Whatever it is, it is tried again; what was repaired is equal by then.
            runtime.Metrics.Compared(peer, "failed");
            // A store that does not answer may have lost everything.
            if (!isKnown) care.Expect(true);
            LogNotCompared(logger, partition, peer, error.Message);
        }
        finally
        {
            care.End();
        }
    }

    private async Task ReceiveAsync(int partition, SiteId peer, Care care, long asked, CancellationToken cancellationToken)
    {
        await runtime.Tombstones.LearnAsync(partition, peer, cancellationToken);
        var shipped = await AskShippedAsync(partition, peer, cancellationToken);
        var repair = new PartitionRepair(runtime, _pace, partition, peer, ComparisonScope.Everything);
        care.Begin(repair);
        await RunAsync(repair, partition, peer, "missing", cancellationToken);
        // What cannot be merged now (newer schema, a clock far ahead) keeps the asking open.
        if (!repair.Comparison.IsWhole) return;
        await new TombstoneTransfer(runtime, _pace, partition, repair).RunAsync(cancellationToken);
        care.Expect(!await runtime.Store.Inbox.ReceivedStateAsync(partition, peer, asked, repair.Incarnation, shipped, cancellationToken));
        care.Looked(runtime.Time, runtime.Options.AntiEntropy.Period);
    }

    /// <summary>What the state will have that is received from now on; null when the other site does not tell, as those of earlier versions.</summary>
    private async Task<ShipChain?> AskShippedAsync(int partition, SiteId peer, CancellationToken cancellationToken)
    {
        var answer = new ArrayBufferWriter<byte>();
        try
        {
            await runtime.Link.GetPeer(peer).CallAsync(ShippedHandler.Name, PartitionRequest.Write(partition), answer, TellTimeout, cancellationToken);
            return ShippedHandler.Read(answer.WrittenSpan);
        }
        catch (Exception error) when (error is SiteLinkException or FormatException)
        {
            return null;
        }
    }

    private async Task LookAsync(int partition, SiteId peer, Care care, CancellationToken cancellationToken)
    {
        var repair = new PartitionRepair(runtime, _pace, partition, peer, ComparisonScope.Lasting, [care.NextInspected()]);
        await RunAsync(repair, partition, peer, "lasting", cancellationToken);
        care.Looked(runtime.Time, runtime.Options.AntiEntropy.Period);
        if (repair.Comparison.Differences > 0) LogLasting(logger, partition, peer, repair.Comparison.Differences);
    }

    private async Task RunAsync(PartitionRepair repair, int partition, SiteId peer, string cause, CancellationToken cancellationToken)
    {
        var started = runtime.Time.GetTimestamp();
        await repair.RunAsync(cancellationToken);
        var comparison = repair.Comparison;
        runtime.Metrics.Compared(peer, comparison.Differences == 0 ? "equal" : "repaired");
        runtime.Metrics.Differed(peer, cause, comparison.Differences);
        if (comparison.Differences > 0)
        {
            LogRepaired(logger, partition, peer, comparison.Differences, comparison.Pushed, comparison.Pulled, comparison.Refused,
                repair.Bytes,
                (long)runtime.Time.GetElapsedTime(started).TotalMilliseconds);
        }
    }

    /// <summary>
    /// What the other site had shipped before it lost something was applied here after it had asked for state: it is to ask again.
    /// </summary>
    private async Task TellAsync(int partition, SiteId peer, long debt, CancellationToken cancellationToken)
    {
        await runtime.Link.GetPeer(peer).CallAsync(
            AskAgainHandler.Name, PartitionRequest.Write(partition), new ArrayBufferWriter<byte>(), TellTimeout, cancellationToken);
        await runtime.Store.NoteToldAsync(partition, peer, debt, cancellationToken);
        LogTold(logger, partition, peer);
    }

    [LoggerMessage(1, LogLevel.Information,
        "partition {Partition}: repaired with {Peer}: {Differences} grains differed, {Pushed} sent, {Pulled} received, {Refused} "
        + "refused; {Bytes} bytes, {Milliseconds} ms")]
    private static partial void LogRepaired(
        ILogger logger, int partition, SiteId peer, int differences, int pushed, int pulled, int refused, long bytes, long milliseconds);

    [LoggerMessage(2, LogLevel.Debug, "partition {Partition}: not compared with {Peer} now, tried again: {Reason}")]
    private static partial void LogNotCompared(ILogger logger, int partition, SiteId peer, string reason);

    [LoggerMessage(3, LogLevel.Information,
        "partition {Partition}: {Peer} was told to ask for state again: events it may have lost were applied here late")]
    private static partial void LogTold(ILogger logger, int partition, SiteId peer);

    [LoggerMessage(4, LogLevel.Warning,
        "partition {Partition}: {Differences} grains differed from {Peer} for longer than writes take to cross, and "
        + "nothing had said so; repaired")]
    private static partial void LogLasting(ILogger logger, int partition, SiteId peer, int differences);

    /// <summary>What is known of one partition and one other site.</summary>
    private sealed class Care(long began, TimeSpan firstLook)
    {
        private long _looked = began;
        private TimeSpan _pause = firstLook;
        private PartitionRepair? _repair;
        private long _grains;
        private long _bytes;

        private int _inspected = RandomNumberGenerator.GetInt32(ReplicatedKeys.Buckets);

        public Task Running { get; set; } = Task.CompletedTask;

        /// <summary>Whether something is known to be missing.</summary>
        public bool IsPending { get; private set; }

        /// <summary>What came of it since something was known to be missing.</summary>
        public RepairShare Share =>
            new(IsPending, Volatile.Read(ref _grains) + (_repair?.Exchanged ?? 0), Volatile.Read(ref _bytes) + (_repair?.Bytes ?? 0),
                _repair?.Left);

        public bool IsDue(TimeProvider time) => Age(time) >= _pause;

        public TimeSpan Age(TimeProvider time) => time.GetElapsedTime(Volatile.Read(ref _looked));

        public void Expect(bool pending)
        {
            if (pending && !IsPending) (_grains, _bytes) = (0, 0);
            IsPending = pending;
        }

        /// <summary>
        /// The bucket whose states are read next. Begins anywhere: a silo that is restarted every hour comes to all of them, too.
        /// </summary>
        public int NextInspected() => _inspected = (_inspected + 1) % ReplicatedKeys.Buckets;

        public void Begin(PartitionRepair repair) => _repair = repair;

        public void Looked(TimeProvider time, TimeSpan period)
        {
            _pause = period;
            Volatile.Write(ref _looked, time.GetTimestamp());
        }

        /// <summary>The next try begins anew, and finds equal what this one has repaired.</summary>
        public void End()
        {
            if (_repair is not { } repair) return;
            _grains += repair.Exchanged;
            _bytes += repair.Bytes;
            _repair = null;
        }
    }
}

/// <summary>
/// Counts states that were found damaged in the store. Observed, so that both figures are there from the beginning: the first damage is a
/// rise only from something.
/// </summary>
/// <remarks>One meter for the process: where several silos share one, an observed figure would vanish for all of them with the first that
/// stops.</remarks>
internal static class DamageMetrics
{
    private static readonly Meter Meter = new(ReplicationMetrics.MeterName);
    private static long _mended;
    private static long _unreadable;

    static DamageMetrics() => Meter.CreateObservableCounter("activeactive.replication.damaged", Read, "{state}",
        "Times that a grain's state was found to be damaged in the store, by outcome: mended, unreadable (no other copy could be had).");

    /// <summary>Shows the figures from now on.</summary>
    public static void Begin()
    {
    }

    public static void Mended() => Interlocked.Increment(ref _mended);

    public static void Unreadable() => Interlocked.Increment(ref _unreadable);

    private static Measurement<long>[] Read() =>
    [
        new(Interlocked.Read(ref _mended), new KeyValuePair<string, object?>("outcome", "mended")),
        new(Interlocked.Read(ref _unreadable), new KeyValuePair<string, object?>("outcome", "unreadable")),
    ];
}

/// <summary>How the repair of one partition with one other site stands.</summary>
/// <param name="IsPending">Whether something is known to be missing.</param>
/// <param name="Grains">States exchanged so far.</param>
/// <param name="Bytes">Bytes that crossed for them.</param>
/// <param name="Left">Grains still to be looked at or exchanged; null while that cannot be told.</param>
internal readonly record struct RepairShare(bool IsPending, long Grains, long Bytes, long? Left)
{
    /// <summary>The whole, with what is left estimated from the partitions that can tell: hashing makes them alike. Pure.</summary>
    public static RepairProgress Sum(IReadOnlyCollection<RepairShare> shares)
    {
        var (grains, bytes) = (shares.Sum(s => s.Grains), shares.Sum(s => s.Bytes));
        var pending = shares.Where(s => s.IsPending).ToArray();
        var told = pending.Where(s => s.Left is not null).ToArray();
        // A finished partition tells the size of one that has not begun, too.
        var sizes = shares.Where(s => !s.IsPending && s.Grains > 0).Select(s => s.Grains).Concat(told.Select(s => s.Grains + s.Left!.Value))
            .ToArray();
        long? left = pending.Length == told.Length ? told.Sum(s => s.Left!.Value)
            : sizes.Length == 0 ? null
            : told.Sum(s => s.Left!.Value) + (long)(sizes.Average() * (pending.Length - told.Length));
        return new RepairProgress(
            grains, bytes, left, left is null || grains == 0 ? (left == 0 ? 0 : null) : (long)((double)bytes / grains * left.Value));
    }
}
