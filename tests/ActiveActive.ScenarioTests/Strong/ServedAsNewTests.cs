using ActiveActive.Arbitration;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using Orleans.Storage;
using static ActiveActive.Tests.Export.MovingOut;

namespace ActiveActive.Tests.Strong;

/// <summary>S28: the owner's store has lost a state while the other site is away, so its grain was served as new.</summary>
public sealed class ServedAsNewTests : IAsyncDisposable
{
    private ScriptedSites _sites = null!;

    private IGrainFactory Grains => _sites.A.Grains;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [Fact]
    public async Task Grain_OnlyReadMeanwhile_StartsAnewFromTheGoodCopy()
    {
        await LoseStateAsync();
        await _sites.B.StartAsync(Stop);

        await Until.AnswerAsync("the grain to start anew", () => CountAsync(Grains, "lost"), count => count == "True 3");

        Assert.Equal(("4", 6), (await IncrementAsync(Grains, "lost"), await _sites.A.Purse("lost").AddAsync(1)));
        Assert.Equal(0, Kept());
    }

    [Fact]
    public async Task Grain_WritesAsSoonAsTheOtherStoreIsBack_DoesNotOverwriteItsCopy()
    {
        await LoseStateAsync();
        await _sites.B.StartAsync(Stop);
        await _sites.OwnerAsync();

        // Unless it has started anew already, the write is refused.
        var isWritten = await Record.ExceptionAsync(() => IncrementAsync(Grains, "lost")) is null;

        await Until.AnswerAsync("the good copy", () => CountAsync(Grains, "lost"), count => count == (isWritten ? "True 4" : "True 3"));
    }

    [Fact]
    public async Task Grain_WritesMeanwhile_KeepsBothCopiesAndTells()
    {
        await LoseStateAsync(peerSilence: "00:00:08");
        foreach (var key in (string[])["lost", "whole", "new"]) await IncrementAsync(Grains, key);

        await _sites.B.StartAsync(Stop);
        await _sites.OwnerAsync();

        var kept = new GrainState<Page>(new());
        await _sites.B.Services.GetRequiredKeyedService<IGrainStorage>(Paged.Provider)
            .ReadStateAsync($"page{PresumedStates.KeptSuffix}", GrainId.Create("test.Declared", "lost"), kept, Stop);
        Assert.Equal(("True 1", 3, 1), (await CountAsync(Grains, "lost"), kept.State!.Count, Kept()));
    }

    private async Task LoseStateAsync(string peerSilence = "00:01:00")
    {
        _sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage(Paged.Provider),
            ("Strong:ScrubStatesPerSecond", "0"), ("Strong:PeerSilence", peerSilence));
        foreach (var key in (string[])["lost", "lost", "lost", "whole"]) await IncrementAsync(Grains, key);
        await _sites.A.Purse("lost").AddAsync(5);
        // So that the states are in both stores' cells, and in no silo's memory.
        await Copies.CompareAsync([_sites.A, _sites.B]);
        await _sites.HandOverAsync();
        await _sites.B.StopAsync(Stop);
        await _sites.A.DamageAsync("/lost", _ => []);
        Assert.Equal(("False 0", 0), (await CountAsync(Grains, "lost"), await _sites.A.AmountAsync("lost")));
    }

    private int Kept() => (int)Measured.Read(_sites.A.Services, "activeactive.strong.kept")[""];
}
