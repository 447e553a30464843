using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>Views of the state machine: snapshots for callers, numbers for metrics.</content>
internal sealed partial class OwnershipEngine
{
    /// <summary>Maximum reasons reported at once: more differ only in their groups.</summary>
    private const int MostObstaclesTold = 4;

    /// <summary>Everything recorded, as known here.</summary>
    public OwnershipSnapshot Snapshot()
    {
        lock (_gate)
        {
            var now = Now;
            var age = _ownership.HeardAt == MonotonicTime.Never ? TimeSpan.MaxValue : now - _ownership.HeardAt;
            return new(_site, _silo, [.. _ownership.Groups.Select(g => Describe(g, now))], age)
            {
                LiveSites = _ownership.SitesWithSilos(now), KnownSites = _ownership.SitesWithSilos(), TakeOvers = _ownership.TakeOvers,
            };
        }
    }

    /// <summary>What is recorded of one group; null when none is.</summary>
    public GroupOwnership? Find(GroupId group)
    {
        lock (_gate) return _ownership.RecordOf(group) is null ? null : Describe(group, Now);
    }

    private GroupOwnership Describe(GroupId group, MonotonicTime now)
    {
        var record = _ownership.RecordOf(group)!;
        var serves = _ownership.Serves(group, now);
        return new(
            group,
            record.Epoch.Value,
            record.Holder?.Site ?? default,
            record.Holder?.Silo ?? string.Empty,
            [.. record.InSync.Select(m => new InSyncStore(m.Site, m.StoreIncarnation))],
            record.InSyncVersion,
            record.PreferredSite,
            record.Holder is { } holder && _ownership.IsLive(holder, now),
            serves,
            serves ? _ownership.LeaseDeadline - now : TimeSpan.Zero,
            _ownership.NoteOf(group) is { } take ? Report(take.Epoch, take.Note) : null);
    }

    private static TakeOverReport Report(Epoch epoch, ForcedTakeOverNote note) =>
        new(epoch.Value, note.At, note.Operator, note.Reason, note.Before.Epoch.Value, [.. note.Before.InSync.Select(m => m.ToString())]);

    private int CountUnowned()
    {
        lock (_gate) return _ownership.Unowned(Now).Count();
    }

    /// <summary>Logs why groups are still unowned when a takeover is long overdue; repeats at the same interval.</summary>
    private void TellUnowned(MonotonicTime now)
    {
        if (now - _unownedLookedAt < _options.Timings.RenewEvery) return;
        _unownedLookedAt = now;
        GroupId[] unowned = [.. _ownership.Unowned(now)];
        if (unowned.Length == 0) _unownedSince = _unownedToldAt = now;
        if (now - _unownedToldAt < 4 * _options.Timings.ChallengerSpan) return;
        _unownedToldAt = now;
        foreach (var alike in unowned.GroupBy(group => _ownership.ObstacleTo(group, now) ?? "it is another silo's turn")
            .Take(MostObstaclesTold))
            LogUnowned(_logger, alike.Count(), alike.First(), now - _unownedSince, alike.Key);
    }

    private int Count(Func<HeldGroup, bool> which)
    {
        lock (_gate) return _held.Values.Count(which);
    }

    private int Sum(Func<HeldGroup, int> what)
    {
        lock (_gate) return _held.Values.Sum(what);
    }
}
