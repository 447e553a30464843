using System.Diagnostics;
using ActiveActive.Arbitration;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Judging;

/// <summary>What the judges do with <see cref="TwoSites"/> as its operator.</summary>
internal static class JudgedSites
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);
    private static readonly string[] Waits = ["ServingWait", "HandOverTimeout", "DeactivationTimeout"];

    /// <summary>Starts both sites.</summary>
    /// <param name="options">The judge's.</param>
    /// <param name="groups">Ownership groups.</param>
    /// <param name="isPatient">No lease or wait ends within the patience, so that a busy machine causes no failure.</param>
    /// <param name="service">What the judge's grains resolve.</param>
    /// <param name="configure">What else its silos need.</param>
    public static Task<TwoSites> StartAsync<TService>(
        JudgeOptions options, int groups, bool isPatient, TService service, Action<ISiloBuilder>? configure = null)
        where TService : class
    {
        var sites = new TwoSitesOptions { Settings = { ["Strong:Groups"] = $"{groups}" }, Log = options.IsTraced ? new SiloLog() : null };
        var wait = TimeSpan.FromSeconds(Math.Clamp(options.Patience.TotalSeconds, 2, 60));
        if (isPatient)
        {
            sites.Settings["Strong:LeaseDuration"] = $"{3 * wait}";
            sites.Settings["Strong:PeerSilence"] = sites.Settings["Strong:TransactionTimeout"] = $"{wait}";
        }

        // By name, so that the judge also builds against releases that lack one of them.
        var waits = new ConfigurationBuilder()
            .AddInMemoryCollection(Waits.Select(name => KeyValuePair.Create(name, (string?)$"{wait}"))).Build();
        return TwoSites.StartAsync(
            silo =>
            {
                silo.OnlyWarn().Services.AddSingleton(service);
                configure?.Invoke(silo);
                if (isPatient) silo.Services.PostConfigure<StrongStateOptions>(waits.Bind);
            },
            sites);
    }

    /// <summary>A grain whose key begins with the prefix, and which is in the group.</summary>
    public static GrainId GrainIn(int group, int groups, string type, string prefix) =>
        Enumerable.Range(0, int.MaxValue).Select(salt => GrainId.Create(type, $"{prefix}/{salt}"))
            .First(grain => StrongGroups.Of(grain, groups).Value == group);

    public static bool Serves(this TestSite site, int group) => site.Find(group) is { IsServedHere: true };

    public static Task MoveAsync(this TwoSites sites, int group, TestSite to, TimeSpan patience) =>
        sites.Sites.MoveAsync(group, to, patience);

    /// <summary>Hands a group over, unless it is there, and waits until it is served there with all stores in sync.</summary>
    public static async Task MoveAsync(this TestSites sites, int group, TestSite to, TimeSpan patience)
    {
        var watch = Stopwatch.StartNew();
        ActiveActiveException? refusal = null;
        while (!sites.ServesWhole(to, group))
        {
            if (watch.Elapsed > patience)
                throw new TimeoutException($"moving group {group}: expected it in sync in site {to.Id}, found {to.Find(group)}.", refusal);
            try
            {
                if (sites.All.FirstOrDefault(site => site != to && sites.ServesWhole(site, group)) is { } from)
                    await from.Grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(to.Id);
            }
            catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
            {
                // A site that has just started is no target until the holder has seen it renew its session.
                refusal = error;
            }

            await Task.Delay(Poll);
        }
    }

    public static GroupOwnership? Find(this TestSite site, int group) =>
        site.Services.GetRequiredService<IGroupOwnership>().Find(new GroupId(group));
}
