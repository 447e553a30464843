using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using ActiveActive.Testing;
using Orleans.Configuration;
using Orleans.Placement;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Timers;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Sharing;

/// <summary>Nothing is per site in silence, and stating the intent ends each warning.</summary>
public sealed class SharingReportTests
{
    private const string Strong = "Default=Strong";
    private const string Local = "SiteLocal:0=ActiveActive.Tests.Sharing";
    private const string Own = "the application's";
    private const string Made = "made by the application's factory";
    private const string Expiring = "Redis with an expiry";

    [Theory]
    [InlineData(typeof(InField), "", "its own grain", Local)]
    [InlineData(typeof(InField), "", "its own grain", "Default=SiteLocal")]
    [InlineData(typeof(Declared), "", "its own grain", "Default=SiteLocal")]
    [InlineData(typeof(HalfStrong), "Default=SiteLocal", "its own 'rest'", Local)]
    [InlineData(typeof(Inherits<>), "", "its own grain", Strong)]
    [InlineData(typeof(PageWorker), "", "its own 'page'", Strong)]
    [InlineData(typeof(HalfStrong), "", "its own 'rest'", Local)]
    [InlineData(typeof(HalfStrong), "", "its own 'rest'", "KeepProviders:0=database")]
    [InlineData(
        typeof(OneNameTwice), Strong + " Import=None Strong:0=storage:database", "'same' in 'pages' and 'database'",
        "KeepProviders:0=database")]
    [InlineData(typeof(Unprovided), Strong, "no storage provider 'absent'", Local)]
    [InlineData(typeof(Committing), Strong, "[TransactionCommitter] cannot take part", Local)]
    [InlineData(typeof(Collecting), Strong, "Collecting stay in the site", "KeepProviders:0=Orleans.Journaling")]
    [InlineData(typeof(Declared), Strong + " KeepProviders:0=pages", "memory storage", "SiteLocal:0=storage:pages")]
    public async Task Grain_NotShared_HasOneWarningUntilASettingSaysSo(Type grain, string settings, string warning, string remedy)
    {
        Assert.Contains(warning, Assert.Single(Warnings(await ReadAsync(grain, settings))), StringComparison.Ordinal);
        Assert.Empty(Warnings(await ReadAsync(grain, $"{settings} {remedy}")));
    }

    [Theory]
    [InlineData(typeof(MarkedLocal), Strong, "per site ([SiteLocal])")]
    [InlineData(typeof(LocalPage), "", "'page' is per site")]
    [InlineData(typeof(Placed), Strong, "[PreferLocalPlacement] no longer")]
    [InlineData(typeof(Paying), Strong, "imports nothing")]
    public async Task Grain_AsIntended_IsToldWithoutAWarning(Type grain, string settings, string expected)
    {
        var report = await ReadAsync(grain, settings);

        Assert.Contains(report, entry => entry.How.Contains(expected, StringComparison.Ordinal));
        Assert.Empty(Warnings(report));
    }

    [Theory]
    [InlineData(Own, "are no longer written to it", "Import=None Strong:0=storage:own")]
    [InlineData(Made, "are no longer written to it", "Import=None Strong:0=storage:own")]
    [InlineData(Own, "new grains are refused while a site is lost", "KeepProviders:0=own")]
    [InlineData(Own, "new grains are refused while a site is lost", "Import=AnySite Strong:0=storage:own")]
    [InlineData(Expiring, "no longer expire by its EntryExpiry", "Strong:0=storage:own")]
    public async Task Provider_ThatStrongStateCannotReplaceInAll_IsWarnedOfUntilASettingSaysSo(string kind, string warning, string remedy)
    {
        void Add(ISiloBuilder silo) => _ = kind switch
        {
            Own => silo.Services.AddKeyedSingleton<IGrainStorage, Merging.FormerStorage>("own"),
            Made => silo.Services.AddKeyedSingleton<IGrainStorage>("own", (_, _) => throw new InvalidOperationException("it connects.")),
            _ => silo.AddRedisGrainStorage("own", options => options.EntryExpiry = TimeSpan.FromHours(1)).Services,
        };

        Assert.Contains(warning, Assert.Single(Warnings(await ReadAsync(typeof(InOwn), Strong, Add))), StringComparison.Ordinal);
        Assert.Empty(Warnings(await ReadAsync(typeof(InOwn), $"{Strong} {remedy}", Add)));
    }

