using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// A transaction being built: always a renewal of this silo's session, plus any other changes. Every transaction of a silo compares and
/// updates that session, so they form a chain: of all those sent from one revision, at most one is ever applied.
/// </summary>
internal sealed class OwnershipPlan(long attempt, MonotonicTime sentAt)
{
    private readonly Dictionary<GroupId, GroupRecord> _groups = [];
    private readonly HashSet<string> _keys = new(StringComparer.Ordinal);

    public long Attempt => attempt;

    /// <summary>When it was released for sending: any lease it wins counts from here.</summary>
    public MonotonicTime SentAt => sentAt;

    public ArbiterTransaction Transaction { get; private set; } = ArbiterTransaction.Empty;

    public IReadOnlyDictionary<GroupId, GroupRecord> Groups => _groups;

    /// <summary>Whether another group, and a session it depends on, still fit.</summary>
    public bool HasRoom => Transaction.Writes.Count + 2 <= ArbiterLimits.MaxKeys;

    public bool EndsSession { get; private set; }

    public bool SaysLeaving { get; private set; }

    public IReadOnlyList<SiteId> HeartbeatSites { get; private set; } = [];

    /// <summary>What it records as the installation's rule; null if nothing.</summary>
    public byte[]? Affinity { get; private set; }

    public void RecordAffinity(AffinityRule rule)
    {
        if (!_keys.Add(OwnershipKeys.Affinity)) return;
        Affinity = RecordedAffinity.Encode(rule);
        Transaction = Transaction.Put(OwnershipKeys.Affinity, ArbiterRevision.Absent, Affinity);
    }

    public void RenewSession(string key, ArbiterRevision expected, SessionRecord session)
    {
        (EndsSession, SaysLeaving) = (session.IsTombstone, session.IsLeaving);
        HeartbeatSites = session.HeartbeatSites ?? [];
        _keys.Add(key);
        Transaction = Transaction.Put(key, expected, OwnershipRecords.Encode(session));
    }

    /// <summary>Ends another session at the revision at which it was seen idle.</summary>
    public void EndSession(SeenSession session)
    {
        if (_keys.Add(session.Key))
            Transaction = Transaction.Put(
                session.Key, session.Revision, OwnershipRecords.Encode(session.Record with { IsTombstone = true }));
    }

    /// <summary>Removes a note, or a session that no group names.</summary>
    public void Remove(string key, ArbiterRevision seen)
    {
        if (_keys.Add(key)) Transaction = Transaction.Delete(key, seen);
    }

    /// <summary>Makes the transaction conditional on a session still being as seen: ended, or another incarnation's.</summary>
    public void ExpectSession(SeenSession session)
    {
        if (_keys.Add(session.Key)) Transaction = Transaction.Expect(session.Key, session.Revision);
    }

    public void ChangeGroup(GroupId group, ArbiterRevision expected, GroupRecord record)
    {
        _groups.Add(group, record);
        Transaction = Transaction.Put(OwnershipKeys.Group(group), expected, OwnershipRecords.Encode(record));
    }
}
