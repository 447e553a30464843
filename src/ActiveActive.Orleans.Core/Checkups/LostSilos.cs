using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Finds the silos that died without leaving, in a membership table. Pure.</summary>
/// <remarks>A deployment has no supervisor to ask, and the table lists silos that were stopped on purpose as dead, too.</remarks>
internal static class LostSilos
{
    /// <summary>A loss is current until another silo has taken the place: one of the same name, or any that started after it.</summary>
    public static IEnumerable<ProcessCheckup> Of(IReadOnlyList<MembershipEntry> table, DateTime now)
    {
        var newest = table.GroupBy(entry => entry.SiloName, StringComparer.Ordinal)
            .Select(lives => (Entry: lives.MaxBy(entry => entry.SiloAddress.Generation)!, IsNew: lives.Count() == 1)).ToArray();
        var newcomers = newest.Where(silo => silo.IsNew && silo.Entry.Status == SiloStatus.Active).Select(silo => silo.Entry.StartTime)
            .Order().ToList();
        foreach (var (entry, at) in table.Select(entry => (entry, At: VotedOut(entry))).Where(silo => silo.At is not null)
            .OrderBy(silo => silo.At))
        {
            // It may have been replaced before its peers noticed, but not while it was still known to be alive.
            var isReplaced = !newest.Any(silo => silo.Entry == entry)
                || newcomers.Remove(newcomers.Find(started => started > entry.IAmAliveTime));
            if (isReplaced && now - at > ConcernLog.Remembered) continue;
            yield return new(entry.SiloName, null,
            [
                new("SiloLost", "", isReplaced ? "died, and was replaced" : "has died, and no silo has taken its place",
                    isReplaced ? "its log says why" : "its log says why; restart it, or start another", !isReplaced, now - at!.Value),
            ]);
        }
    }

    /// <summary>When others declared it dead; null if it lives, or declared that itself.</summary>
    private static DateTime? VotedOut(MembershipEntry entry) =>
        entry is { Status: SiloStatus.Dead, SuspectTimes: [_, ..] votes } && !votes.Any(vote => vote.Item1.Equals(entry.SiloAddress))
            ? votes.Max(vote => vote.Item2) : null;
}