    [Theory]
    [InlineData(typeof(StrongCard), "'card' of StrongCard", nameof(Hiding))]
    [InlineData(typeof(ReplicatedCard), "'card' of ReplicatedCard", nameof(Hiding))]
    [InlineData(typeof(LocalCard), "'card' of LocalCard", nameof(Hiding))]
    [InlineData(typeof(ViewedCard), "the view of 'card' of ViewedCard", nameof(Hiding))]
    [InlineData(typeof(StrongKey), "'key' of StrongKey", nameof(HidingKeys))]
    [InlineData(typeof(ImportedPouch), "'pouch' of ImportedPouch", nameof(HidingAll))]
    public async Task Converter_ThatAStateClassWouldDoWithout_IsWarnedOfUntilListed(Type grain, string use, string converter)
    {
        static void Add(ISiloBuilder silo) => silo.AddRedisGrainStorage("own", options => options.GrainStorageSerializer = new HidingAll())
            .Configure<OrleansJsonSerializerOptions>(json => json.JsonSerializerSettings.Converters.Add(new HidingKeys()));

        var warned = Assert.Single(await ReadAsync(grain, Strong, Add), entry => entry.Warning is not null);

        Assert.Equal(("converter", converter, $"is not used for {use}"), (warned.Kind, warned.Name, warned.How));
        Assert.Empty(Warnings(await ReadAsync(grain, $"{Strong} IgnoredConverters:0={converter}", Add)));
    }

    [Theory, InlineData(typeof(SharedCard)), InlineData(typeof(StrongCardWithBoth)), InlineData(typeof(StrongKeyWithBoth))]
    public async Task Converter_ThatIsUsedOrHasATwin_IsNotWarnedOf(Type grain) => Assert.Empty(Warnings(await ReadAsync(
        grain, Strong,
        silo => silo.Configure<OrleansJsonSerializerOptions>(json => json.JsonSerializerSettings.Converters.Add(new HidingKeys())))));

    [Fact]
    public async Task Provider_ThatCanBeListed_NeedsNoSetting() =>
        Assert.Empty(Warnings(await ReadAsync(typeof(InOwn), Strong, silo => silo.AddRedisGrainStorage("own"))));

    [Fact]
    public async Task Filter_WhichSeesMoreThanInOrleans_IsNamed()
    {
        var report = await ReadAsync(typeof(InOwn), Strong, silo => silo
            .AddRedisGrainStorage("own").AddIncomingGrainCallFilter(call => call.Invoke()));

        Assert.Equal("a delegate", Assert.Single(report, entry => entry.Kind == "filter").Name);
    }

    [Fact]
    public async Task StreamsAndGrainServices_UntilListed_AreWarnedOf()
    {
        static void Add(ISiloBuilder silo) => silo.AddMemoryStreams("chat").Services.AddGrainService<Sweeper>();

        var report = await ReadAsync(typeof(MarkedSingle), "", Add);

        Assert.Equal(["service", "stream"], report.Where(entry => entry.Warning is not null).Select(entry => entry.Kind));
        Assert.Empty(Warnings(await ReadAsync(typeof(MarkedSingle), $"{Local} SiteLocal:1=stream:chat", Add)));
        Assert.Empty(Warnings(await ReadAsync(typeof(MarkedSingle), $"{Local} Strong:0=stream:chat", Add)));
    }

    [Fact]
    public async Task Reminders_OfTheApplicationsOwnRegistry_AreWarnedOfUntilListed()
    {
        static void Add(ISiloBuilder silo) => silo.Services.AddSingleton<IReminderRegistry>(_ => throw new InvalidOperationException());

        Assert.Single(Warnings(await ReadAsync(typeof(MarkedSingle), "", Add)));
        Assert.Empty(Warnings(await ReadAsync(typeof(MarkedSingle), "SiteLocal:0=Orleans.Reminders", Add)));
        Assert.Empty(Warnings(await ReadAsync(typeof(MarkedSingle), "", silo => silo.UseInMemoryReminderService())));
    }

    [Fact]
    public async Task Storage_TwoDifferentDefaults_IsRefused() => Assert.Contains(
        "are two providers",
        (await Assert.ThrowsAsync<OrleansConfigurationException>(() => ReadAsync(typeof(Unnamed), Strong, silo => silo
            .AddMemoryGrainStorageAsDefault().Services.AddSingleton(all => all.GetRequiredKeyedService<IGrainStorage>(Paged.Provider)))))
        .Message,
        StringComparison.Ordinal);

    [Fact]
    public Task Storage_ListedAsLocalButNotKept_IsRefused() =>
        Assert.ThrowsAsync<OrleansConfigurationException>(() => ReadAsync(typeof(Declared), $"{Strong} SiteLocal:0=storage:pages"));

