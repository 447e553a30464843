using System.Collections.Concurrent;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Tests.Replicated;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>Merges do not depend on the application's activation code or running calls (G7).</summary>
public sealed class IdleGrainTests
{
    [Fact]
    public async Task Merge_IntoAnIdleGrain_DoesNotActivateIt()
    {
        await using var sites = await ReplicatedSites.StartAsync(silos: 2);
        for (var i = 0; i < 20; i++) await Moody(sites.A, $"idle/{i}").Add("one");

        await sites.UntilIdenticalAsync();

        Assert.Equal(20, (await sites.B.SnapshotAsync()).Count);
        Assert.DoesNotContain(
            MoodyGrain.Activated.Keys, grain => grain.Site == sites.B.Id && grain.Key.StartsWith("idle/", StringComparison.Ordinal));
        Assert.Equal(["one"], await Moody(sites.B, "idle/7").Read());
    }

    [Fact]
    public async Task Merge_IntoManyLargeIdleGrains_KeepsFewOfThemInMemory()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:ComparePeriod"] = "01:00:00" });
        var merger = sites.B.Services.GetRequiredService<GrainMerger>();
        var standIns = sites.B.Services.GetRequiredService<StandIns>();
        EncodedDelta[] large = [new(1, ReplicaBench.Of("a", new string('x', 4_000_000)).Encode())];

        for (var i = 0; i < 10; i++)
            Assert.Equal([MergeAnswer.Applied], await merger.MergeAsync($"test.moody/large/{i}", "words", large));

        Assert.InRange(standIns.Count, 0, 8);
        Assert.Single(await Moody(sites.B, "large/9").Read());
    }

    [Fact]
    public async Task Merge_IntoAGenericGrain_IsStored()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.Grains.GetGrain<IBoxGrain<int>>("box").Put(7);

        await sites.UntilIdenticalAsync();

        Assert.Equal("7", await sites.B.Grains.GetGrain<IBoxGrain<int>>("box").Get());
        Assert.Equal(0, await sites.B.ParkedAsync());
    }

    /// <summary>The grain's code blocks until the test ends; only its own callers wait.</summary>
    [Fact]
    public async Task Merge_IntoAGrainWhoseCodeBlocks_IsStoredWithoutIt_AndHoldsUpNoOther()
    {
        await using var sites = await ReplicatedSites.StartAsync(hubPartitions: 1);
        using var blocked = new SemaphoreSlim(0);
        MoodyGrain.Blocks["blocks"] = blocked;
        var call = Moody(sites.B, "blocks").Block();
        await ReplicatedSites.UntilAsync("the grain blocks", () => Task.FromResult(MoodyGrain.Blocking.ContainsKey("blocks")));

        await Moody(sites.A, "blocks").Add("one");
        await Moody(sites.A, "beside").Add("two");

        await sites.UntilStoresAreIdenticalAsync();
        Assert.Equal(["two"], await Moody(sites.B, "beside").Read());
        blocked.Release();
        await call;
        await ReplicatedSites.UntilAsync("it shows what came meanwhile", async () => (await Moody(sites.B, "blocks").Read()) is ["one"]);
        Assert.Equal(1, await Moody(sites.B, "blocks").Merges());
    }

    /// <summary>A grain that is being activated reads what a stand-in has begun to write.</summary>
    [Fact]
    public async Task Activation_WhileOthersMerge_ShowsEverythingThatWasConfirmed()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        for (var i = 0; i < 30; i++)
        {
            var (here, there) = (Moody(sites.A, $"race/{i}"), Moody(sites.B, $"race/{i}"));
            var reading = Task.Run(there.Read);
            await here.AddEverywhere("one");
            Assert.Equal(["one"], await there.Read());
            await reading;
        }
    }

    private static IMoodyGrain Moody(ReplicatedSites.Site site, string key) => site.Grains.GetGrain<IMoodyGrain>(key);
}

[Alias("test.IMoody")]
public interface IMoodyGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add(string word);

    [Alias("AddEverywhere")]
    Task AddEverywhere(string word);

    [Alias("Read")]
    Task<string[]> Read();

    [Alias("Merges")]
    Task<int> Merges();

    [Alias("Block")]
    Task Block();
}

/// <summary>Notes its activations, and blocks its thread when it is told to.</summary>
[GrainType("test.moody")]
internal sealed class MoodyGrain(
    [ReplicatedState("words")] IReplicatedState<AddWinsSet<string, TextCodec>> words, ISiteIdentity site) : Grain, IMoodyGrain
{
    private int _merges;

    public static ConcurrentDictionary<(SiteId Site, string Key), bool> Activated { get; } = new();

    public static ConcurrentDictionary<string, SemaphoreSlim> Blocks { get; } = new();

    public static ConcurrentDictionary<string, bool> Blocking { get; } = new();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        Activated[(site.Site, this.GetPrimaryKeyString())] = true;
        words.Merged += _ => _merges++;
        return Task.CompletedTask;
    }

    public Task Add(string word) => words.ChangeAsync((set, m) => set.Add(m, word));

    public Task AddEverywhere(string word) => words.ChangeAsync((set, m) => set.Add(m, word), default, Ack.Remote);

    public Task<string[]> Read() => Task.FromResult(words.Value.Items.ToArray());

    public Task<int> Merges() => Task.FromResult(_merges);

    public Task Block()
    {
        Blocking[this.GetPrimaryKeyString()] = true;
        Blocks[this.GetPrimaryKeyString()].Wait();
        return Task.CompletedTask;
    }
}

[Alias("test.IBox`1")]
public interface IBoxGrain<T> : IGrainWithStringKey
{
    [Alias("Put")]
    Task Put(T value);

    [Alias("Get")]
    Task<string?> Get();
}

internal sealed class BoxGrain<T>(
    [ReplicatedState("box")] IReplicatedState<LastWriterWinsRegister<string, TextCodec>> box) : Grain, IBoxGrain<T>
{
    public Task Put(T value) => box.ChangeAsync((held, m) => held.Assign(m, m.Stamp, $"{value}"));

    public Task<string?> Get() => Task.FromResult(box.Value.TryGet(out var held) ? held.Value : null);
}
