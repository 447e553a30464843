using System.Collections.Concurrent;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary><see cref="IManagementGrain"/> finds shared grains in whichever site they run.</summary>
public sealed class ManagementTests
{
    private static readonly GrainType Shared = GrainType.Create("test.InField");
    private static readonly GrainType Local = GrainType.Create("test.MarkedLocal");

    [Fact]
    public async Task Management_InTheSiteThatDoesNotOwn_ListsAndEndsTheRealGrainsOrNamesTheSite()
    {
        var filtered = new ConcurrentQueue<string>();
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddIncomingGrainCallFilter(call =>
        {
            if (call is { Grain: IManagementGrain, MethodName: nameof(IManagementGrain.GetActiveGrains) })
                filtered.Enqueue($"{call.Request.GetArgument(0)}");
            return call.Invoke();
        }));
        var (management, owner) = (sites.B.Grains.GetGrain<IManagementGrain>(0), sites.A.Services.GetRequiredService<ILocalSiloDetails>());
        var relayed = sites.B.Grains.GetGrain<IScripted>(GrainId.Create("test.InField", "relayed"));
        await sites.A.Grains.Script<InField>("direct").ReadAsync(g => ++g.Count);
        await sites.B.Grains.Script<InField>("relayed").ReadAsync(g => ++g.Count);
        await sites.A.Grains.Script<MarkedLocal>("of a").ReadAsync(g => ++g.Count);

        Assert.Equal(["direct", "relayed"], (await management.GetActiveGrains(Shared)).Select(grain => $"{grain.Key}").Order());
        Assert.Empty(await management.GetActiveGrains(Local));
        Assert.Equal([$"{Shared}", $"{Local}"], filtered);
        Assert.Equal(
            [owner.SiloAddress, owner.SiloAddress],
            (await management.GetDetailedGrainStatistics()).Where(one => one.GrainId.Type == Shared || one.GrainId.Type == Local)
                .Select(one => one.SiloAddress));
        Assert.Equal(owner.SiloAddress, await management.GetActivationAddress(relayed));

        await management.DeactivateGrain(relayed.GetGrainId(), TestContext.Current.CancellationToken);
        await Until.AnswerAsync("the grain to end", () => management.GetGrainActivationCount((GrainReference)relayed), count => count == 0);
        Assert.Null(await management.GetActivationAddress(relayed));
        Assert.Null(await sites.A.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(relayed));
        await Until.AnswerAsync("the other to be collected", CollectAsync, active => active.Count == 0);
        Assert.Equal("1", await sites.B.Grains.Script<InField>("direct").ReadAsync(g => ++g.Count));

        await sites.A.KillAsync();
        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(CollectAsync);
        Assert.Contains("site a runs shared grains", refusal.Message, StringComparison.Ordinal);
        await sites.TakeOverAsync();
        Assert.DoesNotContain(GrainId.Create("test.InField", "relayed"), await CollectAsync());

        async Task<List<GrainId>> CollectAsync()
        {
            await management.ForceActivationCollection(TimeSpan.Zero);
            return await management.GetActiveGrains(Shared);
        }
    }
}
