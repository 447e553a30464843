using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Simulation.Judging;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Sites;

/// <summary>What breaks.</summary>
internal enum SitesFault
{
    Cut,
    Slow,
    Lossy,
    Heal,
    Kill,
    Stop,
    Start,
    Skip,
    Skew,
    LoseStore,
}

/// <summary>One fault.</summary>
/// <param name="Fault">What breaks.</param>
/// <param name="Site">The number of the site that it breaks in.</param>
/// <param name="Other">That of another: the far end of a network, or the site that goes on running.</param>
/// <param name="Amount">How much of it, from 0 to 1.</param>
/// <param name="Calls">How many calls are answered before the next.</param>
internal readonly record struct SitesStep(SitesFault Fault, int Site, int Other, double Amount, int Calls)
{
    public override string ToString() => $"{Fault} {(char)('a' + Site)} (other: {(char)('a' + Other)}) {Amount:f2}, then {Calls} calls";
}

/// <summary>The faults of one run, in order, determined by the seed.</summary>
internal static class SitesSchedule
{
    private static readonly Func<ArbiterTransaction?, ArbiterFault> Outage = _ => ArbiterFault.LoseRequest;

    public static IReadOnlyList<SitesStep> Of(int seed, int sites)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, 12).Select(_ =>
        {
            var (fault, site) = ((SitesFault)random.Next((int)SitesFault.LoseStore + 1), random.Next(sites));
            var other = (site + (sites > 2 ? random.Next(1, sites) : 1)) % sites;
            return new SitesStep(fault, site, other, random.NextDouble(), random.Next(10, 60));
        })];
    }

    /// <summary>The site in another city; null if all are near.</summary>
    public static TestSite? Far(this TestSites sites) =>
        sites.All.FirstOrDefault(site => site.Settings.GetValueOrDefault("FarSite:Site") == site.Id.Value);

    public static TestSite[] Near(this TestSites sites) => [.. sites.All.Where(site => site != sites.Far())];

    /// <summary>The first site that runs, counting from a number; null between the end of one and the start of another.</summary>
    public static TestSite? Running(this IReadOnlyList<TestSite> sites, int from) =>
        sites.Select((_, i) => sites[(from + i) % sites.Count]).FirstOrDefault(site => site.IsRunning);

    /// <summary>Injects the fault. One site always runs, and a store with the only copy of something is never lost.</summary>
    public static async Task ApplyAsync(this TestSites sites, SitesStep step, CancellationToken cancellationToken)
    {
        var (site, other) = (sites.All[step.Site], sites.All[step.Other]);
        if (step.Fault is SitesFault.Heal or SitesFault.Kill or SitesFault.Stop or SitesFault.Start) sites.EndOutage();
        switch (step.Fault)
        {
            case SitesFault.Cut:
                sites.Cut(site.Id.Value, other.Id.Value);
                break;
            case SitesFault.Slow:
                sites.Delay(site.Id.Value, other.Id.Value, TimeSpan.FromMilliseconds(100 * step.Amount));
                break;
            case SitesFault.Lossy:
                sites.Lose(site.Id.Value, other.Id.Value, step.Amount / 3);
                break;
            case SitesFault.Heal:
                sites.Heal();
                break;
            case SitesFault.Kill:
                await other.StartAsync(cancellationToken);
                await site.KillAsync();
                break;
            case SitesFault.Stop:
                await other.StartAsync(cancellationToken);
                await site.StopAsync(cancellationToken);
                break;
            case SitesFault.Start:
                await site.StartAsync(cancellationToken);
                break;
            case SitesFault.Skip:
                // Holders then get their leases back through heartbeats, and the next faults meet those (S6).
                if (step.Calls % 3 > 0) sites.World.Arbiter.OnCall = Outage;
                sites.Advance(TimeSpan.FromMinutes(step.Amount));
                break;
            case SitesFault.Skew:
                site.Clock.Skew = TimeSpan.FromSeconds(step.Amount - 0.5);
                break;
            case SitesFault.LoseStore:
                await sites.CalmAsync(cancellationToken);
                site.LoseStore();
                break;
        }
    }

    /// <summary>Restarts all sites, removes all faults, and waits for convergence.</summary>
    public static async Task CalmAsync(this TestSites sites, CancellationToken cancellationToken)
    {
        await sites.RejoinAsync(cancellationToken);
        await sites.SettledAsync(cancellationToken);
        await sites.RejoinAsync(cancellationToken); // a store that was lost just before may only now have left its sets
    }

    /// <summary>The same for strong state alone. Asks the holders: a site that has just started knows of no group yet.</summary>
    public static async Task RejoinAsync(this TestSites sites, CancellationToken cancellationToken)
    {
        sites.EndOutage();
        sites.Heal();
        await Task.WhenAll(sites.All.Select(site => site.StartAsync(cancellationToken)));
        var groups = sites.All[0].Services.GetRequiredService<IGroupOwnership>().Groups;
        for (var waited = 0; !await AreWholeAsync(); await sites.PassAsync(TimeSpan.FromSeconds(1)))
            if (waited++ == 600) throw new TimeoutException("expected all groups served and in sync, with no fault left.");

        async Task<bool> AreWholeAsync()
        {
            // A store that was lost a moment ago is still in the sets, under its old incarnation.
            var probes = Task.WhenAll(sites.Near().Select(site =>
                site.Services.GetRequiredService<IStrongStore>().ProbeAsync(site.Services.GetRequiredService<ILocalSiloDetails>().Name,
                    cancellationToken)));
            await ((Task)probes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var current = probes.IsCompletedSuccessfully ? await probes : [];
            return Enumerable.Range(0, groups).All(group => sites.All.Any(site =>
                sites.ServesWhole(site, group) && site.Find(group)!.InSync.All(store => current.Contains(store.Incarnation))));
        }
    }

    /// <summary>Whether a site serves a group, with every near store in sync.</summary>
    public static bool ServesWhole(this TestSites sites, TestSite site, int group) =>
        site.Find(group) is { IsServedHere: true } found && found.InSync.Count == sites.Near().Length;

    /// <summary>Advances time and lets the silos do what is due.</summary>
    public static async Task PassAsync(this TestSites sites, TimeSpan time)
    {
        sites.Advance(time);
        await Task.Delay(time / 5);
    }

    private static void EndOutage(this TestSites sites)
    {
        if (sites.World.Arbiter.OnCall == Outage) sites.World.Arbiter.OnCall = null;
    }
}