    [Fact]
    public async Task Start_OfATestClusterWithWarnings_LogsThemOnceInEachSilo()
    {
        using var log = new TestLog();

        await using var sites = await TwoSites.StartAsync(
            options: new() { Log = log }, cancellationToken: TestContext.Current.CancellationToken);

        string[] warnings = [.. log.Lines.Where(line => line.Contains("If this is intended", StringComparison.Ordinal))];
        Assert.Equal(2, warnings.Count(line => line.StartsWith($"grain {typeof(InField)}:", StringComparison.Ordinal)));
        Assert.All(warnings, line => Assert.StartsWith("grain ", line, StringComparison.Ordinal));
    }

    [Theory, InlineData("own"), InlineData("other")]
    public async Task SqlProvider_TwoClassesHaveOneStateName_IsWarnedOf(string providerOfNamesake)
    {
        static void Add(ISiloBuilder silo) => silo.AddAdoNetGrainStorage("own").AddAdoNetGrainStorage("other");
        var namesake = providerOfNamesake == "own" ? typeof(AlsoInOwn) : typeof(InOther);

        var report = await ReadAsync(typeof(InOwn), Strong, Add, namesake);

        Assert.Matches("The rows of .*InOwn cannot be listed", report.Single(entry => entry is { Kind: "storage", Name: "own" }).Warning);
        Assert.Empty(Warnings(await ReadAsync(typeof(InOwn), Strong, Add)));
    }

    private static IEnumerable<string> Warnings(IEnumerable<SharingEntry> report) => report.Select(entry => entry.Warning).OfType<string>();

    private static async Task<IReadOnlyList<SharingEntry>> ReadAsync(
        Type grain, string settings, Action<ISiloBuilder>? configure = null, Type? other = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(
            new() { Args = [.. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(setting => $"--Sharing:{setting}")] });
        builder.WebHost.UseKestrelCore();
        builder.AddActiveActiveSilo(silo =>
        {
            silo.AddMemoryGrainStorage(Paged.Provider);
            silo.Services.AddKeyedSingleton<IGrainStorage>("database", (_, _) => throw new InvalidOperationException("it would connect."));
            configure?.Invoke(silo);
        });
        builder.Services.PostConfigure<GrainTypeOptions>(options =>
        {
            options.Classes.Clear();
            options.Classes.Add(grain);
            options.Classes.Add(other ?? grain);
        });
        await using var app = builder.Build();
        app.Services.GetRequiredService<InMemoryWorld>(); // so that it is disposed
        ActivatorUtilities.CreateInstance<SharingCheck>(app.Services).ValidateConfiguration();
        return app.Services.GetRequiredService<SharingReport>().Entries;
    }

    // These are no grains, so that other tests' silos do not load them.
    private sealed record HalfStrong(
        [StrongState("half")] IPersistentState<Pouch> Half, [PersistentState("rest", "database")] IPersistentState<Pouch> Rest);

    private sealed record Committing([TransactionCommitter("bank")] ITransactionCommitter<object> Bank);

    private sealed record StrongCard([StrongState("card")] IPersistentState<List<HiddenCard>> Card);

    private sealed record ReplicatedCard([ReplicatedState("card")] IReplicatedState<HiddenCard> Card);

    private sealed record LocalCard([SiteLocal, PersistentState("card")] IPersistentState<HiddenCard> Card);

    private sealed record SharedCard([PersistentState("card")] IPersistentState<HiddenCard> Card);

    private sealed record ViewedCard([PersistentState("card")] IPersistentState<HiddenCardInView> Card);

    private sealed record StrongCardWithBoth([StrongState("card")] IPersistentState<TwiceHiddenCard> Card);

    private sealed record StrongKey([StrongState("key")] IPersistentState<List<Guid>> Key);

    private sealed record StrongKeyWithBoth([StrongState("key")] IPersistentState<HiddenKey> Key);

    private sealed record ImportedPouch([StrongState("pouch", ImportFrom = "own")] IPersistentState<Pouch> Pouch);

    private sealed record OneNameTwice(
        [PersistentState("same", Paged.Provider)] IPersistentState<Page> One,
        [PersistentState("same", "database")] IPersistentState<Page> Other);

    private sealed record InOwn([PersistentState("page", "own")] IPersistentState<Page> Page);

    private sealed record AlsoInOwn([PersistentState("page", "own")] IPersistentState<Page> Page);

    private sealed record InOther([PersistentState("page", "other")] IPersistentState<Page> Page);

    private sealed record Unprovided([PersistentState("page", "absent")] IPersistentState<Page> Page);

    private sealed record Collecting([FromKeyedServices("page")] IPersistentState<Page> Page);

    [PreferLocalPlacement]
    private sealed record Placed([StrongState("sheet")] IStrongState<Habits.Sheet> Sheet);

    private sealed class Sweeper : Orleans.Services.IGrainService;
}
