using System.Reflection;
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
        var (alive, ended) = (Context.Of(grain), Context.Of(grain));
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

    /// <summary>The context of an activation, as far as a lease needs it.</summary>
    public class Context : DispatchProxy
    {
        private GrainId _grain;

        public TaskCompletionSource Told { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public static Context Of(GrainId grain)
        {
            var context = (Context)(object)Create<IGrainContext, Context>();
            context._grain = grain;
            return context;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == "get_GrainId") return _grain;
            Assert.Equal(nameof(IGrainContext.Deactivate), targetMethod.Name);
            Told.TrySetResult();
            return null;
        }
    }
}
