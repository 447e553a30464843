using ActiveActive.Arbitration;
using ActiveActive.Operator;
using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Journals;
using ActiveActive.Tests.Reminders;
using ActiveActive.Tests.Sharing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.Streams;
using Shop.Contracts;

namespace ActiveActive.Tests.Export;

/// <summary>An application that runs on plain Orleans, moves in, and is exported.</summary>
/// <param name="addProvider">Registers its database under a name.</param>
internal sealed class MovingOut(Action<ISiloBuilder, string> addProvider) : IAsyncDisposable
{
    private const string Service = "moving-out";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly Guid Badge = Guid.Parse("f81d4fae-7dec-11d0-a765-00a0c91e6bf6");

    private readonly string _keyFile = Path.Combine(TestFolder.Create(), "key");
    private TwoSites? _sites;

    public VolatileReminderTable Reminders { get; } = new();

    public TwoSitesOptions Options { get; } = new()
    {
        Settings =
        {
            ["Silo:ServiceId"] = Service, ["Sharing:Default"] = "Strong", ["Strong:Groups"] = "2", ["Strong:LeaseDuration"] = "00:03:00",
            ["Strong:PeerSilence"] = "00:01:00", ["Strong:TransactionTimeout"] = "00:03:00", ["Replication:SlowStart"] = "00:00:00",
        },
    };

    public List<string> Providers { get; } = [Paged.Provider, "db", "PubSubStore"];

    /// <summary>Grain classes of the tests that this application lacks.</summary>
    public HashSet<Type> Without { get; } = [];

    public TwoSites Sites => _sites!;

    public Task<PlainSilo> StartPlainAsync() =>
        PlainSilo.StartAsync(silo => AddTo(silo.Configure<ClusterOptions>(o => o.ServiceId = Service)));

    public async Task MoveInAsync()
    {
        Options.Settings["Silo:OperationsKeyFile"] = _keyFile;
        _sites = await TwoSites.StartAsync(AddTo, Options, TestContext.Current.CancellationToken);
    }

    public Task<(int Code, string Text)> ExportAsync(params string[] arguments) => ExportAsync([Sites.A, Sites.B], arguments);

