using System.Collections.Concurrent;
using ActiveActive.Tests.Habits;
using Orleans.Concurrency;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Outbox;

/// <summary>A list of lines in one form of strong state, which both publishes and subscribes.</summary>
[Alias("test.outbox.ILedger")]
public interface ILedger : IGrainWithStringKey, IOutboxSubscriber<object>
{
    /// <summary>Publishes a line, adds it, and commits both. A line with the word <c>refused</c> throws before the commit.</summary>
    [Alias("Add")]
    Task AddAsync(string line, params ILedger[] subscribers);

    [Alias("Read")]
    Task<string> ReadAsync();
}

[GenerateSerializer, Alias("test.outbox.Lines")]
public sealed class Lines
{
    [Id(0)]
    public List<string> All { get; set; } = [];

    public void Apply(string line) => All.Add(line);

    public override string ToString() => string.Join(' ', All.Select(line => line.TrimEnd('.')));
}

/// <summary>What the ledgers of all forms do, and how a test interferes.</summary>
internal static class Ledgers
{
    /// <summary>Replaces a subscriber's handler, which it gets with the line.</summary>
    public static ConcurrentDictionary<GrainId, Func<string, OutboxDelivery, Func<string, Task>, Task>> Handlers { get; } = [];

    public static TheoryData<string> Forms => ["changed", "moved", "shared", "transactional", "logged", "folded"];

    public static ILedger Ledger(this IGrainFactory grains, string form, string? key = null) =>
        grains.GetGrain<ILedger>(GrainId.Create($"test.outbox.{form}", key ?? ScriptedSites.NewKey()));

    /// <summary>Its lines, once it has a certain one.</summary>
    public static Task<string> UpToAsync(this ILedger ledger, string line) =>
        Until.AnswerAsync($"the line '{line}'", ledger.ReadAsync, lines => lines.Split(' ').Contains(line));

    public static void Break(this ILedger ledger) => Handlers[ledger.GetGrainId()] = (_, _, _) => throw new FormatException("broken");

    public static void Mend(this ILedger ledger) => Handlers.TryRemove(ledger.GetGrainId(), out _);

    public static Task HandleAsync(ILedger self, object item, OutboxDelivery delivery) =>
        Handlers.TryGetValue(self.GetGrainId(), out var handler)
            ? handler($"{item}", delivery, line => self.AddAsync(line)) : self.AddAsync($"{item}");

    public static bool Add(this IOutbox outbox, Lines? lines, string line, ILedger[] subscribers)
    {
        foreach (var subscriber in subscribers) outbox.Publish(subscriber, line);
        lines?.Apply(line);
        return line.Contains("refused", StringComparison.Ordinal) ? throw new ConflictException(line) : true;
    }

    public static ISiloBuilder AddLedgers(this ISiloBuilder silo) =>
        silo.AddLogStorageBasedLogConsistencyProvider().AddStateStorageBasedLogConsistencyProvider();

    public static Task<ScriptedSites> StartAsync(params (string Key, string Value)[] settings) =>
        ScriptedSites.StartSharedAsync(silo => silo.AddLedgers(), settings);
}

[GrainType("test.outbox.changed")]
public sealed class ChangedLedger([StrongState("lines")] IStrongState<Lines> lines, IOutbox outbox) : Grain, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) => lines.UpdateAsync(now => outbox.Add(now, line, subscribers));

    public Task<string> ReadAsync() => lines.ReadAsync(now => $"{now}");

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);
}

public abstract class WrittenLedger(IPersistentState<Lines> lines, IOutbox outbox) : Grain, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) => outbox.CommitAsync(() =>
    {
        outbox.Add(lines.State, line, subscribers);
        return lines.WriteStateAsync();
    });

    public Task<string> ReadAsync() => Task.FromResult($"{lines.State}");

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);

    /// <summary>A common habit, which would store the half of a failed change.</summary>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        lines.WriteStateAsync(cancellationToken);
}

[GrainType("test.outbox.moved")]
public sealed class MovedLedger([StrongState("lines")] IPersistentState<Lines> lines, IOutbox outbox) : WrittenLedger(lines, outbox);

[GrainType("test.outbox.shared")]
public sealed class SharedLedger([PersistentState("lines")] IPersistentState<Lines> lines, IOutbox outbox) : WrittenLedger(lines, outbox);

[GrainType("test.outbox.transactional"), Reentrant]
public sealed class TransactionalLedger(
    [StrongState("lines")] ITransactionalState<Lines> lines, IStrongTransactions transactions, IOutbox outbox) : Grain, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) =>
        transactions.RunAsync(() => lines.PerformUpdate(now => outbox.Add(now, line, subscribers)));

    public Task<string> ReadAsync() => transactions.RunAsync(() => lines.PerformRead(now => $"{now}"));

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);
}

public abstract class JournaledLedger(IOutbox outbox) : JournaledGrain<Lines, string>, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) => outbox.CommitAsync(() =>
    {
        outbox.Add(lines: null, line, subscribers);
        RaiseEvent(line);
        return Task.CompletedTask;
    });

    public Task<string> ReadAsync() => Task.FromResult($"{State}");

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);
}

[GrainType("test.outbox.logged"), LogConsistencyProvider(ProviderName = "LogStorage")]
public sealed class LoggedLedger(IOutbox outbox) : JournaledLedger(outbox);

[GrainType("test.outbox.folded"), LogConsistencyProvider(ProviderName = "StateStorage")]
public sealed class FoldedLedger(IOutbox outbox) : JournaledLedger(outbox);

/// <summary>A subscriber without state, which is given a handler.</summary>
[GrainType("test.outbox.worker"), StatelessWorker(1)]
public sealed class WorkingLedger : Grain, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) => throw new NotSupportedException();

    public Task<string> ReadAsync() => throw new NotSupportedException();

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);
}

/// <summary>Two shared sites with the providers of journals, in which a subscriber is parked after its fifth failure.</summary>
public sealed class LedgerSites : IAsyncLifetime
{
    internal static readonly (string, string) Impatient = ("Strong:ParkEventsAfter", "00:00:00");

    internal ScriptedSites Sites { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Sites = await Ledgers.StartAsync(Impatient, ("Strong:Groups", "4"));

    public ValueTask DisposeAsync() => Sites.DisposeAsync();
}
