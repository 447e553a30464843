using System.Collections.Concurrent;
using ActiveActive.Replication;
using ActiveActive.Tests.Habits;
using Orleans.BroadcastChannel;
using Orleans.Concurrency;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Tests.Streams;

/// <summary>One test's streams, which all have its key, and what their subscribers have heard in any silo.</summary>
internal sealed class Topic
{
    /// <summary>The namespace with implicit subscribers of every kind.</summary>
    public const string ForAll = "test.for-all";

    public const string Chosen = "test.chosen";

    private static readonly ConcurrentDictionary<string, Topic> All = [];

    private readonly ConcurrentQueue<(string Who, string What, StreamSequenceToken? Token)> _heard = [];

    public Topic(string provider = "news") => (Provider, All[Key]) = (provider, this);

    public static string[] Everybody { get; } = ["one", "merging", "worker", "local a", "local b"];

    public string Key { get; } = ScriptedSites.NewKey();

    public string Provider { get; }

    /// <summary>Runs in a subscriber before it takes an event.</summary>
    public Func<string, string, Task> Before { get; set; } = (_, _) => Task.CompletedTask;

    public static Topic Of(Grain grain) => All[grain.GetPrimaryKeyString()];

    public IAsyncStream<string> In(IServiceProvider place, string space = ForAll) =>
        place.GetRequiredKeyedService<IStreamProvider>(Provider).GetStream<string>(space, Key);

    public async Task HearAsync(string who, string what, StreamSequenceToken? token = null)
    {
        await Before(who, what);
        _heard.Enqueue((who, $"{what.TrimEnd()}{RequestContext.Get("test.from")}", token));
    }

    public string[] HeardBy(string who) => [.. _heard.Where(one => one.Who == who).Select(one => one.What)];

    public StreamSequenceToken TokenOf(string what) => _heard.First(one => one.What == what).Token!;

    /// <summary>What a subscriber has heard, once that ends with an event.</summary>
    public async Task<string[]> UpToAsync(string last, string who)
    {
        await Until.HoldsAsync(
            $"{who} to hear {last}", () => Task.FromResult(HeardBy(who).LastOrDefault() == last ? null : string.Join(' ', HeardBy(who))));
        return HeardBy(who);
    }

    public async Task ExpectAsync(string events, params string[] subscribers)
    {
        foreach (var who in subscribers) Assert.Equal((who, events), (who, string.Join(' ', await UpToAsync(events.Split(' ')[^1], who))));
    }
}

[ImplicitStreamSubscription(Topic.ForAll), ImplicitChannelSubscription(Topic.ForAll)]
public abstract class Hearer(string name) : Scripted, IStreamSubscriptionObserver, IOnBroadcastChannelSubscribed, IAsyncObserver<string>
{
    internal IAsyncStream<string> Chosen => Topic.Of(this).In(Services, Topic.Chosen);

    private string Who => this is LocalHearer ? $"{name} {Services.GetService<ISiteIdentity>()?.Site}" : name;

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<string>().ResumeAsync(this);

    public Task OnSubscribed(IBroadcastChannelSubscription streamSubscription) =>
        streamSubscription.Attach<string>(item => OnNextAsync(item));

    public Task OnNextAsync(string item, StreamSequenceToken? token = null) => Topic.Of(this).HearAsync(Who, item, token);

    public Task OnErrorAsync(Exception ex) => Topic.Of(this).HearAsync(Who, ex.GetType().Name);

    internal Task SubscribeAsync() => Chosen.SubscribeAsync(this);

    internal async Task<int> UnsubscribeAsync()
    {
        var handles = await Chosen.GetAllSubscriptionHandles();
        foreach (var handle in handles) await handle.UnsubscribeAsync();
        return handles.Count;
    }
}

[GrainType($"test.{nameof(OneHearer)}")]
public sealed class OneHearer() : Hearer("one");

[GrainType($"test.{nameof(LocalHearer)}"), SiteLocal]
public sealed class LocalHearer() : Hearer("local");

[GrainType($"test.{nameof(WorkingHearer)}"), StatelessWorker(1)]
public sealed class WorkingHearer() : Hearer("worker");

[GrainType($"test.{nameof(MergingHearer)}")]
public sealed class MergingHearer([ReplicatedState("sheet")] IReplicatedState<SheetOfSets> sheet) : Hearer("merging")
{
    internal IReplicatedState<SheetOfSets> Sheet => sheet;
}
