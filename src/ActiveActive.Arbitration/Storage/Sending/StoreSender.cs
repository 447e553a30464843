using System.Runtime.InteropServices;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Sends all that a silo's holders write to one store of the in-sync sets. The appends of one step of the engine go in one batch, and its
/// answers come back in one step. Used within those steps.
/// </summary>
internal sealed class StoreSender(IOwnership engine, OwnershipRequests requests, InSyncMember store)
{
    /// <summary>All groups are due at about the same time, and appends would wait behind them.</summary>
    private const int TrimsAtOnce = 16;

    /// <summary>How long writes go alone after a batch was refused or has failed: one damaged log must not stop the others.</summary>
    private static readonly TimeSpan AloneFor = TimeSpan.FromSeconds(10);

    private readonly List<StoreBatch> _underWay = [];
    private readonly Queue<(HeldGroup Held, GroupAppend Write)> _trims = [];
    private readonly HashSet<HeldGroup> _trimming = [];
    private StoreBatch? _open;
    private MonotonicTime _wroteAt = MonotonicTime.Never;
    private MonotonicTime? _aloneSince;
    private MonotonicTime? _trimsAloneSince;

    public InSyncMember Store => store;

    /// <summary>In the holder's own site: the holds whose entries wait until <see cref="HasRoom"/>.</summary>
    public HashSet<HeldGroup> Ready { get; } = [];

    public bool IsOwn => store.Site == engine.Site;

    public bool IsIdle =>
        _underWay.Count + _trimming.Count + Ready.Count == 0 && _open is null && (_aloneSince ?? _trimsAloneSince) is null;

    private IBatchedAppends? OwnBatches => DurableStrongStore.BatchesOf(engine.Stores.Own, store.StoreIncarnation);

    /// <summary>One batch of entries is under way at a time, so the next grows with the load. One that hangs holds up no other.</summary>
    public bool HasRoom(MonotonicTime now)
    {
        foreach (var batch in _underWay)
            if (batch is { IsShared: true, HasEntries: true } && now - batch.SentAt < engine.Options.Timings.ResendEvery) return false;
        return true;
    }

    /// <summary>Takes an append, or a trim unless the hold's last is under way. It needs a <see cref="Send"/> in the same step.</summary>
    public void Add(HeldGroup held, StoreRequest request, SiloView silo)
    {
        if (request.Kind == StoreRequestKind.Trim)
        {
            if (_trimming.Add(held)) _trims.Enqueue((held, new(held.Group, held.Planned(store.Site, request))));
            return;
        }

        // What was added before goes first, since it may have this group's previous append.
        var write = new GroupAppend(held.Group, request);
        var shares = StoreBatch.MayShare(write) && _aloneSince is null && (!IsOwn || OwnBatches is not null);
        if (!shares || _open?.HasRoomFor(write) == false) SendOpen(silo);
        if (shares) (_open ??= new(isShared: true)).Add(held, write);
        else Begin(StoreBatch.Of(held, write), silo);
    }

    public void Send(SiloView silo)
    {
        SendOpen(silo);
        while (_trimming.Count - _trims.Count <= TrimsAtOnce / 2 && _trims.TryDequeue(out var first))
        {
            var batch = StoreBatch.Of(first.Held, first.Write, isShared: _trimsAloneSince is null);
            while (batch is { IsShared: true, Writes.Count: < TrimsAtOnce / 2 }
                && _trims.TryPeek(out var next) && batch.HasRoomFor(next.Write))
                batch.Add(next.Held, _trims.Dequeue().Write);
            Begin(batch, silo);
        }
    }

    /// <summary>A holder sees only its own appends. It would take a store that works through a queue for silent, and repeat them.</summary>
    public void Tick(MonotonicTime now)
    {
        if (now - _aloneSince >= AloneFor) _aloneSince = null;
        if (now - _trimsAloneSince >= AloneFor) _trimsAloneSince = null;
        foreach (var batch in _underWay.Where(batch => batch.HasEntries))
            foreach (var held in batch.Holds) held.Holder.OnStoreBusy(store.Site, _wroteAt);
    }

    private void SendOpen(SiloView silo)
    {
        if (_open is not null) Begin(_open, silo);
        _open = null;
    }

    private void Begin(StoreBatch batch, SiloView silo)
    {
        batch.SentAt = silo.Now;
        _underWay.Add(batch);
        silo.AfterStep(() => _ = SendAsync(batch));
    }

    /// <summary>Outside the engine's lock.</summary>
    private async Task SendAsync(StoreBatch batch)
    {
        LogReply[]? replies;
        try
        {
            replies = await (batch.IsShared ? WriteSharedAsync(batch) : WriteAloneAsync(batch)).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // The holders are built for silence: they resend, and detect failures by timeout.
            foreach (var write in batch.Writes) requests.OnSilence(store.Site, write.Request, error);
            replies = [];
        }

        engine.Step(silo => OnEnded(batch, replies, silo), CollectionsMarshal.AsSpan(batch.Holds));
    }

    private async Task<LogReply[]?> WriteSharedAsync(StoreBatch batch)
    {
        if (!IsOwn)
            return await engine.Stores.WriteAsync(store.Site, batch.Writes, engine.Options.Timings.BusyPatience, requests.Stopping)
                .ConfigureAwait(false);
        return await (batch.IsTrim
            ? Task.WhenAll(batch.Writes.Select(trim => engine.Stores.Own.ExecuteAsync(trim.Group, trim.Request, requests.Stopping)))
            : OwnBatches!.AppendAsync(batch.Writes, requests.Stopping)).ConfigureAwait(false);
    }

    private async Task<LogReply[]?> WriteAloneAsync(StoreBatch batch)
    {
        var (held, request) = (batch.Holds[0], batch.Writes[0].Request);
        var patience = engine.Options.Timings.BusyPatience;
        return [await engine.Stores.ExecuteAsync(store.Site, held.Group, request, held.OwnershipLost, patience).ConfigureAwait(false)];
    }

    /// <param name="batch">What was sent.</param>
    /// <param name="replies">None if the store was silent; null if its site takes no batches.</param>
    /// <param name="silo">The step.</param>
    private void OnEnded(StoreBatch batch, LogReply[]? replies, SiloView silo)
    {
        var now = silo.Now;
        _underWay.Remove(batch);
        if (batch.IsTrim) _trimming.ExceptWith(batch.Holds);
        if (replies is null || (replies is [] && batch.Writes.Count > 1)) (batch.IsTrim ? ref _trimsAloneSince : ref _aloneSince) = now;
        if (replies is null)
        {
            foreach (var (held, write) in batch.Holds.Zip(batch.Writes)) Add(held, write.Request, silo);
            return;
        }

        for (var i = 0; i < replies.Length; i++)
        {
            var (held, request, reply) = (batch.Holds[i], batch.Writes[i].Request, replies[i]);
            if (reply.Status == LogStatus.Accepted && (batch.IsTrim || batch.HasEntries)) _wroteAt = now;
            if (reply.Status == LogStatus.Accepted && batch.IsTrim) held.OnTrimmed(store.Site, engine.Site, reply.Confirmed);
            held.Holder.OnReply(store.Site, request, reply, now);
        }
    }
}
