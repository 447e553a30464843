using ActiveActive.Replication;
using ActiveActive.Silo.Views;
using ActiveActive.WorldTests.Versions;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Streams;

namespace ActiveActive.WorldTests.Operators;

/// <summary>A number that one kind of data keeps.</summary>
[Alias("kinds.IKept")]
public interface IKept : IGrainWithStringKey
{
    /// <summary>Makes it one more, once for each round.</summary>
    [Alias("Raise")]
    Task RaiseAsync(int round);

    [Alias("Read")]
    Task<long> ReadAsync();
}

[Alias("kinds.IPayer")]
public interface IPayer : IKept
{
    [Transaction(TransactionOption.CreateOrJoin), Alias("Pay")]
    Task PayAsync(int round, bool passesOn);
}

[GenerateSerializer, Alias("kinds.Number")]
public sealed class KeptNumber
{
    [Id(0), AddsUp]
    public long Value { get; set; }

    public void Apply(KeptNumber added) => Value += added.Value;
}

[StateView("kept")]
public sealed class ViewedNumber
{
    public long Value { get; set; }
}

/// <summary>Only its operation id keeps it from counting a round twice.</summary>
[GrainType("kinds.strong")]
internal sealed class KeptStrongly([StrongState("n")] IStrongState<ViewedNumber> number) : Grain, IKept
{
    public Task RaiseAsync(int round) => number.UpdateAsync(now => ++now.Value, OperationId.Parse($"{round}"));

    public Task<long> ReadAsync() => Task.FromResult(number.Value.Value);
}

[GrainType("kinds.replicated")]
internal sealed class KeptReplicated([ReplicatedState("n")] IReplicatedState<KeptNumber> number) : Grain, IKept
{
    public Task RaiseAsync(int round) => number.ChangeAsync(now => now.Value++, OperationId.Parse($"{round}"));

    public Task<long> ReadAsync() => Task.FromResult(number.Value.Value);
}

internal abstract class KeptPersistently(IPersistentState<KeptNumber> number) : Grain, IKept
{
    public virtual Task RaiseAsync(int round)
    {
        number.State.Value = Math.Max(number.State.Value, round);
        return number.WriteStateAsync();
    }

    public Task<long> ReadAsync() => Task.FromResult(number.State.Value);
}

[GrainType("kinds.shared")]
internal sealed class KeptShared([PersistentState("n")] IPersistentState<KeptNumber> number) : KeptPersistently(number);

[GrainType("kinds.local"), SiteLocal]
internal sealed class KeptInItsSite([PersistentState("n")] IPersistentState<KeptNumber> number) : KeptPersistently(number);

/// <summary>One grain type in the application's first release.</summary>
internal sealed class KeptBeforeTheChange([PersistentState("n", "old")] IPersistentState<KeptNumber> number) : KeptPersistently(number);

/// <summary>The same type in its second.</summary>
internal sealed class KeptAfterTheChange([ReplicatedState("n", ImportFrom = "old")] IPersistentState<KeptNumber> number)
    : KeptPersistently(number);

[GrainType("kinds.transaction")]
internal sealed class KeptInTransactions([StrongState("n")] IStrongState<KeptNumber> number) : Grain, IPayer
{
    private IPayer Other => GrainFactory.GetGrain<IPayer>($"payee of {this.GetPrimaryKeyString()}");

    public Task RaiseAsync(int round) => Other.PayAsync(round, passesOn: true);

    public async Task PayAsync(int round, bool passesOn)
    {
        await number.UpdateAsync(now => now.Value = Math.Max(now.Value, round));
        if (passesOn) await Other.PayAsync(round, passesOn: false);
    }

    public async Task<long> ReadAsync() => this.GetPrimaryKeyString().Split("payee").Length switch
    {
        1 => await Other.ReadAsync(),
        2 => Math.Min(number.Value.Value, await Other.ReadAsync()),
        _ => number.Value.Value,
    };
}

[GrainType("kinds.journal"), LogConsistencyProvider(ProviderName = "log")]
internal sealed class KeptInAJournal : JournaledGrain<KeptNumber, KeptNumber>, IKept
{
    public async Task RaiseAsync(int round)
    {
        await ConfirmEvents();
        if (Version < round) await RaiseConditionalEvent(new KeptNumber { Value = 1 });
    }

    public async Task<long> ReadAsync() => (await RetrieveConfirmedEvents(0, Version)).Sum(added => added.Value);
}

[GrainType("kinds.reminders")]
internal sealed class KeptAsReminders : Grain, IKept, IRemindable
{
    public Task RaiseAsync(int round) => this.RegisterOrUpdateReminder($"{round}", TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public async Task<long> ReadAsync() => (await this.GetReminders()).Count;

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}

/// <summary>Subscribes only in the first round, and keeps what it hears.</summary>
[GrainType("kinds.stream")]
internal sealed class KeptThroughAStream([PersistentState("n")] IPersistentState<KeptNumber> number) : KeptPersistently(number)
{
    private IAsyncStream<int> Stream => this.GetStreamProvider("news").GetStream<int>("rounds", this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var handle in await Stream.GetAllSubscriptionHandles()) await handle.ResumeAsync(HearAsync);
    }

    public override async Task RaiseAsync(int round)
    {
        if (await ReadAsync() == 0) await Stream.SubscribeAsync(HearAsync);
        await Stream.OnNextAsync(round);
    }

    private Task HearAsync(int round, StreamSequenceToken? token) => base.RaiseAsync(round);
}

/// <summary>Sends itself events that it fails on.</summary>
[GrainType("kinds.outbox")]
internal sealed class KeptInAParkedOutbox([StrongState("n")] IStrongState<KeptNumber> number, IOutbox outbox)
    : Grain, IKept, IOutboxSubscriber<int>
{
    public Task RaiseAsync(int round) => number.UpdateAsync(
        now =>
        {
            outbox.Publish(this.AsReference<IOutboxSubscriber<int>>(), round);
            return ++now.Value;
        },
        OperationId.Parse($"{round}"));

    public async Task<long> ReadAsync() =>
        (await GrainFactory.GetGrain<IOutboxGrain>(0).ListAsync()).Backlogs
            .Where(one => one.IsParked && one.Subscriber == $"{this.GetGrainId()}").Sum(one => one.Events);

    public Task OnEventAsync(int item, OutboxDelivery delivery) => throw new InvalidOperationException("it takes no event");
}
