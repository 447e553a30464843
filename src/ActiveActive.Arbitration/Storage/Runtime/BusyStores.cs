using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Sends the writes for the stores of the in-sync sets, and knows which each store has in hand. A holder sees only its own, and would take
/// a store that works through a queue for silent, and send it everything again. Thread-safe.
/// </summary>
internal sealed class BusyStores(OwnershipEngine engine)
{
    /// <summary>All groups are due at about the same time, and appends would wait behind them.</summary>
    private const int TrimsAtOnce = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<InSyncMember, Store> _stores = [];

    /// <summary>Whether a request goes this way. A store that is joining gets no more time: it may be too slow for the set.</summary>
    public static bool Takes(HeldGroup held, SiteId site, StoreRequest request) =>
        request is { Kind: StoreRequestKind.Trim } or { Kind: StoreRequestKind.Append, Entries.Count: > 0 }
        && held.Holder.Required.Contains(new(site, request.StoreIncarnation));

    /// <returns>Null for a trim while the last one is under way.</returns>
    public async Task<LogReply?> WriteAsync(HeldGroup held, SiteId site, StoreRequest request)
    {
        var (member, isTrim) = (new InSyncMember(site, request.StoreIncarnation), request.Kind == StoreRequestKind.Trim);
        Store? store;
        lock (_gate)
        {
            if (!_stores.TryGetValue(member, out store)) _stores.Add(member, store = new());
            if (!isTrim) store.Appending[held] = store.Appending.GetValueOrDefault(held) + 1;
            else if (!store.Trimming.Add(held)) return null;
        }

        var hasWritten = false;
        try
        {
            if (isTrim) await store.Trims.EnterAsync(0, engine.Waiting).ConfigureAwait(false);
            using StoreWindows.Room? room = isTrim ? new(0, store.Trims) : null;
            var reply = await (site == engine.Site
                ? engine.Stores.ExecuteAsync(site, held.Group, request, held.OwnershipLost)
                : engine.Stores.CallAsync(site, held.Group, request, engine.Options.Timings.BusyPatience, held.OwnershipLost))
                .ConfigureAwait(false);
            hasWritten = reply.Status == LogStatus.Accepted && held.Holder.Required.Contains(member);
            return reply;
        }
        finally
        {
            lock (_gate)
            {
                if (hasWritten) store.WroteAt = engine.Now;
                if (isTrim) store.Trimming.Remove(held);
                else if (--store.Appending[held] == 0) store.Appending.Remove(held);
            }
        }
    }

    /// <summary>Within a step, before the holders look at the time.</summary>
    public void TellHolders()
    {
        lock (_gate)
            foreach (var (member, store) in _stores)
            {
                foreach (var held in store.Appending.Keys) held.Holder.OnStoreBusy(member.Site, store.WroteAt);
                if (store.Appending.Count + store.Trimming.Count == 0) _stores.Remove(member);
            }
    }

    private sealed class Store
    {
        public Dictionary<HeldGroup, int> Appending { get; } = [];

        public HashSet<HeldGroup> Trimming { get; } = [];

        public Window Trims { get; } = new(TrimsAtOnce, 0, "a trim");

        public MonotonicTime WroteAt { get; set; } = MonotonicTime.Never;
    }
}
