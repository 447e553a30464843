using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: one activation across the sites, which starts nothing without the lease.</summary>
public sealed class SingleInstanceTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;
    private readonly string _key = ScriptedSites.NewKey();

    [Fact]
    public async Task Field_DefaultIsStrong_IsOneForBothSitesUnlessMarked()
    {
        Assert.Equal("1 2", await CountAsync<InField>(_sites));
        Assert.Equal("1 1", await CountAsync<MarkedLocal>(_sites));
    }

    [Fact]
    public async Task Field_DefaultIsSiteLocal_IsOneOnlyIfMarked()
    {
        await using var sites = await ScriptedSites.StartAsync(silo => ScriptedSites.WithoutRebalancing(silo), silos: 2);

        Assert.Equal("1 1", await CountAsync<InField>(sites));
        Assert.Equal("1 2", await CountAsync<MarkedSingle>(sites));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => sites.A.Grains.Script<InField>(_key).ReadAsync(g => g.GetFencingToken()));
        Assert.Contains("[GlobalSingleInstance]", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Worker_DefaultIsStrong_RunsInItsCallersSite()
    {
        foreach (var site in new[] { _sites.A, _sites.B })
            Assert.Equal(
                $"{site.Id}",
                await site.Grains.Script<PageWorker>(_key).ReadAsync(g => g.Services.GetRequiredService<ISiteIdentity>().Site));
    }

    [Fact]
    public async Task Token_AfterAHandOver_IsHigherAndTheFormerOwnerWasTold()
    {
        var (grain, lost, epoch) = (_sites.B.Grains.Script<InField>(_key), new Signal(), 0L);
        await grain.ReadAsync(g => (epoch = g.GetFencingToken().Epoch, g.GetOwnershipLost().Register(lost.SetResult)));

        await _sites.HandOverAsync();

        Assert.Equal("True", await grain.ReadAsync(g => g.GetFencingToken().Epoch > epoch));
        await lost.WaitAsync();
    }

    /// <summary>A process that was paused finds its lease over before its own state machine has suspended the hold.</summary>
    [Fact]
    public async Task Lease_HasRunOutUnnoticed_AdmitsNoCallAndNoTick()
    {
        await using var sites = await ScriptedSites.StartAsync();
        var engine = sites.A.Services.GetRequiredService<StrongStateRuntime>().Engine;
        MarkedSingle grain = null!;
        await sites.A.Grains.Script<MarkedSingle>(_key).ReadAsync(g => grain = g);
        var activation = grain.GrainContext.GetComponent<StrongActivation>()!;
        var filter = sites.A.Services.GetServices<IIncomingGrainCallFilter>().OfType<StrongIncomingFilter>().Single();
        var (inTime, late) = (Tick.Of(grain), Tick.Of(grain));
        await filter.Invoke((IIncomingGrainCallContext)inTime);

        var ticking = Task.CompletedTask;
        engine.Change(_ =>
        {
            Assert.True(activation.IsReady);
            sites.A.Clock.Advance(engine.Options.Timings.Duration * 2);
            Assert.True(activation.Lease!.HeldHere!.IsServing);
            Assert.False(activation.IsReady);
            Assert.Throws<ArbiterUnreachableException>(() => grain.GetFencingToken());
            ticking = filter.Invoke((IIncomingGrainCallContext)late);
            Assert.Equal((true, false), (inTime.HasRun, late.HasRun));
        });

        // S35: nobody has taken over, so the tick runs after the next renewal.
        await ticking.WaitAsync(LastResort.Limit);
        Assert.Equal((true, true), (activation.IsReady, late.HasRun));
    }

    [Fact]
    public async Task Call_SitesAreCut_IsRefusedAwayFromTheOwner()
    {
        await using var sites = await SharedSites.StartAsync();
        Assert.Equal("1 2", await CountAsync<InField>(sites));

        sites.Sites.Cut();

        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(
            () => sites.B.Grains.Script<InField>(_key).ReadAsync(g => ++g.Count));
        Assert.Contains(refusal.Slug, new[] { ErrorSlugs.NotOwnerReachable, ErrorSlugs.OutcomeUnknown });
        Assert.Equal("3", await sites.A.Grains.Script<InField>(_key).ReadAsync(g => ++g.Count));
    }

    [Theory]
    [InlineData("Sharing:Strong:0", "ActiveActive.Tests.Sharing.InFeld", "Did you mean 'ActiveActive.Tests.Sharing.InField'")]
    [InlineData("Sharing:KeepProviders:0", "pagez", "Did you mean 'pages'")]
    [InlineData("Sharing:KeepProviders:0", "Default", "each site's own store")]
    [InlineData("Sharing:Default", "Strnog", "Sharing:Default")]
    public async Task Start_SettingThatWouldNotApply_IsRefused(string key, string value, string told) => Assert.Contains(
        told, (await Assert.ThrowsAnyAsync<Exception>(() => SharedSites.StartAsync((key, value)))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("ActiveActive.Tests", "Other", true)]
    [InlineData("ActiveActive.TestFixtures", "Other", true)]
    [InlineData("ActiveActive", "ActiveActive.Tests.Sharing", false)]
    [InlineData("ActiveActive.Tests.Sharing.Inherits", "ActiveActive.Tests.Sharing", true)]
    [InlineData("ActiveActive.Tests.Shar", "Other", false)]
    public void Sharing_SeveralNames_TheClosestDecides(string strong, string local, bool isSingle) => Assert.Equal(
        isSingle,
        GrainSharing.Of(typeof(Inherits<int>), new() { Strong = { strong }, SiteLocal = { local } }).Activations
            == GrainActivations.Single);

    [Fact]
    public void Sharing_ClassesOfOrleansAndReplicatedOnes_StayInEachSite()
    {
        var strong = new SharingOptions { Default = SharingMode.Strong };
        var orleans = _sites.A.Services.GetRequiredService<Microsoft.Extensions.Options.IOptions<Orleans.Configuration.GrainTypeOptions>>()
            .Value.Classes.Where(c => c.Assembly.GetName().Name!.StartsWith("Orleans.", StringComparison.Ordinal));

        Assert.Equal([GrainActivations.SiteLocal], orleans.Select(c => GrainSharing.Of(c, strong).Activations).Distinct());
        Assert.Equal(GrainActivations.Replicated, GrainSharing.Of(typeof(Habits.Merging), strong).Activations);
        Assert.Throws<StrongStateSetupException>(() => GrainSharing.Of(typeof(Contradicting), strong));
    }

    private async Task<string> CountAsync<TGrain>(ScriptedSites sites) where TGrain : InField =>
        $"{await sites.A.Grains.Script<TGrain>(_key).ReadAsync(g => ++g.Count)} "
        + await sites.B.Grains.Script<TGrain>(_key).ReadAsync(g => ++g.Count);

    /// <summary>A timer's tick as a call filter sees it.</summary>
    public class Tick : DispatchProxy
    {
        private IGrainContext? _grain;

        public bool HasRun { get; private set; }

        internal static Tick Of(Grain grain)
        {
            var tick = (Tick)(object)Create<IIncomingGrainCallContext, Tick>();
            tick._grain = grain.GrainContext;
            return tick;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            HasRun |= targetMethod!.Name == nameof(IIncomingGrainCallContext.Invoke);
            return targetMethod.Name == "get_TargetContext" ? _grain : HasRun ? Task.CompletedTask : null;
        }
    }

    [GlobalSingleInstance, SiteLocal]
    public static class Contradicting;
}
