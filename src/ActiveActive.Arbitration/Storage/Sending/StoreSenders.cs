using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// A silo's <see cref="StoreSender"/>s. The local store sets the pace: whenever it has room, all holders make appends of the entries that
/// have come meanwhile, and the same go to the other stores. Used within the engine's steps.
/// </summary>
internal sealed class StoreSenders(IOwnership engine, OwnershipRequests requests)
{
    private readonly List<StoreSender> _senders = [];
    private readonly List<HeldGroup> _flushing = [];

    /// <summary>Whether a request goes this way. A store that is joining gets no more time: it may be too slow for the set.</summary>
    public static bool Take(HeldGroup held, SendToStore send) =>
        send.Request.Kind is StoreRequestKind.Append or StoreRequestKind.Trim
        && held.Holder.Requires(send.Site, send.Request.StoreIncarnation);

    public void Add(HeldGroup held, SendToStore send, SiloView silo) =>
        SenderOf(send.Site, send.Request.StoreIncarnation).Add(held, send.Request, silo);

    /// <summary>A holder has entries for its next append.</summary>
    public void OnReady(HeldGroup held) => SenderOf(engine.Site, held.Source.Incarnation).Ready.Add(held);

    /// <summary>Has the holders for whose entries there is room make their appends.</summary>
    /// <returns>Those holds, until the next call. Their outputs have to be carried out.</returns>
    public List<HeldGroup> Flush(MonotonicTime now)
    {
        _flushing.Clear();
        foreach (var sender in _senders)
        {
            if (sender.Ready.Count == 0 || !sender.HasRoom(now)) continue;
            _flushing.AddRange(sender.Ready);
            sender.Ready.Clear();
        }

        foreach (var held in _flushing) held.Holder.Flush(now);
        return _flushing;
    }

    /// <summary>At the end of a step. The local stores come last, so that no append that their answers cause overtakes these.</summary>
    public void Send(SiloView silo)
    {
        foreach (var sender in _senders)
            if (!sender.IsOwn) sender.Send(silo);
        foreach (var sender in _senders)
            if (sender.IsOwn) sender.Send(silo);
    }

    /// <summary>Before the holders look at the time.</summary>
    public void Tick(MonotonicTime now)
    {
        foreach (var sender in _senders) sender.Tick(now);
        _senders.RemoveAll(sender => sender.IsIdle);
    }

    /// <summary>Forgets what is under way, since its holds have ended and their effects were dropped.</summary>
    public void Clear() => _senders.Clear();

    private StoreSender SenderOf(SiteId site, string incarnation)
    {
        foreach (var sender in _senders)
            if (sender.Store.Site == site && sender.Store.StoreIncarnation == incarnation) return sender;
        _senders.Add(new(engine, requests, new(site, incarnation)));
        return _senders[^1];
    }
}
