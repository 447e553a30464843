using System.Diagnostics;
using ActiveActive.Protocol.Ownership;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>Injects faults in sequence. Each lasts until its expected effect is seen, and ends when everything has recovered.</summary>
internal sealed class FaultMaker(NetworkSites sites, SiteClients clients, ArbiterJournal journal)
{
    /// <summary>Renewals after which the session of any silo that had lost its lease would have been ended.</summary>
    private static readonly long LongEnough = (long)(NetworkSites.Timings.ChallengerSpan / NetworkSites.Timings.RenewEvery) + 2;

    /// <summary>The same for a silo whose site still answers, so that it is first waited for (S34).</summary>
    private static readonly long PastAStall = LongEnough
        + (long)((NetworkSites.Timings.StallTolerance + NetworkSites.Timings.SiteGrace) / NetworkSites.Timings.RenewEvery);

    public async Task<SufferedFault> MakeAsync(SiteFault fault)
    {
        var before = await HomeAsync();
        var (site, other) = (fault.Site, NetworkSites.OtherThan(fault.Site));
        var (paused, killed) = (before.BusiestOf(site), before.BusiestOf(other));
        // It must also have logged what it released: killing it too early would lose those lines.
        if (fault.Kind == SiteFaultKind.SilosLost)
            await Until.HoldsAsync(
                $"{killed.Silo} to have written down what it let go", () => Task.FromResult(sites.LetGoUnsaid(killed, before)));
        await journal.PartAsync($"before {fault}");
        await BeginAsync(fault, paused, killed);
        var began = Stopwatch.GetTimestamp();

        await Until.HoldsAsync($"{fault}: what must come of it", async () => fault.Kind switch
        {
            SiteFaultKind.SitesApart =>
                (await sites.OwnershipAsync()) is var now && now.Unlike(IsAlone) is { } both ? both : now.Behind(before, LongEnough),
            SiteFaultKind.SiteUnheard => (await sites.OwnershipAsync()).Unlike(IsAlone),
            SiteFaultKind.SiteIsolated => (await sites.OwnershipAsync()).Unlike(g => g.Holder?.Site.Value == other),
            SiteFaultKind.ArbiterOutOfReach => (await sites.OwnershipAsync()).WithSessionsOf(other).Behind(before, PastAStall),
            SiteFaultKind.SilosLost =>
                (await sites.OwnershipAsync()).Unlike(g => g.Holder is { } holder && holder != paused && holder != killed)
                ?? await sites.NotEvictedAsync(site, paused.Silo),
            SiteFaultKind.ArbiterMemberLost => (await sites.OwnershipAsync()).Behind(before, 2),
            _ => null,
        });
        await clients.WriteEverywhereAsync($"{fault}", Stopwatch.GetTimestamp());

        var ended = Stopwatch.GetTimestamp();
        await sites.Network.HealAsync();
        if (fault.Kind == SiteFaultKind.SilosLost)
        {
            // It exits on learning of its eviction; until then it would look healthy.
            sites.Silos[paused.Silo].Pause(false);
            await Until.HoldsAsync(
                $"{fault}: {paused.Silo} to end", () => Task.FromResult(sites.Silos[paused.Silo].HasEnded ? null : "it runs"));
        }

        await sites.WholeAsync($"after {fault}");
        var whole = Stopwatch.GetTimestamp();
        // Later moves are the operator's, not the fault's.
        await journal.PartAsync($"after {fault}");
        return new(fault, began, ended, whole);
    }

    /// <summary>Moves each site's preferred groups to it. On a busy machine the other site may have taken them at any time.</summary>
    private async Task<OwnershipNow> HomeAsync()
    {
        OwnershipNow? now = null;
        await Until.HoldsAsync("the groups to be where they belong", async () =>
        {
            now = await sites.OwnershipAsync();
            foreach (var away in now.Groups.Where(g => g.Value.Holder?.Site != g.Value.PreferredSite)
                .GroupBy(g => g.Value.PreferredSite.Value, g => g.Key)) await sites.MoveAsync([.. away], away.Key);
            return now.Unlike(g => g.Holder?.Site == g.PreferredSite);
        });
        return now!;
    }

    private Task BeginAsync(SiteFault fault, SiloIncarnation paused, SiloIncarnation killed)
    {
        var (here, there) = (NetworkSites.PlacesOf(fault.Site), NetworkSites.PlacesOf(NetworkSites.OtherThan(fault.Site)));
        switch (fault.Kind)
        {
            case SiteFaultKind.SitesApart:
                return sites.Network.SplitAsync(here, there);
            case SiteFaultKind.SiteUnheard:
                return sites.Network.CutAsync(here, there);
            case SiteFaultKind.SiteIsolated:
                return sites.Network.IsolateAsync(here);
            case SiteFaultKind.ArbiterOutOfReach:
                return sites.Network.SplitAsync([fault.Site], [.. Enumerable.Range(0, 3).Select(sites.Arbiter.PlaceOf)]);
            case SiteFaultKind.SilosLost:
                sites.Silos[paused.Silo].Pause(true);
                return sites.Silos[killed.Silo].RestartAsync();
            case SiteFaultKind.ArbiterMemberLost:
                return sites.Arbiter.KillAsync(Enumerable.Range(0, 3).First(m => here.Contains(sites.Arbiter.PlaceOf(m))));
            default:
                return sites.RestartStoreAsync(fault.Site);
        }
    }

    private static bool IsAlone(GroupRecord group) => group.InSync.Count == 1 && group.InSync[0].Site == group.Holder?.Site;
}
