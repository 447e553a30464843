using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>What the arbiter has recorded.</summary>
/// <param name="Groups">By number.</param>
/// <param name="Sessions">By name of the silo.</param>
internal sealed record OwnershipNow(IReadOnlyDictionary<int, GroupRecord> Groups, IReadOnlyDictionary<string, SessionRecord> Sessions)
{
    /// <summary>Reads it, however long an election takes.</summary>
    public static async Task<OwnershipNow> ReadAsync(IArbiter arbiter)
    {
        OwnershipNow? now = null;
        await Until.HoldsAsync("the arbiter to answer", async () =>
        {
            var read = await arbiter.ListAsync(OwnershipKeys.Root, TestContext.Current.CancellationToken);
            if (!read.IsAvailable) return read.Reason;
            var groups = new Dictionary<int, GroupRecord>();
            var sessions = new Dictionary<string, SessionRecord>(StringComparer.Ordinal);
            foreach (var entry in read.Entries)
                if (OwnershipKeys.TryParseGroup(entry.Key, out var group))
                    groups[group.Value] = OwnershipRecords.DecodeGroup(entry.Value.Span);
                else if (OwnershipKeys.TryParseSession(entry.Key, out _, out var silo))
                    sessions[silo] = OwnershipRecords.DecodeSession(entry.Value.Span);
            now = new(groups, sessions);
            return null;
        });
        return now!;
    }

    /// <summary>The silo of a site that holds most groups. The site must hold some.</summary>
    public SiloIncarnation BusiestOf(string site) =>
        Groups.Values.Select(g => g.Holder).OfType<SiloIncarnation>().Where(h => h.Site.Value == site).CountBy(h => h)
        .MaxBy(h => h.Value).Key;

    /// <summary>Without the sessions of the other site's silos, whose names begin with their site's.</summary>
    public OwnershipNow WithSessionsOf(string site) =>
        this with { Sessions = Sessions.Where(session => session.Key.StartsWith($"{site}-", StringComparison.Ordinal)).ToDictionary() };

    /// <summary>Describes the first group that does not match; null if all do.</summary>
    public string? Unlike(Func<GroupRecord, bool> condition) =>
        Groups.FirstOrDefault(g => !condition(g.Value)) is { Value: { } record } other ? $"group {other.Key} is {record}" : null;

    /// <summary>Describes the first silo with fewer session renewals than this since then; null if there is none.</summary>
    public string? Behind(OwnershipNow before, long renewals)
    {
        foreach (var (silo, session) in Sessions)
        {
            // One that was started again counts from the beginning.
            var made = before.Sessions.TryGetValue(silo, out var was) && was.Nonce == session.Nonce
                ? session.Renewals - was.Renewals : session.Renewals;
            if (session.IsTombstone || made < renewals) return $"{silo} has made {made} renewals of {renewals}";
        }

        return null;
    }

    /// <summary>What keeps every group from having a live holder and both sites' stores; null when nothing does.</summary>
    public string? Missing() =>
        Unlike(g => g.InSync.Count == 2 && g.Holder is { } holder && Sessions[holder.Silo] is { IsTombstone: false } session
            && session.Nonce == holder.Nonce);
}
