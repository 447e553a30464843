using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S12: a handover fails no call, in whichever order its two ends hear of it.</summary>
public sealed class HandOverRaceTests
{
    [Fact]
    public async Task HandOver_SuccessorFencesBeforeTheArbiterAnswers_FailsNeitherItselfNorACall()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (silo, key) = (world["a-1"], world.KeyAt("a-1"));
        var group = world.GroupOf(key);
        var held = silo.Engine.FindHeld(group)!;
        var answers = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        silo.Arbiter.Delay = () => world.Record(group).Holder?.Site == B ? answers.Task : Task.CompletedTask;
        var handOver = silo.Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(B);
        await world.UntilAsync("site b serves the group", () => world.ServerOf(group)?.Site == B);

        var trim = new StoreRequest(1, StoreRequestKind.Trim, held.Holder.Epoch, held.Holder.Nonce)
        {
            StoreIncarnation = world.Record(group).InSync.Single(m => m.Site == B).StoreIncarnation,
        };
        var fenced = await world.StoreB.ExecuteAsync(group, trim, CancellationToken.None);
        silo.Engine.Step(silo => held.Holder.OnReply(B, trim, fenced, silo.Now), held);
        var call = GrainOf(silo, key).AddAsync(1, default);
        answers.SetResult();

        Assert.Equal(LogStatus.LowerEpoch, fenced.Status);
        Assert.Equal(B, (await handOver.WaitAsync(Limit)).OwnerSite);
        Assert.Equal(1, await call.WaitAsync(Limit));
    }

    /// <summary>A relay asks this, and its caller follows nothing but a redirect.</summary>
    [Fact]
    public async Task Redirect_WhileTheGroupArrives_AlwaysNamesAnOwner()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var group = new GroupId(0);
        var locator = world["b-1"].Engine.Locator;
        await Until.TrueAsync("site b to know the owner", () => locator.Redirect(group) is NotOwnerException);
        using var moved = new CancellationTokenSource();
        var refusal = Task.Factory.StartNew(
            () =>
            {
                while (!moved.IsCancellationRequested)
                    if (locator.Redirect(group) is not NotOwnerException and var refused) return refused.Message;
                return null;
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        try
        {
            // Only a few arrivals in a hundred fall between two statements of the question.
            for (var moves = 0; moves < 200; moves++)
            {
                var (from, to) = moves % 2 == 0 ? (world["a-1"], B) : (world["b-1"], A);
                await from.Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(to).WaitAsync(Limit);
                await world.UntilAsync($"site {to} serves the group", () => world.ServerOf(group)?.Site == to);
            }
        }
        finally
        {
            await moved.CancelAsync();
        }

        Assert.Null(await refusal);
    }
}
