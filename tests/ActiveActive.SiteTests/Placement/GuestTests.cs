using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace ActiveActive.Tests.Placement;

/// <summary>S30: Orleans places a shared grain within its site, and the moves of its log there do not concern it.</summary>
public sealed class GuestTests(GuestSites sites) : IClassFixture<GuestSites>
{
    private readonly string _key = ScriptedSites.NewKey();

    [Fact]
    public async Task Grain_AsksForNoPlace_RunsAtItsHolder() => Assert.Equal(
        $"{sites.AddressOf(sites.Holder)}",
        await sites.Get<IGrainFactory>(sites.Guest).Script<InField>(_key).ReadAsync(g => g.GrainContext.Address.SiloAddress));

    [Fact]
    public async Task HandOver_DuringACall_KeepsTheActivationAndItsToken()
    {
        var (script, begun, moved) = (sites.Grains.Script<Declared>(_key), new Signal(), new Signal());
        var grain = await sites.ActivateAsync(sites.Holder, script);
        var (token, lost) = (grain.GetFencingToken(), grain.GetOwnershipLost());
        var call = script.AskAsync(async g =>
        {
            await g.IncrementAsync();
            begun.SetResult();
            await moved.WaitAsync();
            return await g.IncrementAsync();
        });
        await begun.WaitAsync();

        await sites.SwapAsync();
        moved.SetResult();

        Assert.Equal("2", await call);
        Assert.Equal(
            $"True {token} False", await script.ReadAsync(g => $"{g == grain} {g.GetFencingToken()} {lost.IsCancellationRequested}"));
    }

    [Theory]
    [InlineData("moved")]
    [InlineData("shared")]
    [InlineData("transactional")]
    [InlineData("logged")]
    [InlineData("folded")]
    public async Task HandOvers_WhileGrainsWriteAndPublish_FailNoCallAndRepeatNothing(string form)
    {
        var (from, to, lines) = (sites.Grains.Ledger(form), sites.Grains.Ledger(form), new List<string>());
        await Task.WhenAll(sites.InAsync(0, from.ReadAsync), sites.InAsync(1, to.ReadAsync));
        var before = Activations();

        for (var moves = 0; moves < 3; moves++)
        {
            var move = sites.SwapAsync();
            do
            {
                lines.Add($"{lines.Count}");
                await from.AddAsync(lines[^1], to);
            }
            while (!move.IsCompleted);
            await move;
        }

        Assert.Equal(string.Join(' ', lines), await to.UpToAsync(lines[^1]));
        Assert.Equal(before, Activations());
        await from.AsReference<Orleans.Core.Internal.IGrainManagementExtension>().DeactivateOnIdle();
        Assert.Equal(string.Join(' ', lines), await from.ReadAsync());

        StrongActivation[] Activations() => [Find(0, from), Find(1, to)];
    }

    [Fact]
    public async Task HandOver_AfterDeliveredEventsWereDropped_KeepsTheETagGood()
    {
        var (from, to, engine) = (sites.Grains.Ledger("shared"), sites.Grains.Ledger("changed"), sites.RuntimeOf(sites.Holder).Engine);
        await from.AddAsync("one", to);
        await to.UpToAsync("one");
        var cell = StateRecord.CellOf(from.GetGrainId(), "lines");
        await Until.AnswerAsync("the event to go", () =>
            engine.Cells.BorrowAsync(engine.FindHeld(new(0))!, cell, c => c.TidyAsync()), so => so);

        await sites.SwapAsync();
        await from.AddAsync("two");

        Assert.Equal("one two", await from.ReadAsync());
    }

    [Fact]
    public async Task Guest_WritesWithAStaleETag_IsRefused()
    {
        var script = sites.Grains.Script<Declared>(_key);
        await sites.ActivateAsync(sites.Holder, script);
        await script.AskAsync(g => g.IncrementAsync());
        await sites.SwapAsync();
        await sites.Sites.B.Services.GetRequiredKeyedService<Orleans.Storage.IGrainStorage>(Paged.Provider)
            .WriteStateAsync("page", script.Grain.GetGrainId(), new GrainState<Page>(new() { Count = 7 }, StateRecord.AnyETag));

        await Assert.ThrowsAsync<Orleans.Storage.InconsistentStateException>(() => script.AskAsync(g => g.IncrementAsync()));

        Assert.Equal("8", await script.AskAsync(g => g.IncrementAsync()));
    }

    [Fact]
    public async Task Guest_SetsAStrongReminder_IsReminded()
    {
        var (script, ticked) = (sites.Grains.Script<MovedIn>(_key), new Signal());
        var grain = await sites.ActivateAsync(sites.Guest, script);
        var reminders = grain.Services.GetRequiredService<IStrongReminders>();
        Scripted.Ticks[_key] = async g =>
        {
            await reminders.UnregisterAsync(g, "once");
            if (g == grain) ticked.TrySetResult();
        };

        await script.DoAsync(g => reminders.RegisterAsync(g, "once", TimeSpan.Zero, TimeSpan.FromDays(1)));

        await ticked.WaitAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Migration_WithAChangeThatIsNotWritten_TakesItAlong(bool namesTheSilo)
    {
        await MigrateAsync(sites.Grains.Script<Declared>(_key), g => g.Page.State.Count = 7, g => g.IncrementAsync());
        await MigrateAsync(sites.Grains.Script<MovedIn>(_key), g => g.Sheet.State.Count = 7, g => g.IncrementAsync());

        async Task MigrateAsync<TGrain>(Script<TGrain> script, Action<TGrain> change, Func<TGrain, Task<int>> increment)
            where TGrain : Scripted
        {
            await script.DoAsync(async g =>
            {
                await increment(g);
                change(g);
                if (namesTheSilo) RequestContext.Set(IPlacementDirector.PlacementHintKey, sites.AddressOf(sites.Guest));
                ((IGrainBase)g).MigrateOnIdle();
            });

            Assert.Equal(
                $"8 {sites.AddressOf(sites.Guest)}",
                await script.AskAsync(async g => $"{await increment(g)} {g.GrainContext.Address.SiloAddress}"));
        }
    }

    private StrongActivation Find(int silo, ILedger ledger)
    {
        var runtime = sites.RuntimeOf(silo);
        return Assert.Single(runtime.Placed[new(0)].Find(one => one.Context.GrainId == ledger.GetGrainId()));
    }
}
