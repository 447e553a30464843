using ActiveActive.Drills.Grains;
using ActiveActive.Silo.Streams;
using Orleans.Concurrency;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Silo.Trials;

/// <inheritdoc cref="IPublisherGrain"/>
[GrainType(TrialTypes.Publisher)]
internal sealed class PublisherGrain(
    [StrongState("numbers")] IStrongState<NumbersState> numbers, IOutbox outbox, IStrongTransactions transactions)
    : Grain, IPublisherGrain, IRemovableState
{
    private static readonly OperationId Names = OperationId.Parse("test.event");

    private string Key => this.GetPrimaryKeyString();

    private string Audience => Key.LastIndexOf('-') is > 0 and var dash ? Key[..dash] : Key;

    private bool HasStream => ForwarderGrain.ProviderIn(ServiceProvider) is not null;

    public Task Publish(long number, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("key", Key);
        if (!outbox.IsAvailable) throw new NotFoundException("there is no outbox until strong state is written in format 2.");
        return number % 3 != 0 ? numbers.ChangeAsync(Add, Operation.Of(operation, "publish", number), cancellationToken)
            : transactions.RunAsync(
                () => numbers.ChangeAsync(state => (Add(state), true), cancellationToken: cancellationToken),
                operation.IsNone ? default : Operation.Of(Names.Step(operation.Value), "publish", Key, number), cancellationToken);

        NumbersState Add(NumbersState state)
        {
            var item = new PublishedNumber(Key, number);
            outbox.Publish(Subscriber("applied"), item);
            if (HasStream) outbox.Publish(GrainFactory.GetGrain<IForwarderGrain>($"streamed/{Audience}"), item);
            return state.Add(item);
        }
    }

    public async Task<PublishedNumbers> Get(CancellationToken cancellationToken)
    {
        // First, so that they have nothing that the state lacks.
        var (applied, streamed) = (await Subscriber("applied").Of(Key), HasStream ? await Subscriber("streamed").Of(Key) : null);
        return new(await numbers.ReadAsync(state => state.Of(Key)), applied, streamed);
    }

    public async Task RemoveState()
    {
        var found = await Get(CancellationToken.None);
        // A late event would write its subscriber's state again.
        if (!found.HaveCaughtUp()) throw new ConflictException($"events of {Key} are still on their way.");
        if (found.Published.Length > 0) await numbers.ClearAsync();
        if (found.Applied.Length > 0) await Subscriber("applied").Forget(Key);
        if (found.Streamed is [_, ..]) await Subscriber("streamed").Forget(Key);
    }

    private ISubscriberGrain Subscriber(string kind) => GrainFactory.GetGrain<ISubscriberGrain>($"{kind}/{Audience}");
}

[GenerateSerializer, Immutable, Alias("test.PublishedNumber")]
internal sealed record PublishedNumber([property: Id(0)] string Publisher, [property: Id(1)] long Number);

/// <summary>Numbers by publisher, as they came: repeated ones too.</summary>
[StateSchema(1)]
internal sealed class NumbersState
{
    public Dictionary<string, long[]> Numbers { get; set; } = [];

    public long[] Of(string publisher) => Numbers.GetValueOrDefault(publisher, []);

    public NumbersState Add(PublishedNumber item)
    {
        Numbers[item.Publisher] = [.. Of(item.Publisher), item.Number];
        return this;
    }
}

[Alias("test.ISubscriberGrain")]
internal interface ISubscriberGrain : IGrainWithStringKey, IOutboxSubscriber<PublishedNumber>
{
    [ReadOnly, Alias("Of")]
    Task<long[]> Of(string publisher);

    /// <summary>Drops a publisher's numbers, and with the last publisher its state.</summary>
    [Alias("Forget")]
    Task Forget(string publisher);
}

/// <summary>Records what the outbox or a stream brings.</summary>
[GrainType("test.subscriber"), ImplicitStreamSubscription(ForwarderGrain.Namespace)]
internal sealed class SubscriberGrain([StrongState("numbers")] IStrongState<NumbersState> numbers)
    : Grain, ISubscriberGrain, IStreamSubscriptionObserver
{
    public Task<long[]> Of(string publisher) => numbers.ReadAsync(state => state.Of(publisher));

    public async Task Forget(string publisher)
    {
        if (await numbers.ChangeAsync(state => (state, state.Numbers.Remove(publisher) && state.Numbers.Count == 0)))
            await numbers.ClearAsync();
    }

    public Task OnEventAsync(PublishedNumber item, OutboxDelivery delivery) => numbers.ChangeAsync(state => state.Add(item));

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<PublishedNumber>().ResumeAsync((item, _) => numbers.ChangeAsync(state => state.Add(item)));
}

[Alias("test.IForwarderGrain")]
internal interface IForwarderGrain : IGrainWithStringKey, IOutboxSubscriber<PublishedNumber>;

/// <summary>Passes the outbox's events on to the stream of its key.</summary>
[GrainType("test.forwarder")]
internal sealed class ForwarderGrain : Grain, IForwarderGrain
{
    public const string Namespace = "aa.test.numbers";

    /// <summary>A shared provider of <c>Streams:Hub</c>, only in a world that is meant for faults: others may read that hub.</summary>
    public static string? ProviderIn(IServiceProvider services) => services.GetService<SiloSettings>() is { Faults.Enabled: true } settings
        ? settings.StreamProviders.Intersect(services.GetRequiredService<SharedStreams>().Names).Min(StringComparer.Ordinal) : null;

    public Task OnEventAsync(PublishedNumber item, OutboxDelivery delivery) => ProviderIn(ServiceProvider) is { } provider
        ? this.GetStreamProvider(provider).GetStream<PublishedNumber>(Namespace, this.GetPrimaryKeyString()).OnNextAsync(item)
        : Task.CompletedTask;
}
