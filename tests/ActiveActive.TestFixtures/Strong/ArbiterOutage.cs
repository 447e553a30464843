using ActiveActive.Arbitration;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

/// <summary>Takes sites in memory through a long outage of their arbiter, on their own clocks.</summary>
internal static class ArbiterOutage
{
    /// <summary>Moves the clocks by two leases, in steps. After each, it waits for the heartbeats of every site's first silo.</summary>
    /// <param name="sites">Their arbiter fails already.</param>
    /// <param name="afterEachStep">The test's calls.</param>
    public static async Task PassLeasesAsync(TestSites sites, Func<Task> afterEachStep)
    {
        OwnershipEngine[] engines = [.. sites.All.Select(site => site.Services.GetRequiredService<StrongStateRuntime>().Engine)];
        var lease = engines[0].Options.Timings.HolderSpan;
        for (var steps = 0; steps < 16; steps++)
        {
            sites.Advance(lease / 8);
            foreach (var engine in engines.Where(engine => engine.LeaseRemaining < lease / 2))
                await Until.TrueAsync($"the heartbeats of {engine.Silo}", () => HasFreshHeartbeats(engine, lease));
            await Until.TrueAsync(
                "every site to hear all holders",
                () => engines.All(engine => engine.Reports.Snapshot().Groups.All(group => group.IsOwnerLive)));
            await afterEachStep();
        }

        Assert.All(engines, engine => Assert.Equal(TimeSpan.Zero, engine.LeaseRemaining));
    }

    private static bool HasFreshHeartbeats(OwnershipEngine engine, TimeSpan lease)
    {
        return engine.Read(silo => silo.Held.Values.All(held => held.Holder.HeartbeatDeadline - silo.Now > lease * 0.9));
    }
}
