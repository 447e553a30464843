using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Benchmarks.Application;

// Ordinary Orleans grains, with nothing of the platform in them. Attributes on the interfaces would slow GetGrain, which flatters us.

public interface IPart : IGrainWithStringKey
{
    /// <summary>Reads or writes this part of a customer, and then calls the next.</summary>
    /// <returns>How often the request went to another silo.</returns>
    Task<int> VisitAsync(string customer, int further, bool writes, string fromSilo);
}

public interface IAlarm : IGrainWithStringKey
{
    Task SetAsync();
}

public interface IListener : IGrainWithStringKey;

[GenerateSerializer, Alias("benchmark.PartState")]
public sealed class PartState
{
    [Id(0)]
    public int Version { get; set; }

    [Id(1)]
    public string Text { get; set; } = "";
}

internal sealed class PartGrain([PersistentState("part")] IPersistentState<PartState> part, ILocalSiloDetails silo) : Grain, IPart
{
    public async Task<int> VisitAsync(string customer, int further, bool writes, string fromSilo)
    {
        if (writes)
        {
            part.State.Text = new((char)('a' + (++part.State.Version % 26)), 200);
            await part.WriteStateAsync();
        }

        return (fromSilo == silo.Name ? 0 : 1) + (further == 0
            ? 0 : await GrainFactory.GetGrain<IPart>($"{customer}/{further}").VisitAsync(customer, further - 1, writes, silo.Name));
    }
}

internal sealed class AlarmGrain : Grain, IAlarm, IRemindable
{
    public Task SetAsync() => this.RegisterOrUpdateReminder("ring", TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}

[ImplicitStreamSubscription(Topic)]
internal sealed class ListenerGrain : Grain, IListener, IStreamSubscriptionObserver
{
    public const string Topic = "benchmark-news";

    private static long _heard;

    /// <summary>By all in this process.</summary>
    public static long Heard => Volatile.Read(ref _heard);

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<string>().ResumeAsync(HearAsync);

    private static Task HearAsync(string text, StreamSequenceToken? token)
    {
        Interlocked.Increment(ref _heard);
        return Task.CompletedTask;
    }
}
