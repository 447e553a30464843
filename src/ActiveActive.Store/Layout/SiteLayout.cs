namespace ActiveActive.Store;

/// <summary>The newest <see cref="StoreLayout"/> that this process has seen of a site. Thread-safe.</summary>
/// <remarks>Its members throw <see cref="StoreException"/> when they need the arbiter, and that does not answer.</remarks>
internal sealed class SiteLayout
{
    private readonly Lock _gate = new();
    private readonly ILayoutRecord _record;
    private readonly TimeProvider _time;
    private readonly FreshCall<StoreLayout> _refreshing;
    private volatile StoreLayout? _known;
    private long _movedAt;

    public SiteLayout(SiteId site, int groups, ILayoutRecord record, TimeProvider time)
    {
        (Site, Groups, _record, _time) = (site, groups, record, time);
        _refreshing = new(async () => await TryRefreshAsync().ConfigureAwait(false) ? Current : throw new StoreException(
            CallOutcome.NotApplied, "the arbiter lacks the latest layout of the site's stores. It gets it back once they all answer.",
            new IOException()));
    }

    public SiteId Site { get; }

    public int Groups { get; }

    /// <summary>Null until one has been seen.</summary>
    public StoreLayout? Known => _known;

    public StoreLayout Current =>
        _known ?? throw new StoreException(CallOutcome.NotApplied, "the layout of the site's stores is not known yet.", new IOException());

    /// <summary>For at least so long, the last move that is known here has been in its present phase, or over.</summary>
    public TimeSpan SinceMove
    {
        get
        {
            lock (_gate) return Current.Moves == 0 ? TimeSpan.MaxValue : _time.GetElapsedTime(_movedAt);
        }
    }

    /// <summary>Takes one that the arbiter has had, unless a newer one is known.</summary>
    public void Take(StoreLayout? layout)
    {
        lock (_gate)
        {
            if (layout is null || layout.Version <= _known?.Version) return;
            if (_known is null || !IsSameStep(layout, _known)) _movedAt = _time.GetTimestamp();
            _known = layout;
        }
    }

    /// <summary>One that is at least as new as the arbiter's at the time of this call.</summary>
    public Task<StoreLayout> RefreshAsync() => _refreshing.RunAsync();

    /// <returns>False if the arbiter has none, or an older one than it had.</returns>
    public async Task<bool> TryRefreshAsync()
    {
        var before = _known?.Version ?? 0;
        var read = await _record.ReadAsync().ConfigureAwait(false);
        Take(read);
        return read?.Version >= before;
    }

    /// <summary>Gives the arbiter the known one, or else a first one, unless it has that or a newer one.</summary>
    public async Task RecordAsync(StoreLayout first)
    {
        // One silo's wrong setting would otherwise keep all others from starting.
        if (_known is null && await _record.CountGroupsAsync().ConfigureAwait(false) is > 0 and var groups && groups != Groups)
            throw new StoreException(CallOutcome.NotApplied, $"the arbiter has {groups} groups, not {Groups}: set Strong:Groups to that.");
        Take(await _record.ChangeAsync(found => (_known ?? first) is var own && found?.Version >= own.Version ? null : own)
            .ConfigureAwait(false));
    }

    /// <param name="change">Returns null to change nothing. It runs again if somebody else was faster.</param>
    public async Task ChangeAsync(Func<StoreLayout, StoreLayout?> change)
    {
        var least = (await RefreshAsync().ConfigureAwait(false)).Version;
        Take(await _record.ChangeAsync(
            found => found?.Version >= least && change(found) is { } next
                ? next with { Version = found.Version + 1 } : null).ConfigureAwait(false));
    }

    /// <summary>Whether no move has begun, advanced or ended between two layouts.</summary>
    public static bool IsSameStep(StoreLayout one, StoreLayout other) => (one.Moves, one.Move?.Phase) == (other.Moves, other.Move?.Phase);
}

/// <summary>Where a site's layout is decided. Linearizable; throws <see cref="StoreException"/> if it does not answer.</summary>
internal interface ILayoutRecord
{
    /// <returns>Null if there is none.</returns>
    Task<StoreLayout?> ReadAsync();

    /// <summary>The groups of strong state that have been created.</summary>
    Task<int> CountGroupsAsync();

    /// <summary>Replaces it atomically with what is made of it, unless that is null.</summary>
    /// <returns>The one that is recorded then.</returns>
    Task<StoreLayout?> ChangeAsync(Func<StoreLayout?, StoreLayout?> change);
}
