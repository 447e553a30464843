using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace ActiveActive.WorldTests.Operators;

/// <summary>An application with every kind of data, and what it has acknowledged.</summary>
internal sealed class EveryKind : IGrainTypeProvider
{
    public const string Changed = "kinds.changed";

    /// <summary>Each check reads a state of the changed kind that nobody has used since the change.</summary>
    private const int MostChecks = 40;

    public static readonly string[] Kinds = ["strong", "replicated", "shared", "transaction", "journal", "reminders", "stream", "outbox"];

    private int _rounds;
    private int _ofSiteA;
    private int _unused;
    private Type _release = typeof(KeptBeforeTheChange);

    public void AddTo(ISiloBuilder silo) => silo.AddMemoryGrainStorage("old").AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news")
        .AddLogStorageBasedLogConsistencyProvider("log").Services.Insert(0, ServiceDescriptor.Singleton<IGrainTypeProvider>(this));

    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        grainType = GrainType.Create(Changed);
        return type == _release;
    }

    /// <summary>Writes with the first release, and deploys the second.</summary>
    public async Task FillAsync(OperatedSites world)
    {
        await Task.WhenAll(Enumerable.Range(0, MostChecks).Select(key => RetryAsync(() => Of(world["a"], "changed", key).RaiseAsync(7))));
        var running = await world.StopAsync();
        _release = typeof(KeptAfterTheChange);
        await world.StartAsync(running);
        await CheckAsync(world, "the first start");
    }

    /// <summary>Every running site answers as before, a retry changes nothing, and the next round is kept.</summary>
    public async Task CheckAsync(OperatedSites world, string after)
    {
        var first = world.Running[0];
        if (_rounds > 0) await RetryAsync(() => Of(first, "strong").RaiseAsync(1));
        // A site remembers the ids of its own replicated writes.
        if (first == world["a"] && _ofSiteA > 0) await RetryAsync(() => Of(first, "replicated").RaiseAsync(_ofSiteA));
        await ReadAllAsync(world, after);
        foreach (var site in world.Running) await ExpectAsync(site, "changed", 7, after, _unused++);
        _rounds++;
        await Task.WhenAll(Kinds.Select(kind => RetryAsync(() => Of(first, kind).RaiseAsync(_rounds))));
        if (first == world["a"]) await RetryAsync(() => Of(first, "local").RaiseAsync(_ofSiteA = _rounds));
        await ReadAllAsync(world, $"{after} and a further round");
    }

    /// <summary>Has a site write one round of some kinds, and waits until all running sites have it.</summary>
    public static async Task RaiseAsync(OperatedSites world, string[] kinds, int round)
    {
        await Task.WhenAll(kinds.Select(kind => RetryAsync(() => Of(world["a"], kind).RaiseAsync(round))));
        await ExpectAsync(world, kinds, round, $"round {round}");
    }

    /// <summary>Only site a has the kind <c>local</c>.</summary>
    public static Task ExpectAsync(OperatedSites world, string[] kinds, int rounds, string after) => Task.WhenAll(
        from site in world.Running
        from kind in kinds
        where kind != "local" || site == world["a"]
        select ExpectAsync(site, kind, rounds, after));

    private static IKept Of(TestSite site, string kind, int key = 0) =>
        site.Grains.GetGrain<IKept>(GrainId.Create($"kinds.{kind}", $"{key}"));

    private static Task RetryAsync(Func<Task> write) =>
        Until.HoldsAsync("a write to be acknowledged", async () => (await Record.ExceptionAsync(write))?.Message);

    /// <summary>Only what arrives in the background may be behind for a while.</summary>
    private static async Task ExpectAsync(TestSite site, string kind, long right, string after, int key = 0)
    {
        var (found, what) = (-1L, $"after {after}, site {site.Id} to have {right} in the kind '{kind}'");
        await Until.HoldsAsync(what, async () => (await Record.ExceptionAsync(async () => found = await ReadAsync()))?.Message
            ?? (found < right && kind is "replicated" or "stream" or "outbox" ? $"{found}" : null));
        Assert.True(found == right, $"expected, {what}, and it has {found}");

        async Task<long> ReadAsync() => kind != "view" ? await Of(site, kind, key).ReadAsync()
            : (await site.Services.GetRequiredService<IStateView<ViewedNumber>>()
                .FindAsync<IKept>(number => number.Value == right, new() { MaxStaleness = TimeSpan.Zero })).Grains.Count * right;
    }

    private async Task ReadAllAsync(OperatedSites world, string after)
    {
        await ExpectAsync(world, Kinds, _rounds, after);
        if (world["a"].IsRunning) await ExpectAsync(world["a"], "local", _ofSiteA, after);
        if (world.HasViews) await ExpectAsync(world.Running[0], "view", _rounds, after);
    }
}
