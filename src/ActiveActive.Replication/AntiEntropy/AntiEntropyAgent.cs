using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Compares the partitions this silo ships with the other sites. If data is known to be missing here, it compares immediately and until
/// complete: after a gap in the log, a recreated hub, or a new incarnation of the local store (which includes an empty site). Otherwise
/// once per <see cref="AntiEntropyOptions.Period"/>. Thread-safe.
/// </summary>
/// <remarks>Digests reflect what was written, so later damage in the store is found only by reading the state. A command reads all states,
/// at both sites; otherwise one bucket per partition is read each <see cref="AntiEntropyOptions.Period"/>, which covers every state every
/// few hours, or as fast as <see cref="BackgroundReads"/> allows.</remarks>
internal sealed partial class AntiEntropyAgent(
    StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, PartitionRepairFactory repairs, RepairPace pace,
    LocalTombstones tombstones, ReplicationMetrics metrics, StopSignal stop, IOptions<ReplicationOptions> options, TimeProvider time,
    ILogger<AntiEntropyAgent> logger)
{
    private static readonly TimeSpan TellTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Shorter than any timeout between here and the operator.</summary>
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), Care> _cares = new();

    /// <summary>Where commands that timed out resume.</summary>
    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), int> _reached = new();

    private readonly AbsenceWatch _absences = new();

    private volatile TaskCompletionSource _wake = NewWake();

    /// <summary>Sites whose state of a partition is still to be received, for the partitions this silo ships.</summary>
    public IEnumerable<(int Partition, SiteId Peer)> Pending => _cares.Where(c => c.Value.IsPending).Select(c => c.Key);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        DamageMetrics.Begin();
        if (peers.Link.IsEnabled)
            foreach (var peer in peers.All) _ = WakeWhenConnectedAsync(peer, cancellationToken);
        while (!cancellationToken.IsCancellationRequested)
        {
            var wake = _wake;
            var owned = Enumerable.Range(0, connection.Keys.Count).Where(assignment.Owns).ToHashSet();
            SiteId[] sites = [.. peers.MembersAndConnected], away = [.. sites.Where(peer => !peers.IsConnected(peer))];
            if (peers.Link.IsEnabled && sites.Length > 1) _absences.Look(away, time.GetElapsedTime(0));
            foreach (var (place, care) in _cares)
                if (!(owned.Contains(place.Partition) && sites.Contains(place.Peer))
                    && care.Running.IsCompleted && care.Scrubbing.IsCompleted)
                    _cares.TryRemove(place, out _);
            foreach (var partition in owned)
            {
                foreach (var peer in sites)
                {
                    var care = _cares.GetOrAdd((partition, peer), _ => new Care(time.GetTimestamp(), FirstLook(partition)));
                    var round = away.Contains(peer) ? 0 : _absences.Round;
                    if (care.Running.IsCompleted)
                        care.Running = Task.Run(() => CareAsync(partition, peer, care, round, cancellationToken), CancellationToken.None);
                }
            }

            await wake.Task.WaitAsync(options.Value.SweepPeriod, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_cares.Values.Select(c => c.Running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_cares.Values.Select(c => c.Scrubbing)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A silo that just started tries before it is connected; this saves waiting for the next round.</summary>
    private async Task WakeWhenConnectedAsync(SiteId peer, CancellationToken cancellationToken)
    {
        await peers.Link.GetPeer(peer).WaitForConnectionAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Wake();
    }

    /// <summary>Checks immediately, after partitions changed.</summary>
    public void Wake() => Interlocked.Exchange(ref _wake, NewWake()).TrySetResult();

    /// <summary>
    /// Compares a partition with another site now, by stored state and not just digests, and repairs the differences, for at most
    /// <see cref="LongestCommand"/>. The next call resumes where this one timed out.
    /// </summary>
    /// <exception cref="ActiveActiveException">A site or store did not answer. Completed repairs are kept.</exception>
    public async Task<RepairResult> RepairAsync(int partition, SiteId peer)
    {
        using var patience = new CancellationTokenSource(LongestCommand, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop.Token);
        _reached.TryRemove((partition, peer), out var first);
        var repair = repairs.Create(partition, peer, ComparisonScope.Everything, Enumerable.Range(first, ReplicatedKeys.Buckets - first));
        var isComplete = true;
        try
        {
            await RunAsync(repair, partition, peer, "command", either.Token);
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

    /// <summary>Progress of the repair of known missing data, by site.</summary>
    public Dictionary<SiteId, RepairProgress> Progress() =>
        _cares.GroupBy(c => c.Key.Peer).ToDictionary(g => g.Key, g => RepairShare.Sum([.. g.Select(c => c.Value.Share)]));

    /// <summary>The longest time any partition this silo ships has gone uncompared.</summary>
    public TimeSpan Age() => _cares.Values.Select(c => c.Age(time)).DefaultIfEmpty().Max();

    private static TaskCompletionSource NewWake() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Spread over the first period, so that a silo that starts does not compare everything at once.</summary>
    private TimeSpan FirstLook(int partition) => options.Value.AntiEntropy.Period * (partition + 1) / connection.Keys.Count;

    private async Task CareAsync(int partition, SiteId peer, Care care, long round, CancellationToken cancellationToken)
    {
        var isKnown = false;
        try
        {
            var inbox = await connection.Store.Inbox.ReadAsync(partition, peer, cancellationToken);
            isKnown = true;
            care.Expect(inbox.NeedsState);
            if (inbox.IsInDebt) await TellAsync(partition, peer, inbox.Owed, cancellationToken);
            if (inbox.NeedsState) await ReceiveAsync(partition, peer, care, inbox.Asked, cancellationToken);
            else if (round > care.Round) await SpreadAsync(partition, peer, care, round, cancellationToken);
            else if (care.IsDue(time)) await LookAsync(partition, peer, care, inbox, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo is stopping.
        }
        catch (Exception error)
        {
            // Any failure is retried; what was already repaired then compares equal.
            metrics.Compared(peer, "failed");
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
        await tombstones.LearnAsync(partition, peer, cancellationToken);
        var shipped = await AskShippedAsync(partition, peer, cancellationToken);
        var repair = repairs.Create(partition, peer, ComparisonScope.Everything);
        care.Begin(repair);
        await RunAsync(repair, partition, peer, "missing", cancellationToken);
        // Anything that cannot be merged now (newer schema, a clock far ahead) keeps the request open.
        if (!repair.Comparison.IsWhole) return;
        await new TombstoneTransfer(connection, pace, partition, repair).RunAsync(cancellationToken);
        care.Expect(
            !await connection.Store.Inbox.ReceivedStateAsync(partition, peer, asked, repair.Incarnation, shipped, cancellationToken));
        care.Looked(time, options.Value.AntiEntropy.Period);
    }

    /// <summary>Exchanges all that differs: a routine comparison would take a busy grain's difference for writes in flight.</summary>
    private async Task SpreadAsync(int partition, SiteId peer, Care care, long round, CancellationToken cancellationToken)
    {
        var repair = repairs.Create(partition, peer, ComparisonScope.Everything);
        await RunAsync(repair, partition, peer, "absence", cancellationToken);
        care.Round = round;
    }

    /// <summary>
    /// What any state received from now on will include; null if the other site does not report it, as with earlier versions.
    /// </summary>
    private async Task<ShipChain?> AskShippedAsync(int partition, SiteId peer, CancellationToken cancellationToken)
    {
        var answer = new ArrayBufferWriter<byte>();
        try
        {
            await peers.Link.GetPeer(peer)
                .CallAsync(ShippedHandler.Name, PartitionRequest.Write(partition), answer, TellTimeout, cancellationToken);
            return ShippedHandler.Read(answer.WrittenSpan);
        }
        catch (Exception error) when (error is SiteLinkException or FormatException)
        {
            return null;
        }
    }

    private async Task LookAsync(int partition, SiteId peer, Care care, StoredInbox inbox, CancellationToken cancellationToken)
    {
        var repair = repairs.Create(partition, peer, ComparisonScope.Lasting);
        await RunAsync(repair, partition, peer, "lasting", cancellationToken);
        care.Looked(time, options.Value.AntiEntropy.Period);
        if (repair.Comparison.Differences > 0) LogLasting(logger, partition, peer, repair.Comparison.Differences);
        // Not awaited: it may wait long for its budget, and missing data must not wait with it.
        if (care.Scrubbing.IsCompleted) care.Scrubbing = ScrubAsync(partition, peer, care.NextInspected(), cancellationToken);
        if (await AskShippedAsync(partition, peer, cancellationToken) is { } shipped
            && care.Tail.IsOverdue(shipped, inbox.AppliedOf(shipped.Incarnation), time.GetElapsedTime(0)))
        {
            LogOverdue(logger, partition, peer);
            await ReceiveAsync(partition, peer, care, inbox.Asked, cancellationToken);
        }
        else if (repair.Comparison.Differences > 0)
        {
            // No merge repairs a grain that remembers a life which only the other site has retired. Receiving learns them too.
            await tombstones.LearnAsync(partition, peer, cancellationToken);
        }
    }

    private async Task ScrubAsync(int partition, SiteId peer, int bucket, CancellationToken cancellationToken)
    {
        try
        {
            var scrub = repairs.CreateScrub(partition, peer, bucket);
            await scrub.RunAsync(cancellationToken);
            metrics.Differed(peer, "lasting", scrub.Comparison.Differences);
            if (scrub.Comparison.Differences > 0) LogLasting(logger, partition, peer, scrub.Comparison.Differences);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotCompared(logger, partition, peer, error.Message);
        }
    }

    private async Task RunAsync(PartitionRepair repair, int partition, SiteId peer, string cause, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        await repair.RunAsync(cancellationToken);
        var comparison = repair.Comparison;
        metrics.Compared(peer, comparison.Differences == 0 ? "equal" : "repaired");
        metrics.Differed(peer, cause, comparison.Differences);
        if (repair.TooLarge is { } reason) LogTooLarge(logger, partition, peer, reason);
        if (comparison.Differences > 0)
        {
            LogRepaired(logger, partition, peer, comparison.Differences, comparison.Pushed, comparison.Pulled, comparison.Refused,
                repair.Bytes,
                (long)time.GetElapsedTime(started).TotalMilliseconds);
        }
    }

    /// <summary>
    /// Deltas the other site shipped before it lost data were applied here after it requested state: it must request again.
    /// </summary>
    private async Task TellAsync(int partition, SiteId peer, long debt, CancellationToken cancellationToken)
    {
        await peers.Link.GetPeer(peer).CallAsync(
            AskAgainHandler.Name, PartitionRequest.Write(partition), new ArrayBufferWriter<byte>(), TellTimeout, cancellationToken);
        await connection.Store.Inbox.NoteToldAsync(partition, peer, debt, cancellationToken);
        LogTold(logger, partition, peer);
    }

    [LoggerMessage(1, LogLevel.Information,
        "partition {Partition}: repaired with {Peer}: {Differences} grains differed, {Pushed} sent, {Pulled} received, {Refused} "
        + "refused; {Bytes} bytes, {Milliseconds} ms")]
    private static partial void LogRepaired(
        ILogger logger, int partition, SiteId peer, int differences, int pushed, int pulled, int refused, long bytes, long milliseconds);

    [LoggerMessage(2, LogLevel.Debug, "partition {Partition}: comparison with {Peer} failed and will be retried: {Reason}")]
    private static partial void LogNotCompared(ILogger logger, int partition, SiteId peer, string reason);

    [LoggerMessage(3, LogLevel.Information,
        "partition {Partition}: {Peer} was told to request state again: events it may have lost were applied here late")]
    private static partial void LogTold(ILogger logger, int partition, SiteId peer);

    [LoggerMessage(4, LogLevel.Warning,
        "partition {Partition}: {Differences} grains differed from {Peer} for longer than replication takes, with no known cause; "
        + "repaired where they can be merged: 'activeactive verify' shows the rest")]
    private static partial void LogLasting(ILogger logger, int partition, SiteId peer, int differences);

    [LoggerMessage(5, LogLevel.Warning, "partition {Partition}: a state is too large to be exchanged with {Peer}: {Reason}")]
    private static partial void LogTooLarge(ILogger logger, int partition, SiteId peer, string reason);

    [LoggerMessage(6, LogLevel.Warning, "partition {Partition}: the last events of {Peer} do not arrive; its state is fetched instead")]
    private static partial void LogOverdue(ILogger logger, int partition, SiteId peer);

    /// <summary>What is known of one partition and one other site.</summary>
    private sealed class Care(long began, TimeSpan firstLook)
    {
        private long _looked = began;
        private TimeSpan _pause = firstLook;
        private PartitionRepair? _repair;
        private long _grains;
        private long _bytes;

        private int _inspected = RandomNumberGenerator.GetInt32(ReplicatedKeys.Buckets);

        public AwaitedEvents Tail { get; } = new();

        /// <summary>The last <see cref="AbsenceWatch.Round"/> that was compared.</summary>
        public long Round { get; set; }

        public Task Running { get; set; } = Task.CompletedTask;

        public Task Scrubbing { get; set; } = Task.CompletedTask;

        /// <summary>Whether something is known to be missing.</summary>
        public bool IsPending { get; private set; }

        /// <summary>Progress since data was known to be missing.</summary>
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

        /// <summary>The next bucket to read. Starts anywhere, so that even a silo restarted every hour covers all of them.</summary>
        public int NextInspected() => _inspected = (_inspected + 1) % ReplicatedKeys.Buckets;

        public void Begin(PartitionRepair repair) => _repair = repair;

        public void Looked(TimeProvider time, TimeSpan period)
        {
            _pause = period;
            Volatile.Write(ref _looked, time.GetTimestamp());
        }

        /// <summary>The next attempt starts over, and finds what this one repaired equal.</summary>
        public void End()
        {
            if (_repair is not { } repair) return;
            _grains += repair.Exchanged;
            _bytes += repair.Bytes;
            _repair = null;
        }
    }
}

/// <summary>Progress of one partition's repair with one other site.</summary>
/// <param name="IsPending">Whether something is known to be missing.</param>
/// <param name="Grains">States exchanged so far.</param>
/// <param name="Bytes">Bytes transferred for them.</param>
/// <param name="Left">Grains still to check or exchange; null while unknown.</param>
internal readonly record struct RepairShare(bool IsPending, long Grains, long Bytes, long? Left)
{
    /// <summary>The total, with the remainder estimated from the partitions that know theirs: hashing makes them alike. Pure.</summary>
    public static RepairProgress Sum(IReadOnlyCollection<RepairShare> shares)
    {
        var (grains, bytes) = (shares.Sum(s => s.Grains), shares.Sum(s => s.Bytes));
        var pending = shares.Where(s => s.IsPending).ToArray();
        var told = pending.Where(s => s.Left is not null).ToArray();
        // A finished partition also predicts the size of one not yet started.
        var sizes = shares.Where(s => !s.IsPending && s.Grains > 0).Select(s => s.Grains).Concat(told.Select(s => s.Grains + s.Left!.Value))
            .ToArray();
        long? left = pending.Length == told.Length ? told.Sum(s => s.Left!.Value)
            : sizes.Length == 0 ? null
            : told.Sum(s => s.Left!.Value) + (long)(sizes.Average() * (pending.Length - told.Length));
        return new RepairProgress(
            grains, bytes, left, left is null || grains == 0 ? (left == 0 ? 0 : null) : (long)((double)bytes / grains * left.Value));
    }
}
