using ActiveActive.Arbitration;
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
/// <param name="InA">In which site, where it is one's own.</param>
/// <param name="Amount">How much of it, from 0 to 1.</param>
/// <param name="Calls">How many calls are answered before the next.</param>
internal readonly record struct SitesStep(SitesFault Fault, bool InA, double Amount, int Calls)
{
    public override string ToString() => $"{Fault} {(InA ? "a" : "b")} {Amount:f2}, then {Calls} calls";
}

/// <summary>The faults of one run, in order, determined by the seed.</summary>
internal static class SitesSchedule
{
    public static IReadOnlyList<SitesStep> Of(int seed)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, 12).Select(_ =>
            new SitesStep(
                (SitesFault)random.Next((int)SitesFault.LoseStore + 1), random.Next(2) == 0, random.NextDouble(), random.Next(10, 60)))];
    }

    /// <summary>Injects the fault. One site always runs, and a store with the only copy of something is never lost.</summary>
    public static async Task ApplyAsync(this TwoSites sites, SitesStep step, CancellationToken cancellationToken)
    {
        var (site, other) = step.InA ? (sites.A, sites.B) : (sites.B, sites.A);
        switch (step.Fault)
        {
            case SitesFault.Cut:
                sites.Cut();
                break;
            case SitesFault.Slow:
                sites.Delay(TimeSpan.FromMilliseconds(100 * step.Amount));
                break;
            case SitesFault.Lossy:
                sites.Lose(step.Amount / 3);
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

    /// <summary>Restarts both sites, removes all faults, and waits for convergence.</summary>
    public static async Task CalmAsync(this TwoSites sites, CancellationToken cancellationToken)
    {
        await sites.RejoinAsync(cancellationToken);
        await sites.SettledAsync(cancellationToken);
        await sites.RejoinAsync(cancellationToken); // a store that was lost just before may only now have left its sets
    }

    /// <summary>The same for strong state alone. Asks the holders: a site that has just started knows of no group yet.</summary>
    public static async Task RejoinAsync(this TwoSites sites, CancellationToken cancellationToken)
    {
        sites.Heal();
        await Task.WhenAll(sites.A.StartAsync(cancellationToken), sites.B.StartAsync(cancellationToken));
        var groups = sites.A.Services.GetRequiredService<IGroupOwnership>().Groups;
        for (var waited = 0; !Enumerable.Range(0, groups).All(IsWhole); await sites.PassAsync(TimeSpan.FromSeconds(1)))
            if (waited++ == 600) throw new TimeoutException("expected all groups served and in sync, with no fault left.");

        bool IsWhole(int group) => Array.Exists([sites.A, sites.B], site => site.Find(group) is { IsServedHere: true, InSync.Count: 2 });
    }

    /// <summary>Advances time and lets the silos do what is due.</summary>
    public static async Task PassAsync(this TwoSites sites, TimeSpan time)
    {
        sites.Advance(time);
        await Task.Delay(time / 5);
    }
}
