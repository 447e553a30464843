using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using Orleans.Runtime.Services;
using Orleans.Storage;
using Orleans.Timers;
using static ActiveActive.Tests.Reminders.Reminded;

namespace ActiveActive.Tests.Reminders;

/// <summary>Beside the application's own reminder service, shared grains have strong reminders that behave as Orleans' do (S9).</summary>
public sealed class SharedReminderTests(SharedReminderTests.WithService world) : IClassFixture<SharedReminderTests.WithService>
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly string _key = ScriptedSites.NewKey();

    private IGrainFactory A => world.Sites.A.Grains;

    private IGrainFactory B => world.Sites.B.Grains;

    [Fact]
    public async Task Reminder_SetInOneSite_IsKnownInTheOtherIfItsGrainIsShared()
    {
        await A.Script<RemindedMerging>(_key).DoAsync(g => g.RegisterOrUpdateReminder("shared", TimeSpan.Zero, Day));
        await A.Script<RemindedLocal>(_key).DoAsync(g => g.RegisterOrUpdateReminder("local", TimeSpan.Zero, Often));

        Assert.False((await RingAsync(_key, "shared")).IsFromOrleans);
        Assert.True((await RingAsync(_key, "local")).IsFromOrleans);
        Assert.Equal("shared", await B.Script<RemindedMerging>(_key).AskAsync(g => g.NamesAsync()));
        Assert.Equal("", await B.Script<RemindedLocal>(_key).AskAsync(g => g.NamesAsync()));
    }

    [Fact]
    public async Task Reminder_SetAtOrleansServiceItself_IsStrongAndItsHandleWorksInAnyGrain()
    {
        IGrainReminder handle = null!;
        await B.Script<RemindedMerging>(_key).DoAsync(async g => handle = await new ServiceClient(g.Services).SetAsync(g.GetGrainId()));

        await RingAsync(_key, "direct", 5);
        Assert.DoesNotContain(RingsOf(_key, "direct"), ring => ring.IsFromOrleans);
        await A.Script<RemindedLocal>(_key).DoAsync(g => g.UnregisterReminder(handle));
        Assert.Equal("", await B.Script<RemindedMerging>(_key).AskAsync(g => g.NamesAsync()));
    }

    [Fact]
    public async Task Handle_StoredAsOrleansJson_StillUnregisters()
    {
        var json = ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(world.Sites.A.Services);
        var grain = B.Script<RemindedPlain>(_key);
        var stored = await grain.AskAsync(async g => json.Serialize(await g.RegisterOrUpdateReminder("kept", Day, Day)));

        await A.Script<RemindedPlain>("another").DoAsync(g => g.UnregisterReminder(json.Deserialize<IGrainReminder>(new(stored))!));

        Assert.Equal("", await grain.AskAsync(g => g.NamesAsync()));
    }

    [Fact]
    public async Task Handle_FromBeforeTheLastRegistration_RemovesNothingAndFailsAsInOrleans()
    {
        await B.Script<RemindedLocal>(_key).DoAsync(CheckAsync);
        await B.Script<RemindedPlain>(_key).DoAsync(CheckAsync);

        static async Task CheckAsync(Reminded grain)
        {
            IGrainReminder[] outdated =
                [await grain.RegisterOrUpdateReminder("due", Day, Day), (await grain.GetReminder("due"))!, .. await grain.GetReminders()];
            var current = await grain.RegisterOrUpdateReminder("due", Day, Day);

            foreach (var handle in outdated) await Assert.ThrowsAsync<ReminderException>(() => grain.UnregisterReminder(handle));
            Assert.Equal("due", await grain.NamesAsync());

            await grain.UnregisterReminder(current);
            await grain.UnregisterReminder(outdated[0]);
            Assert.Equal("", await grain.NamesAsync());
        }
    }

    [Fact]
    public async Task Handle_OfAReminderThatHasFired_StillUnregisters()
    {
        var grain = B.Script<RemindedPlain>(_key);
        IGrainReminder handle = null!;
        await grain.DoAsync(async g => handle = await g.RegisterOrUpdateReminder("fired", TimeSpan.Zero, Often));
        await RingAsync(_key, "fired", 2);

        await grain.DoAsync(g => g.UnregisterReminder(handle));

        Assert.Equal("", await grain.AskAsync(g => g.NamesAsync()));
    }

    [Fact]
    public async Task Handle_OfOrleansServiceItself_IsOutdatedByALaterRegistration()
    {
        var grain = B.Script<RemindedMerging>(_key);
        IGrainReminder handle = null!;
        await grain.DoAsync(async g => handle = await new ServiceClient(g.Services).SetAsync(g.GetGrainId()));
        await grain.DoAsync(g => g.RegisterOrUpdateReminder("direct", Day, Day));

        await Assert.ThrowsAsync<ReminderException>(() => grain.DoAsync(g => g.UnregisterReminder(handle)));
    }

    [Fact]
    public async Task HandleAndReminder_OfAReleaseWithoutVersions_StillWork()
    {
        await B.Script<RemindedPlain>(_key).DoAsync(async g =>
        {
            await g.RegisterOrUpdateReminder("new", Day, Day);
            await g.UnregisterReminder(new StrongGrainReminder("new"));

            await SetAsBeforeAsync(g, "old");
            await g.UnregisterReminder((await g.GetReminder("old"))!);
            Assert.Equal("", await g.NamesAsync());

            await SetAsBeforeAsync(g, "old");
            var outdated = await g.GetReminder("old");
            await g.RegisterOrUpdateReminder("old", Day, Day);
            await Assert.ThrowsAsync<ReminderException>(() => g.UnregisterReminder(outdated!));
        });

        static Task SetAsBeforeAsync(Reminded grain, string name) => grain.Services.GetRequiredService<OrleansReminders>()
            .GroupOf(grain.GetGrainId()).SetAsync(grain.GetGrainId(), name, Day, Day, home: "");
    }

    [Theory]
    [InlineData("x", -1, 1000)]
    [InlineData("x", 1000, -1)]
    [InlineData("x", 1000, 0)]
    [InlineData("x", 1000, 99)]
    [InlineData("", 1000, 1000)]
    [InlineData(null, 1000, 1000)]
    [InlineData("a\tb", int.MaxValue, 100)]
    public async Task Arguments_OfAnyKind_AreJudgedAsByOrleans(string? name, int dueMs, int periodMs)
    {
        Assert.Equal(await B.Script<RemindedLocal>(_key).AskAsync(TryAsync), await B.Script<RemindedPlain>(_key).AskAsync(TryAsync));

        async Task<Type?> TryAsync(Reminded grain) => (await Record.ExceptionAsync(() =>
            grain.Services.GetRequiredService<IReminderRegistry>().RegisterOrUpdateReminder(
                grain.GetGrainId(), name!, TimeSpan.FromMilliseconds(dueMs), TimeSpan.FromMilliseconds(periodMs))))?.GetType();
    }

    [Fact]
    public async Task Tick_WhoseWriteWasRefused_IsRepeated()
    {
        Scripted.Ticks[_key] = _ => throw new OrleansException("Error from storage provider", new ArbiterUnreachableException("no lease"));

        await B.Script<RemindedPlain>(_key).DoAsync(g => g.RegisterOrUpdateReminder("daily", TimeSpan.Zero, Day));

        await RingAsync(_key, "daily", 2);
    }

    /// <summary>Had it been put off like the second, it would have been repeated first.</summary>
    [Fact]
    public async Task Tick_ThatThrowsATimeoutOfItsOwn_IsNotRepeated()
    {
        Scripted.Ticks[_key] = _ => throw new TimeoutException("its database is slow.");
        await B.Script<RemindedPlain>(_key).DoAsync(g => g.RegisterOrUpdateReminder("own", TimeSpan.Zero, Day));
        await RingAsync(_key, "own");
        await B.Script<RemindedPlain>(_key).ReadAsync(_ => Scripted.Ticks[_key] = _ => throw new ArbiterUnreachableException("no lease"));

        await B.Script<RemindedPlain>(_key).DoAsync(g => g.RegisterOrUpdateReminder("refused", Often, Day));

        await RingAsync(_key, "refused", 2);
        Assert.Single(RingsOf(_key, "own"));
    }

    [Fact]
    public async Task MinimumPeriod_SetWithoutAService_Applies()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(AllowOften);

        await sites.B.Grains.Script<RemindedPlain>(_key).DoAsync(g => g.RegisterOrUpdateReminder("fast", TimeSpan.Zero, Often));

        Assert.Equal(Often, (await RingAsync(_key, "fast", 3)).Status.Period);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Service_RegisteredOutsideTheSilosSetup_IsCoveredToo(bool isBefore)
    {
        var builder = WebApplication.CreateSlimBuilder();
        if (isBefore) builder.UseOrleans(silo => silo.UseInMemoryReminderService());
        var host = ActiveActive.Silo.SiloHostBuilder.Of(builder);
        ActiveActive.Silo.SiloSetup.AddSilo(host, world.Sites.A.ReadSettings(0), TimeProvider.System);
        if (!isBefore) builder.UseOrleans(silo => silo.UseInMemoryReminderService());
        await using var app = builder.Build();

        Assert.True(app.Services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(StandInReminderTable)));
        Assert.NotNull(builder.Services.Last(service => service.ServiceType == typeof(IReminderRegistry)).ImplementationFactory);
    }

    private static void AllowOften(ISiloBuilder silo) => silo.Configure<ReminderOptions>(o => o.MinimumReminderPeriod = Often);

    public sealed class WithService : IAsyncLifetime
    {
        internal ScriptedSites Sites { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Sites = await ScriptedSites.StartSharedAsync(silo => AllowOften(silo.UseInMemoryReminderService()));

        public ValueTask DisposeAsync() => Sites.DisposeAsync();
    }

    private sealed class ServiceClient(IServiceProvider services) : GrainServiceClient<IReminderService>(services)
    {
        public Task<IGrainReminder> SetAsync(GrainId grain) =>
            GetGrainService(grain).RegisterOrUpdateReminder(grain, "direct", TimeSpan.Zero, Often);
    }
}
