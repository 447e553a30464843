using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// One silo's view of the arbiter's records, and since when it has seen each session at its current revision. Older data never replaces
/// newer.
/// </summary>
internal sealed class OwnershipView
{
    /// <summary>Notes of forced take-overs that a group keeps. Every listing carries all of them.</summary>
    public const int NotesKept = 8;

    /// <summary>By then Orleans has voted out a silo that was frozen.</summary>
    private static readonly TimeSpan LongestStall = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(SiteId Site, string Silo), SeenSession> _sessions = [];
    private readonly Dictionary<GroupId, (GroupRecord Record, ArbiterRevision Revision, MonotonicTime SeenAt)> _groups = [];
    private readonly Dictionary<GroupId, (Epoch Epoch, ForcedTakeOverNote Note)> _notes = [];
    private GroupId[] _ordered = [];
    private ArbiterRevision _takeOversAt;
    private ArbiterEntry? _affinity;

    /// <summary>Since when listings have come without a long gap. During an outage of the arbiter nobody could renew.</summary>
    private MonotonicTime _listedSince;

    /// <summary>When the last listing was answered.</summary>
    public MonotonicTime ListedAt { get; private set; } = MonotonicTime.Never;

    /// <summary>The arbiter's revision in the last listing.</summary>
    public ArbiterRevision ListedRevision { get; private set; }

    public IEnumerable<SeenSession> Sessions => _sessions.Values;

    /// <summary>A note that has <see cref="NotesKept"/> newer ones of its group in the last listing; null if none has.</summary>
    public (string Key, ArbiterRevision Revision)? SurplusNote { get; private set; }

    /// <summary>Whether groups are taken over from other sites. An unreadable rule is ignored.</summary>
    public TakeOverRule TakeOvers { get; private set; } = TakeOverRule.Initial;

    public bool IsFormatTwoNoted { get; private set; }

    public RecordedAffinity Affinity => RecordedAffinity.Of(_affinity, _groups.Values.Select(known => known.Record));

    /// <summary>The list of sites in the last listing; null if that had no groups.</summary>
    public ListedSites? Sites { get; private set; }

    /// <summary>Which arbiter decides, according to the last listing.</summary>
    public Authority Authority { get; private set; } = Authority.Initial;

    /// <summary>The sites whose stores follow, or did and were not emptied since.</summary>
    public IReadOnlyList<SiteId> Followers { get; private set; } = [];

    /// <summary>Sorted by number. Every tick iterates them and none is ever removed, so they are re-sorted only after an add.</summary>
    public IEnumerable<GroupId> Groups => _ordered.Length == _groups.Count ? _ordered : _ordered = [.. _groups.Keys.OrderBy(g => g.Value)];

    public SeenSession? Session(SiteId site, string silo) => _sessions.GetValueOrDefault((site, silo));

    /// <summary>Whether a silo may only have stalled. An ended session says nothing, since a challenger may have ended it.</summary>
    public bool MayReturn(SeenSession session) => ListedAt - session.SeenAt < LongestStall || ListedAt - _listedSince < LongestStall;

    public (GroupRecord Record, ArbiterRevision Revision) Group(GroupId group)
    {
        var (record, revision, _) = _groups[group];
        return (record, revision);
    }

    /// <summary>Since when a group's record has been known as it is.</summary>
    public MonotonicTime SeenAt(GroupId group) => _groups[group].SeenAt;

    public GroupRecord? Find(GroupId group) => _groups.TryGetValue(group, out var known) ? known.Record : null;

    /// <summary>The last forced take-over of a group, and the epoch it led to.</summary>
    public (Epoch Epoch, ForcedTakeOverNote Note)? NoteOf(GroupId group) => _notes.TryGetValue(group, out var known) ? known : null;

    public void OnListing(IReadOnlyCollection<ArbiterEntry> entries, ArbiterRevision revision, MonotonicTime answeredAt)
    {
        if (answeredAt - ListedAt > LongestStall / 2) _listedSince = answeredAt;
        ListedAt = answeredAt;
        ListedRevision = revision;
        foreach (var entry in entries) OnEntry(entry, answeredAt);
        // A session that began after the listing is not in it, but still exists.
        var gone = _sessions.Values.Where(s => s.Revision.CompareTo(revision) <= 0)
            .ExceptBy(entries.Select(e => e.Key), s => s.Key, StringComparer.Ordinal);
        foreach (var session in gone.ToArray()) _sessions.Remove((session.Site, session.Silo));
        Authority = entries.FirstOrDefault(e => e.Key == OwnershipKeys.Authority) is { } found ? Authority.In(found) : Authority.Initial;
        Followers = [.. entries.Where(e => e.Key.StartsWith(OwnershipKeys.Followers, StringComparison.Ordinal))
            .Select(e => SiteId.Parse(e.Key[OwnershipKeys.Followers.Length..]))];
        SurplusNote = _notes.Count == 0 ? null : FindSurplusNote(entries);
        Sites = ListedSites.Of(
            _groups.Values.Select(known => known.Record), _sessions.Keys.Select(key => key.Site), ListedSites.RemovedIn(entries));
    }