    public async Task<(int Code, string Text)> ExportAsync(TestSite[] sites, params string[] arguments)
    {
        using var output = new StringWriter();
        var silos = sites.Select(s => s.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

        // Wide enough that no message is wrapped: where that happens depends on which grain it names, and on which pass found it.
        var code = await OperatorProgram.RunAsync(
            ["export", .. arguments, "--silo", string.Join(',', silos), "--key-file", _keyFile], output, output,
            variable => variable == "COLUMNS" ? "2000" : null, TestContext.Current.CancellationToken);
        TestContext.Current.TestOutputHelper?.WriteLine($"{output}");
        return (code, $"{output}");
    }

    /// <summary>Takes every kind of data that can be carried there and back.</summary>
    public async Task RequireRoundTripAsync()
    {
        Providers.Add("Default");
        await using (var before = await StartPlainAsync()) await WriteBeforeAsync(before.Grains);
        await MoveInAsync();
        var (a, b) = (Sites.A.Grains, Sites.B.Grains);
        await WriteStatesAsync(a, b);
        var journals = await WriteOthersAsync(a, b);

        var (first, again) = (await ExportAsync(), await ExportAsync());

        Assert.True(first.Code == 0, first.Text);
        Assert.Contains("Everything is exported; 0 rows had to be changed", again.Text, StringComparison.Ordinal);
        Assert.Equal(0, again.Code);
        Func<Task>[] calls = [() => IncrementAsync(b, "changed"), () => b.Script<MergedAgain>("m").DoAsync(g => g.AddAsync())];
        foreach (var call in calls)
            Assert.Contains("paused", (await Assert.ThrowsAsync<SiteUnavailableException>(call)).Message, StringComparison.Ordinal);
        await Task.WhenAll(Sites.A.KillAsync(), Sites.B.KillAsync());
        await using var after = await StartPlainAsync();
        await RequireStatesAsync(after.Grains);
        await RequireOthersAsync(after.Grains, journals);
    }

    public ValueTask DisposeAsync() => _sites?.DisposeAsync() ?? default;

    public static Task<string> IncrementAsync(IGrainFactory grains, string key) =>
        grains.Script<Declared>(key).AskAsync(g => g.IncrementAsync());

    public static Task<string> CountAsync(IGrainFactory grains, string key) =>
        grains.Script<Declared>(key).ReadAsync(g => $"{g.Page.RecordExists} {g.Page.State.Count}");

    /// <summary>A state as a grain will find it once its attribute is <c>[PersistentState]</c> again.</summary>
    public static async Task<GrainState<Sum>> ReadRowAsync<TGrain>(IServiceProvider silo, string state, string key)
    {
        var row = new GrainState<Sum>(new());
        await silo.GetRequiredKeyedService<IGrainStorage>(Paged.Provider)
            .ReadStateAsync(state, GrainId.Create($"test.{typeof(TGrain).Name}", key), row);
        return row;
    }

    private static IAsyncStream<int> News(Scripted grain) => grain.GetStreamProvider("news").GetStream<int>("of", "today");

    private static Task<string> SubscribeAsync(IGrainFactory grains, string key) =>
        grains.Script<Bare>(key).DoAsync(g => News(g).SubscribeAsync((_, _) => Task.CompletedTask));

    private static IInherits<Page> Generic(IGrainFactory grains) => grains.GetGrain<IInherits<Page>>("a/b|c%7C");

    private static async Task WriteBeforeAsync(IClusterClient plain)
    {
        foreach (var key in (string[])["changed", "cleared", "untouched", "revived"]) await IncrementAsync(plain, key);
        await plain.Script<Declared>("revived").DoAsync(g => g.Page.ClearStateAsync());
        await plain.Script<Paying>("p").TransactAsync(g => g.AddAsync(1));
        foreach (var key in (string[])["log", "closed"]) await plain.Diary(key).DoAsync(g => g.WriteAsync("old"));
        foreach (var name in (string[])["kept", "gone", "moved"])
            await plain.Script<RemindedPlain>("r").DoAsync(g => g.RegisterOrUpdateReminder(name, Day, Day));
        await SubscribeAsync(plain, "leaves");
        var storage = plain.ServiceProvider.GetRequiredKeyedService<IGrainStorage>(Paged.Provider);
        foreach (var key in (string[])["m", "emptied"])
            await storage.WriteStateAsync("sum", GrainId.Create("test.MergedAgain", key), new GrainState<Sum>(new() { Count = 5 }));
    }

    private async Task WriteStatesAsync(IGrainFactory a, IGrainFactory b)
    {
        await IncrementAsync(a, "changed");
        await IncrementAsync(b, "revived");
        await a.Script<Declared>("cleared").DoAsync(g => g.Page.ClearStateAsync());
        await Generic(b).SwapAsync(new() { Count = 8 });
        await a.GetGrain<IBadgeHolder>(Badge, "x+y", null).SwapAsync(9);
        await b.Script<Paying>("p").TransactAsync(g => g.AddAsync(2));
        await a.GetGrain<IStrongRegisterGrain>("of a drill").Set(1);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(key => IncrementAsync(a, $"many {key}")));
        // So that some are read from the store's cells, some from the log, and one has a version in each.
        var engine = Sites.A.Services.GetRequiredService<StrongStateRuntime>().Engine;
        await Until.TrueAsync("the logs to be trimmed", () => Enumerable.Range(0, 2).All(g => engine.FindHeld(new(g))!.Tail.Count == 0));
        await IncrementAsync(a, "many 0");
        await b.Script<OwnedAgain>("o").AskAsync(g => g.Sum.UpdateAsync(now => now.Count = 4));
        await a.Script<MergedAgain>("emptied").DoAsync(g => g.Sum.ClearStateAsync());
        await a.Script<MergedAgain>("m").DoAsync(g => g.AddAsync());
        await b.Script<MergedAgain>("m").DoAsync(g => g.AddAsync());
        // It has acknowledged something that only its deactivation saves, in a grain that is not active.
        await a.Script<Bare>("buffer").ReadAsync(g => g.OnDeactivate = () => IncrementAsync(g.Grains, "flushed"));
    }

    private static async Task<string> WriteOthersAsync(IGrainFactory a, IGrainFactory b)
    {
        await b.Script<RemindedPlain>("r").DoAsync(async g =>
        {
            await g.CancelAsync("gone");
            await g.RegisterOrUpdateReminder("moved", Day, 2 * Day);
            await g.RegisterOrUpdateReminder("new", Day, 3 * Day);
        });
        await SubscribeAsync(b, "stays");
        await a.Script<Bare>("leaves").DoAsync(async g => await (await News(g).GetAllSubscriptionHandles())[0].UnsubscribeAsync());
        await a.Diary("closed").DoAsync(g => g.ClearAsync());
        await a.Diary("usual", nameof(DefaultDiary)).DoAsync(g => g.WriteAsync("one"));
        return await b.Diary("log").DoAsync(g => g.WriteAsync(Enumerable.Range(0, 300).Select(number => $"several pages {number}")))
            + await a.Diary("latest", nameof(StateDiary)).DoAsync(g => g.WriteAsync("one", "two"));
    }

