using ActiveActive.Arbitration;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

/// <summary>Takes sites in memory through a long outage of their arbiter, on their own clocks.</summary>
internal static class ArbiterOutage
{
    /// <summary>Moves the clocks by three leases, in steps. After each, it waits for the heartbeats of every site's first silo.</summary>
    /// <param name="sites">Their arbiter fails already.</param>
    /// <param name="afterEachStep">The test's calls.</param>
    public static async Task PassLeasesAsync(TestSites sites, Func<Task> afterEachStep)
    {
        OwnershipEngine[] engines = [.. sites.All.Select(site => site.Services.GetRequiredService<StrongStateRuntime>().Engine)];
        var lease = engines[0].Options.Timings.HolderSpan;
        for (var steps = 0; steps < 12; steps++)
        {
            sites.Advance(lease / 4);
            foreach (var engine in engines.Where(engine => engine.LeaseRemaining < lease / 2))
                await Until.TrueAsync($"the heartbeats of {engine.Silo}", () => HasFreshHeartbeats(engine, lease));
            await afterEachStep();
        }

        Assert.All(engines, engine => Assert.Equal(TimeSpan.Zero, engine.LeaseRemaining));
    }

    private static bool HasFreshHeartbeats(OwnershipEngine engine, TimeSpan lease)
    {
        lock (engine.Gate) return engine.Held.Values.All(held => held.Holder.HeartbeatDeadline - engine.Now > lease * 0.8);
    }
}