    /// <summary>Applies one entry of a linearizable answer. A changed session's idle time restarts at the answer that shows it.</summary>
    public void OnEntry(ArbiterEntry entry, MonotonicTime answeredAt)
    {
        if (!entry.Exists)
        {
            if (entry.Key == SurplusNote?.Key) SurplusNote = null;
            // Removed since. If this answer predates a newer run of that silo, the next listing shows that run.
            if (OwnershipKeys.TryParseSession(entry.Key, out var itsSite, out var itsSilo)) _sessions.Remove((itsSite, itsSilo));
            return;
        }

        if (OwnershipKeys.TryParseSession(entry.Key, out var site, out var silo))
        {
            if (_sessions.TryGetValue((site, silo), out var seen) && seen.Revision.CompareTo(entry.Revision) >= 0) return;
            var record = OwnershipRecords.DecodeSession(entry.Value.Span);
            _sessions[(site, silo)] = new(
                entry.Key, site, silo, record, entry.Revision, answeredAt,
                seen?.Record.Nonce == record.Nonce ? seen.FirstSeenAt : answeredAt);
        }
        else if (OwnershipKeys.TryParseGroup(entry.Key, out var group))
        {
            if (_groups.TryGetValue(group, out var known) && known.Revision.CompareTo(entry.Revision) >= 0) return;
            _groups[group] = (OwnershipRecords.DecodeGroup(entry.Value.Span), entry.Revision, answeredAt);
        }
        else if (OwnershipKeys.TryParseAudit(entry.Key, out group, out var epoch)
            && (!_notes.TryGetValue(group, out var noted) || epoch > noted.Epoch)
                 && OwnershipRecords.DecodeNote(entry.Value.Span) is { } note)
        {
            _notes[group] = (epoch, note); // notes never change
        }
        else if (entry.Key == OwnershipKeys.Affinity)
        {
            _affinity = entry;
        }
        else if (entry.Key == OwnershipKeys.FormatTwo)
        {
            IsFormatTwoNoted = true;
        }
        else if (entry.Key == OwnershipKeys.TakeOvers && _takeOversAt.CompareTo(entry.Revision) < 0)
        {
            _takeOversAt = entry.Revision;
            TakeOvers = OwnershipRecords.DecodeTakeOvers(entry.Value.Span) ?? TakeOvers;
        }
    }

    public void OnOwnWrite(GroupId group, GroupRecord record, ArbiterRevision revision, MonotonicTime sentAt)
    {
        if (_groups.TryGetValue(group, out var known) && known.Revision.CompareTo(revision) >= 0) return;
        _groups[group] = (record, revision, sentAt);
    }

    /// <summary>It gets no revision: no transaction can build on it, and whatever the arbiter says next replaces it.</summary>
    public void OnGossip(GroupId group, GroupRecord record, MonotonicTime now)
    {
        if (record.Epoch > Find(group)?.Epoch) _groups[group] = (record, ArbiterRevision.Absent, now);
    }

    private static (string Key, ArbiterRevision Revision)? FindSurplusNote(IEnumerable<ArbiterEntry> entries)
    {
        var notes = new List<(GroupId Group, Epoch Epoch, ArbiterEntry Entry)>();
        foreach (var entry in entries)
            if (OwnershipKeys.TryParseAudit(entry.Key, out var group, out var epoch)) notes.Add((group, epoch, entry));
        return notes.GroupBy(note => note.Group).FirstOrDefault(same => same.Count() > NotesKept)?.MinBy(note => note.Epoch).Entry
            is { } oldest ? (oldest.Key, oldest.Revision) : null;
    }
}

/// <summary>A session as last seen.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Site">The silo's site.</param>
/// <param name="Silo">The silo.</param>
/// <param name="Record">The record.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="SeenAt">When the answer came that first showed this revision.</param>
/// <param name="FirstSeenAt">When the answer came that first showed this incarnation.</param>
internal sealed record SeenSession(
    string Key, SiteId Site, string Silo, SessionRecord Record, ArbiterRevision Revision, MonotonicTime SeenAt, MonotonicTime FirstSeenAt)
{
    public bool IsExpired(MonotonicTime now, LeaseTimings timings) => now - SeenAt >= timings.ChallengerSpan;

    public bool IsLive(MonotonicTime now, LeaseTimings timings) => !Record.IsTombstone && !IsExpired(now, timings);

    /// <summary>Whether it may be handed a group. A stopping silo would hand it back.</summary>
    public bool Stays(MonotonicTime now, LeaseTimings timings) => IsLive(now, timings) && !Record.IsLeaving;

    /// <summary>False if it cannot use the store that its site has in a group's set.</summary>
    public bool Reaches(GroupRecord group) => StoreNumbers.In(group, Site) is not { } store || ((Record.Stores ?? 1) & (1 << store)) != 0;
}