    private static async Task RequireStatesAsync(IClusterClient plain)
    {
        string[] keys = ["changed", "cleared", "untouched", "revived", "flushed", "many 0"];
        Assert.Equal(
            ["True 2", "False 0", "True 1", "True 1", "True 1", "True 2"], await Task.WhenAll(keys.Select(key => CountAsync(plain, key))));
        foreach (var key in Enumerable.Range(1, 599)) Assert.Equal("True 1", await CountAsync(plain, $"many {key}"));
        Assert.Equal("3", await IncrementAsync(plain, "changed"));
        Assert.Equal(8, (await Generic(plain).SwapAsync(new())).Count);
        Assert.Equal(9, await plain.GetGrain<IBadgeHolder>(Badge, "x+y", null).SwapAsync(0));
        Assert.Equal("14", await plain.Script<Paying>("p").TransactAsync(g => g.AddAsync(1)));
        Assert.Equal(4, (await ReadRowAsync<OwnedAgain>(plain.ServiceProvider, "former", "o")).State!.Count);
        Assert.Equal(7, (await ReadRowAsync<MergedAgain>(plain.ServiceProvider, "sum", "m")).State!.Count);
        Assert.False((await ReadRowAsync<MergedAgain>(plain.ServiceProvider, "sum", "emptied")).RecordExists);
    }

    private async Task RequireOthersAsync(IClusterClient plain, string journals)
    {
        var latest = await plain.Diary("latest", nameof(StateDiary)).ReadAsync(g => g.Now);
        Assert.Equal(journals, await plain.Diary("log").ReadAsync(g => g.Now) + latest);
        Assert.Equal("old several pages 0", await plain.Diary("log").AskAsync(g => g.TextsAsync(0, 2)));
        Assert.StartsWith("(302,", await plain.Diary("log").DoAsync(g => g.WriteAsync("goes on")), StringComparison.Ordinal);
        Assert.Equal("1", await plain.Diary("usual", nameof(DefaultDiary)).ReadAsync(g => g.Now.Version));
        Assert.Equal("(0, 0)", await plain.Diary("closed").ReadAsync(g => g.Now));
        Assert.Equal("kept moved new", await plain.Script<RemindedPlain>("r").AskAsync(g => g.NamesAsync()));
        Assert.Equal([1, 2, 3], Reminders.Rows.Values.OrderBy(row => row.ReminderName).Select(row => row.Period.Days));
        Assert.Equal("0", await plain.Script<Bare>("leaves").AskAsync(async g => (await News(g).GetAllSubscriptionHandles()).Count));
        var heard = new Signal();
        await plain.Script<Bare>("stays").DoAsync(async g =>
        {
            await (await News(g).GetAllSubscriptionHandles()).Single().ResumeAsync((_, _) => Task.FromResult(heard.TrySetResult()));
            await News(g).OnNextAsync(1);
        });
        await heard.WaitAsync();
    }

    private void AddTo(ISiloBuilder silo)
    {
        foreach (var name in Providers) addProvider(silo, name);
        silo.UseTransactions().AddJournals().AddMemoryStreams("news", streams => streams.ConfigurePartitioning(1)).AddReminders();
        silo.Configure<ReminderOptions>(o => o.MinimumReminderPeriod = TimeSpan.FromMilliseconds(100));
        silo.Services.AddSingleton<IReminderTable>(Reminders).PostConfigure<GrainTypeOptions>(o => o.Classes.ExceptWith(Without));
    }
}

[GenerateSerializer, Alias("test.export.Sum")]
public sealed class Sum
{
    [Id(0), AddsUp]
    public int Count { get; set; }
}

[GrainType($"test.{nameof(MergedAgain)}")]
public sealed class MergedAgain([ReplicatedState("sum", ImportFrom = Paged.Provider)] IPersistentState<Sum> sum) : Scripted
{
    internal IPersistentState<Sum> Sum => sum;

    internal Task AddAsync()
    {
        sum.State.Count++;
        return sum.WriteStateAsync();
    }
}

[GrainType($"test.{nameof(OwnedAgain)}")]
public sealed class OwnedAgain([StrongState("sum", ImportFrom = Paged.Provider, ImportState = "former")] IStrongState<Sum> sum) : Scripted
{
    internal IStrongState<Sum> Sum => sum;
}

[Alias("test.export.IBadgeHolder")]
public interface IBadgeHolder : IGrainWithGuidCompoundKey
{
    [Alias("Swap")]
    Task<int> SwapAsync(int count);
}

public sealed class BadgeHolder([PersistentState("badge", Paged.Provider)] IPersistentState<Sum> badge) : Grain, IBadgeHolder
{
    public async Task<int> SwapAsync(int count)
    {
        (count, badge.State.Count) = (badge.State.Count, count);
        await badge.WriteStateAsync();
        return count;
    }
}
