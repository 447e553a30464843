using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>The full ownership history and its invariants. Each check returns one sentence per violation.</summary>
internal sealed class OwnershipHistory
{
    private readonly ILookup<int, GroupChange> _groups;
    private readonly IReadOnlyList<RecordedChange> _ended;

    /// <param name="changes">At the arbiter, in order.</param>
    public OwnershipHistory(IReadOnlyList<RecordedChange> changes)
    {
        _groups = changes
            .Select(c => OwnershipKeys.TryParseGroup(c.Key, out var group)
                ? new GroupChange(group.Value, OwnershipRecords.DecodeGroup(c.Value.Span), c.NotBefore, c.NotAfter) : null)
            .OfType<GroupChange>().ToLookup(c => c.Group);
        _ended = [.. changes.Where(
            c => OwnershipKeys.TryParseSession(c.Key, out _, out _) && OwnershipRecords.DecodeSession(c.Value.Span).IsTombstone)];
    }

    /// <summary>Number of changes that match.</summary>
    public int Count(Func<GroupRecord, GroupRecord, bool> change) => Steps().Count(s => change(s.Before.Record, s.After.Record));

    /// <summary>
    /// S2, S3: a new holder comes with a new epoch and from the set before it; a store comes and goes with a new version of the set.
    /// </summary>
    public IReadOnlyList<string> BrokenRules()
    {
        var wrong = new List<string>();
        foreach (var (before, after) in Steps())
        {
            var (old, now) = (before.Record, after.Record);
            var what = $"{before} became {now}";
            if (now.Epoch < old.Epoch) wrong.Add($"the epoch fell: {what}");
            if (now.Holder != old.Holder && now.Epoch == old.Epoch) wrong.Add($"two holders under one epoch: {what}");
            if (now.InSync.Count == 0) wrong.Add($"no store has everything: {what}");
            if (!now.InSync.SequenceEqual(old.InSync) && now.InSyncVersion <= old.InSyncVersion)
                wrong.Add($"another set under the same version: {what}");
            if (now.Holder is { } holder && holder != old.Holder && !old.InSync.Any(m => m.Site == holder.Site && now.InSync.Contains(m)))
                wrong.Add($"taken over from outside the set: {what}");
        }

        return wrong;
    }

    /// <summary>
    /// S2: while no store can hear and answer the other site, a write is acknowledged only after a record that one of them has left the
    /// set.
    /// </summary>
    /// <param name="writes">Acknowledged writes with their groups, each begun and answered within the cut.</param>
    /// <param name="cutAt">When the sites were apart.</param>
    public IReadOnlyList<string> AcknowledgedTooEarly(IEnumerable<(int Group, RecordedOperation Write)> writes, long cutAt) =>
    [
        .. from write in writes
           let records = _groups[write.Group].ToArray()
           where !records.Where(
               (record, i) => record.NotBefore <= write.Write.ReturnedAt && (i + 1 == records.Length || records[i + 1].NotAfter > cutAt))
               .Any(r => r.Record.InSync.Count == 1)
           select $"group {write.Group}: {write.Write} was acknowledged while both stores were recorded to have everything",
    ];

    /// <summary>S7: between two instants no group goes to another site, and no silo's session is ended by another.</summary>
    public IReadOnlyList<string> ChangesOfOwner(long from, long to) =>
    [
        .. Steps().Where(
            s => s.After.NotAfter > from && s.After.NotBefore < to && s.After.Record.Holder?.Site != s.Before.Record.Holder?.Site)
            .Select(s => $"{s.Before} became {s.After.Record}"),
        .. _ended.Where(e => e.NotAfter > from && e.NotBefore < to).Select(e => $"{e.Key} was ended"),
    ];

    private IEnumerable<(GroupChange Before, GroupChange After)> Steps() => _groups.SelectMany(g => g.Zip(g.Skip(1)));
}
