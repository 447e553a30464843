using ActiveActive.Arbitration;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>The lease of one activation, whose life is shorter than that of its group's hold.</summary>
public sealed class ActivationLeaseTests
{
    /// <summary>A hold keeps everything in memory that subscribes to its end.</summary>
    [Fact]
    public async Task OwnershipLost_ActivationEndedBefore_IsToldToTheOthersOnly()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (silo, grain) = (world["a-1"], GrainOf(world["a-1"], world.KeyAt("a-1")).GetGrainId());
        // Notified in reverse order, so the ended activation would come first.
        var (alive, ended) = (StubGrainContext.Of(grain), StubGrainContext.Of(grain));
        foreach (var context in new[] { alive, ended })
        {
            var lease = new ActivationLease(silo.Engine, (IGrainContext)(object)context, StrongGroups.Of(grain, world.Options.Groups));
            await lease.OnStart(TestContext.Current.CancellationToken);
            if (context == ended) await lease.OnStop(TestContext.Current.CancellationToken);
        }

        await silo.Grains.GetGrain<IStrongGroupGrain>(StrongGroups.Of(grain, world.Options.Groups).Value).HandOverAsync(B).WaitAsync(Limit);
        await alive.Told.Task.WaitAsync(Limit);

        Assert.False(ended.Told.Task.IsCompleted);
    }
}
