using System.Collections.Concurrent;
using ActiveActive.Simulation.Judging;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Simulation.Programs;

/// <summary>Subscribes to the stream of one grain of a program, and notes what it hears.</summary>
[GrainType("simulation.listener"), ImplicitStreamSubscription(Streams)]
internal sealed class Listener : Grain, IGrainWithStringKey, IStreamSubscriptionObserver
{
    public const string Streams = "simulation.programs";

    /// <summary>The providers of listeners and diaries, as in any Orleans application.</summary>
    public static ISiloBuilder AddProviders(ISiloBuilder silo) => silo.AddLogStorageBasedLogConsistencyProvider()
        .AddMemoryStreams(Streams, streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly));

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<string>().ResumeAsync((item, _) =>
    {
        var publisher = GrainId.Parse(this.GetPrimaryKeyString());
        if (ServiceProvider.GetRequiredService<Runs>().Find(publisher) is { } run)
            run.Journal.Hearings.OnHeard(Array.IndexOf(run.Grains, publisher), item, Run.Caller);
        return Task.CompletedTask;
    });
}

/// <summary>The events of one run, as its listeners got them. Thread-safe.</summary>
internal sealed class Hearings
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _expected = [];
    private readonly ConcurrentQueue<(int Grain, string Text)> _heard = [];

    private string Text => string.Join(", ", _heard.ToArray().OrderBy(one => one.Grain).Select(one => one.Text));

    /// <returns>The event.</returns>
    public string Expect(string item)
    {
        _expected[item] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return item;
    }

    public void OnHeard(int grain, string item, string caller)
    {
        _heard.Enqueue((grain, $"{item} of {caller}"));
        _expected[item].TrySetResult();
    }

    public Task WhenCompleteAsync() => Task.WhenAll(_expected.Values.Select(one => one.Task));

    public Finding? Compare(Hearings plain) =>
        Text == plain.Text ? null : new("a stream's events differ", $"expected {plain.Text}; got {Text}");
}
