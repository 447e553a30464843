using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// One activation's view of one grain's replicated state: what is durable, what is queued, and the next store request. Changes that queue
/// while a write is in flight form the next write, so a hot grain writes once per round trip, not once per call.
/// </summary>
/// <typeparam name="T">The state.</typeparam>
/// <remarks>
/// <para>Phases: unloaded → reading → ready ⇄ writing. A failed read returns to unloaded. A write with unknown outcome leads to settling:
/// read, and either find the write or resend it unchanged, which the version makes safe. An outcome that stays ambiguous is reported as
/// unknown.</para>
/// <para>Ready ⇄ comparing: on request, and before answering a change that needs no write, since that was decided on memory that may be
/// stale. A failed comparison returns to ready, with nothing dropped.</para>
/// <para>Nothing is visible before the store has it: <see cref="State"/> is what was read or committed. A dot is minted only when the store
/// accepts it (G5): the write carries its base version and that version's incarnation. If it is rejected, the changes are reapplied to a
/// fresh read.</para>
/// <para>Not thread-safe. Time is an argument.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class GrainReplica<T> where T : class, IDotStore<T>
{
    /// <summary>Failed attempts to learn a write's outcome before the changes queued behind it are rejected: about 0.7 s.</summary>
    private const int PatientAttempts = 3;

    private readonly string _key;
    private readonly ulong _digestKey;
    private readonly ulong _activation;
    private readonly int _schema;
    private readonly ReplicaLimits _limits;
    private readonly ConflictRules _rules;

    private HybridLogicalClock _clock;

    // Keeps idle grains small: they have none of these, and most never have the last two.
    private Queue<ReplicaChange<T>>? _queue;
    private OperationMemory? _operations;
    private ConflictMemory? _conflicts;

    private PendingParts<T> _pending = PendingParts<T>.None;
    private GrainLife? _life;
    private string _lifeName = "";
    private string _storedLife = "";
    private string _incarnation = "";
    private Batch? _batch;
    private Phase _phase;
    private string? _expected;
    private bool _loadWanted;
    private int _attempts;
    private int _readings;
    private TimeSpan _settling;

    /// <summary>Why the store is not reporting a write's outcome; null until a request for it has failed.</summary>
    private Exception? _unanswered;
    private long _writes;
    private long _digest;
    private int _size;
    private long _underWay; // last dot of this life that is being sent to the hub; 0 when none is
    private volatile Outgoing? _shipment;

    /// <summary>
    /// Whether the stored pending delta was written by older code: the next write, which raises both schemas, must replace it.
    /// </summary>
    private bool _isPendingOlder;

    /// <summary>Begins with nothing loaded.</summary>
    /// <param name="key">The grain's key in the store.</param>
    /// <param name="schema">Schema number the grain class declares; at least 1.</param>
    /// <param name="limits">Bounds.</param>
    /// <param name="activation">Random id of this activation, to tell its writes from another's.</param>
    /// <param name="conflicts">Which conflicts to record; the defaults when null.</param>
    public GrainReplica(string key, int schema, ReplicaLimits limits, ulong activation, ConflictRules? conflicts = null)
    {
        ArgumentNullException.ThrowIfNull(limits);
        (_key, _schema, _limits, _activation, _rules) = (key, schema, limits, activation, conflicts ?? ConflictRules.Default);
        _digestKey = GrainDigest.KeyOf(key);
        _clock = new HybridLogicalClock(limits.MaxClockAhead);
    }

    private enum Phase
    {
        Unloaded = 0,
        Reading,
        Ready,
        Comparing,
        Reserving,
        LookingUp,
        Writing,
        SettleRead,
        SettleReading,
        SettleWrite,
        SettleWriting,
    }

    /// <summary>The durable state; the empty one until loaded.</summary>
    public Causal<T> State { get; private set; } = Causal<T>.Empty;

    /// <summary>The store's version of <see cref="State"/>.</summary>
    public long Version { get; private set; }

    /// <summary>True when <see cref="State"/> is what the store has, as far as this activation knows.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>True when nothing is queued or in flight.</summary>
    public bool IsIdle => _queue is not { Count: > 0 } && _batch is null && _phase is Phase.Ready or Phase.Unloaded;

    /// <summary>Changes queued or in flight.</summary>
    public int Waiting => (_queue?.Count ?? 0) + (_batch?.Changes.Count ?? 0);

    /// <summary>
    /// What is durable but not known to be in the hub, with its life; null if nothing. Immutable; readable from any thread.
    /// </summary>
    public PendingShipment? Pending => _shipment;

    /// <summary>Asks that the state be read, if it is not loaded.</summary>
    public void Load() => _loadWanted = true;

    /// <summary>
    /// Sets the store's incarnation. State read under another one is reread first: a rolled-back store has lost what this activation still
    /// holds, so a merge that is a no-op here might change the store.
    /// </summary>
    /// <returns>True when it will be read again.</returns>
    public bool Expect(string incarnation)
    {
        _expected = incarnation;
        return _incarnation != incarnation;
    }

    /// <summary>
    /// Queues a change. While a write's outcome is unknown and the store is silent, later changes fail fast as not applied: their callers
    /// can try another site instead of timing out here.
    /// </summary>
    /// <returns>False if the queue is full; the change was not queued.</returns>
    public bool TryEnqueue(ReplicaChange<T> change)
    {
        if (_unanswered is { } reason && NeedNotWait(change))
        {
            change.Complete(ChangeOutcome.NotApplied, reason);
            return true;
        }

        if (Waiting >= _limits.MaxQueue) return false;
        if (change is BurialChange<T> burial) burial.AskedAt = _readings;
        Stamp(change);
        (_queue ??= new()).Enqueue(change);
        return true;
    }

    /// <summary>
    /// Queues a merge ahead of the waiting changes. It holds what the store should have had when they were requested, and a removal only
    /// removes what is there when its turn comes.
    /// </summary>
    public void Precede(MergeChange<T> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        // It belongs to what was just read.
        change.AskedAfter = Confirmations - 1;
        PutInFront([change]);
    }

    /// <summary>
    /// Discards the state that was read. It is read again before anything else, and the waiting changes fail as not applied.
    /// </summary>
    /// <returns>False while a write with unknown outcome is in flight; nothing changes then.</returns>
    public bool TryAbandon(Exception error)
    {
        if (_batch is not null) return false;
        Unload();
        (_loadWanted, _isComparisonWanted) = (false, false);
        FailQueue(error);
        return true;
    }

    /// <summary>True while reading a write's outcome under the write's own incarnation: nothing can have gone missing since.</summary>
    public bool IsSettling(string incarnation) => _phase == Phase.SettleReading && _incarnation == incarnation;

    /// <summary>Makes later writes follow a stamp that is about to be merged; false, and does not, if it is too far ahead.</summary>
    public bool Accepts(HlcTimestamp stamp, DateTimeOffset now) => _clock.TryObserve(stamp, now);

    /// <summary>What to do next. Call after every change, answer and failure, until it says <see cref="ReplicaStepKind.None"/>.</summary>
    /// <param name="now">Wall time now: for stamps and the age of operations only.</param>
    public ReplicaStep Next(DateTimeOffset now)
    {
        if (_phase == Phase.Ready && _expected is not null && _expected != _incarnation)
        {
            Unload();
            _loadWanted = true;
        }

        switch (_phase)
        {
            case Phase.Unloaded when _loadWanted || _isComparisonWanted || _queue is { Count: > 0 }:
                // This read does not satisfy later expectations.
                (_phase, _expected) = (Phase.Reading, null);
                _readings++;
                return new ReplicaStep(ReplicaStepKind.Read);
            case Phase.Ready:
                return Begin(now);
            case Phase.SettleRead:
                _phase = Phase.SettleReading;
                return new ReplicaStep(ReplicaStepKind.Read);
            case Phase.SettleWrite:
                _phase = Phase.SettleWriting;
                return new ReplicaStep(ReplicaStepKind.Write, _batch!.Write);
            default:
                return default;
        }
    }

    /// <summary>The life asked for.</summary>
    /// <param name="life">A life of this site never used before; null when the incarnation changed meanwhile.</param>
    public void OnLife(GrainLife? life)
    {
        if (_phase != Phase.Reserving) throw new InvalidOperationException($"no life was asked for in phase {_phase}.");
        if (life is not { } fresh || fresh.Incarnation != _incarnation)
        {
            Unload();
            return;
        }

        BeginLife(fresh);
        _phase = Phase.Ready;
    }

    /// <summary>What was read.</summary>
    /// <param name="record">The grain as the store has it.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was read.</param>
    /// <param name="retired">The partition's retired lives, as known before it was read; null where nothing is ever removed.</param>
    /// <exception cref="CrdtFormatException">The stored bytes are damaged; nothing changed, and the read failed.</exception>
    /// <exception cref="SchemaTooNewException">The state was written by newer code; nothing changed, and the read failed.</exception>
    public void OnRead(GrainRecord record, string incarnation, RetiredLives? retired = null)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (_phase == Phase.Comparing)
        {
            Distrust();
            _phase = Phase.Reading;
        }

        if (_phase is not (Phase.Reading or Phase.SettleReading))
            throw new InvalidOperationException($"nothing was read in phase {_phase}.");
        _unanswered = null;
        if (record.Schema > _schema) throw new SchemaTooNewException(_key, record.Schema, _schema);
        var settling = _phase == Phase.SettleReading;
        _retired = retired ?? RetiredLives.None;
        if (settling && StillOpen(record, incarnation)) return;
        Take(record, incarnation);
        if (settling) Settle(record);
        _phase = Phase.Ready;
    }

    /// <summary>The store's answer to a write.</summary>
    public void OnWritten(GrainCommit commit)
    {
        if (_phase is not (Phase.Writing or Phase.SettleWriting))
            throw new InvalidOperationException($"nothing was written in phase {_phase}.");
        var settling = _phase == Phase.SettleWriting;
        switch (commit.Status)
        {
            case GrainCommitStatus.Committed:
                Commit(commit.Shipped);
                break;
            case GrainCommitStatus.OutboxFull when settling:
                // The first attempt may still be on its way, and find room.
                GiveUp(new OutcomeUnknownException("the store did not answer, and its outbox was full when the write was sent again."));
                break;
            case GrainCommitStatus.OutboxFull:
                _phase = Phase.Ready;
                RefuseLocal();
                break;
            default:
                // A refused first attempt was not applied. A retry may be refused because the first attempt was applied.
                if (settling)
                {
                    _phase = Phase.SettleRead;
                }
                else
                {
                    // A life begun for this write is still unused. One the grain had before is in use.
                    if (commit.Status == GrainCommitStatus.LivesRetired && _batch!.Write!.BeginsLife) _spare = _life;
                    Requeue();
                    Unload();
                }

                break;
        }
    }

    /// <summary>A store request failed.</summary>
    /// <param name="error">Why.</param>
    /// <param name="mayHaveHappened">Whether it may still have been done. Irrelevant for a read.</param>
    /// <param name="took">How long the failed step took.</param>
    /// <returns>Minimum delay from the start of the failed step to the next. It backs off while a write's outcome is unknown: a store that
    /// is being reconnected refuses at once, and all attempts would be used up before it answers.</returns>
    public TimeSpan OnStoreFailed(Exception error, bool mayHaveHappened, TimeSpan took = default)
    {
        switch (_phase)
        {
            case Phase.Writing when mayHaveHappened:
            case Phase.SettleWriting or Phase.SettleReading:
                _settling += took;
                if (++_attempts <= _limits.SettleAttempts && _settling < _limits.SettleTime)
                {
                    // A few refusals may be a broken connection or a brief outage; silence is more serious.
                    if (_attempts > PatientAttempts || took > _limits.SettlePause) SendAway(error);
                    _phase = Phase.SettleRead;
                    return new Backoff(_limits.SettlePause, 16 * _limits.SettlePause).After(_attempts);
                }

                GiveUp(error);
                break;
            case Phase.Writing:
                _phase = Phase.Ready;
                Finish(ChangeOutcome.NotApplied, error);
                break;
            case Phase.Comparing:
                // Memory may still be valid, and queued changes may still be written.
                (_phase, _isComparisonWanted) = (Phase.Ready, false);
                if (_batch is not null) Finish(ChangeOutcome.NotApplied, error);
                break;
            default:
                TryAbandon(error);
                break;
        }

        return TimeSpan.Zero;
    }

    private void Take(GrainRecord record, string incarnation)
    {
        var isOlder = record.Schema < _schema;
        var state = record.Version == 0 ? Causal<T>.Empty : Causal<T>.Decode(record.State, _limits.Decoding, isOlder);
        var delta = record.Delta.IsEmpty ? null : Causal<T>.Decode(record.Delta, _limits.Decoding, isOlder);
        var life = record.Life.Length == 0 ? (GrainLife?)null : GrainLife.Parse(record.Life);
        // A life begun for a change that needed no write is kept for the next.
        (_spare, _unsent) = (UnusedLife, null);
        State = state;
        Version = record.Version;
        (_digest, _size, _madeBy) = (record.Digest, record.State.Length, NameOf(record.WriteName));
        _incarnation = incarnation;
        (_life, _lifeName, _storedLife) = (life, record.Life, record.Life);
        // A mended state may lack its life's last dots, which must not be minted again (G5).
        _isLifeOver = life is { } own && (long)state.Context.Highest(own) < record.To;
        SeeWhetherLifeIsOver();
        _underWay = 0;
        TakeOperations(record);
        var unsent = delta is null ? SentOperations.None : SentOperations.Of(record with { Lost = _operations?.Lost }, record.Since);
        _pending = PendingParts<T>.Of(record.Shipped, delta, unsent, record.To, record.Since);
        _isPendingOlder = isOlder && delta is not null;
        // It is shipped under this code's schema, so it must be encoded in that schema.
        _shipment = delta is null ? null : new Outgoing(
            record.Life, new PendingDelta(isOlder ? delta.Encode() : record.Delta, record.From, record.To, record.Since),
            isOlder ? null : _pending)
        {
            Operations = unsent,
        };
        _stored = PatchBase.Of(record.State, record.Patches);
        _conflicts = record.ConflictCount == 0 ? null : new ConflictMemory(_key, record.Conflicts, record.ConflictCount);
        _clock = new HybridLogicalClock(_limits.MaxClockAhead, state.Value.LatestStamp);
        IsLoaded = true;
        _loadWanted = false;
        Confirm();
    }

    private void Commit(long shipped)
    {
        var batch = _batch!;
        _batch = null;
        _phase = Phase.Ready;
        _attempts = 0;
        State = batch.State;
        Version = batch.Write!.Version;
        (_digest, _size, _madeBy) = (batch.Write.Digest, batch.Write.State.Length, NameOf(batch.Write.Name));
        Confirm();
        _stored = PatchBase.Of(batch.Write.State, batch.Patches);
        KeepOperations(batch.Write);
        if (batch.Write.Conflicts is { Slots.Count: > 0 } conflicts) (_conflicts ??= new ConflictMemory(_key, [], 0)).Keep(conflicts);
        if (batch.Write.Pending is { } written)
        {
            _storedLife = batch.Write.Life;
            _isPendingOlder = false;
            // This write includes what was shipped while it was in flight; the store keeps that until the next write.
            _pending = batch.Pending.WithShipped(Math.Max(shipped, _pending.Shipped));
            _shipment = _pending.IsEmpty ? null : new Outgoing(batch.Write.Life, written, _pending) { Operations = _pending.Operations };
        }

        End(batch.Ends);
        batch.Complete();
    }

    private void BeginLife(GrainLife fresh)
    {
        _pending = _pending.UnderNewLife();
        (_life, _lifeName, _isLifeOver, _unsent, _spare) = (fresh, fresh.ToString(), false, fresh, null);
        _underWay = 0;
    }

    private void Unload()
    {
        _phase = Phase.Unloaded;
        IsLoaded = false;
        (_attempts, _unanswered) = (0, null);
    }
}
