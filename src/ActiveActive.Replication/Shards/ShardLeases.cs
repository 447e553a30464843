using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// Confirms which store has a partition (G10). A store's notes are good for <see cref="Duration"/> from when they were asked for, and a
/// move waits that long after it has noted a departure. So only partitions that are leaving need the arbiter. Thread-safe.
/// </summary>
/// <remarks>Every method throws <see cref="StoreException"/> if something that it needs does not answer.</remarks>
internal sealed class ShardLeases
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);

    private readonly ConnectedStore _store;
    private readonly SiteLayout _layout;
    private readonly Dictionary<int, FreshCall<bool>> _renewals;
    private readonly Lease?[] _leases = new Lease?[StoreLayout.MostStores];

    public ShardLeases(ConnectedStore store, SiteLayout layout)
    {
        (_store, _layout) = (store, layout);
        _renewals = store.Shards.ToDictionary(shard => shard.Number, shard => new FreshCall<bool>(() => ReadLeaseAsync(shard)));
    }

    /// <summary>The route that held at some moment of this call.</summary>
    public async ValueTask<PartitionRoute> ConfirmAsync(int partition)
    {
        while (true)
        {
            var route = _layout.Current.RouteOf(partition);
            if (!Covers(route)) await RenewAsync(route.Store).ConfigureAwait(false);
            // After the lease, whose renewal may have brought a newer layout.
            var now = _layout.Current.RouteOf(partition);
            if (now.Phase == MovePhase.Leaving) now = (await _layout.RefreshAsync().ConfigureAwait(false)).RouteOf(partition);
            if (now.Arrival == route.Arrival) return now;
        }
    }

    public Task RenewAsync(int store) => _renewals[_store[store].Number].RunAsync();

    /// <summary>Learns the layout. A further store that is down does not keep a silo from starting; one that is refused does.</summary>
    public async Task StartAsync()
    {
        // Store 0 last: if it was swapped with another, the empty one must not be named first.
        await Task.WhenAll(_store.Shards.Where(shard => shard.Number > 0).Select(UnlessDownAsync)).ConfigureAwait(false);
        // Before a first layout is made from this silo's settings.
        var notes = await LayoutNotes.ReadAsync(_store[0].Data).ConfigureAwait(false);
        await notes.RequireAsync(_store[0].Data, _layout.Site, _store.Options).ConfigureAwait(false);
        await RenewAsync(0).ConfigureAwait(false);

        async Task UnlessDownAsync(StoreShard shard)
        {
            try
            {
                await ReadNotesAsync(shard).ConfigureAwait(false);
            }
            catch (StoreException error) when (error.InnerException is not null)
            {
                // Its health says so, and each renewal tries again.
            }
        }
    }

    /// <summary>
    /// Reads the arbiter's layout. If that has none, or has lost the latest, it gets the newest copy of all stores. Without a copy,
    /// the site has had only store 0.
    /// </summary>
    public async Task FollowArbiterAsync()
    {
        if (await _layout.TryRefreshAsync().ConfigureAwait(false)) return;
        await ReadAllNotesAsync().ConfigureAwait(false);
        await _layout.RecordAsync(Spreading.First(_store.Keys.Count, _layout.Groups, over: [0])).ConfigureAwait(false);
    }

    private bool Covers(PartitionRoute route) => Volatile.Read(ref _leases[route.Store]) is { } lease && lease.Version >= route.Arrival
        && lease.Incarnation == _store[route.Store].Incarnation.Value
        && LeaseClock.For(_store.Time).GetElapsedTime(lease.AskedAt) < Duration;

    private async Task<bool> ReadLeaseAsync(StoreShard shard)
    {
        var (askedAt, before) = (LeaseClock.For(_store.Time).GetTimestamp(), _leases[shard.Number]);
        var notes = await ReadNotesAsync(shard).ConfigureAwait(false);
        var incarnation = shard.Incarnation.Value;
        // A store that has lost data may have lost the note of a departure.
        if (before?.Incarnation != incarnation || !(notes.Layout?.Version >= before.Version)) await AskOthersAsync().ConfigureAwait(false);
        if (_layout.Current.Version < notes.Departure) await _layout.RefreshAsync().ConfigureAwait(false);
        var layout = _layout.Current;
        if ((layout.Partitions.Length, layout.Groups.Length) != (_store.Keys.Count, _layout.Groups))
            throw new StoreException(
                CallOutcome.NotApplied, $"the site's stores are laid out for {layout.Partitions.Length} partitions and "
                + $"{layout.Groups.Length} groups: set Replication:Partitions and Strong:Groups to that.");
        if (notes.Layout?.Version != layout.Version) await LayoutNotes.WriteAsync(shard.Data, layout).ConfigureAwait(false);
        Volatile.Write(ref _leases[shard.Number], new(askedAt, incarnation, layout.Version));
        return true;
    }

    /// <summary>Both stores of a move have a copy, so all stores together can stand in for the arbiter.</summary>
    private async Task AskOthersAsync()
    {
        try
        {
            await FollowArbiterAsync().ConfigureAwait(false);
        }
        catch (StoreException) when (_layout.Known is not null)
        {
            await ReadAllNotesAsync().ConfigureAwait(false);
        }
    }

    private Task<LayoutNotes[]> ReadAllNotesAsync() => Task.WhenAll(_store.Shards.Select(ReadNotesAsync));

    private async Task<LayoutNotes> ReadNotesAsync(StoreShard shard)
    {
        await shard.ConnectAsync().ConfigureAwait(false);
        var notes = await LayoutNotes.ReadAsync(shard.Data).ConfigureAwait(false);
        await notes.ClaimAsync(shard.Data, _layout.Site, shard.Number).ConfigureAwait(false);
        _layout.Take(notes.Layout);
        return notes;
    }

    /// <param name="AskedAt">When the notes were asked for.</param>
    /// <param name="Incarnation">The one that answered.</param>
    /// <param name="Version">Of the store's copy.</param>
    private sealed record Lease(long AskedAt, string Incarnation, long Version);
}
