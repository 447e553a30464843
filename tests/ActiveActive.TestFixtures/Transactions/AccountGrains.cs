using ActiveActive.Replication;
using Orleans.Concurrency;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Transactions;

[GenerateSerializer, Alias("test.Balance")]
public sealed class Balance
{
    [Id(0), LatestWins]
    public long Value { get; set; }

    [Id(1)]
    public string Note { get; set; } = "";
}

/// <summary>An account as the documentation of Orleans' transactions has one.</summary>
[Alias("test.IAccount")]
public interface IAccount : IGrainWithStringKey
{
    [Transaction(TransactionOption.CreateOrJoin), Alias("Add")]
    Task Add(long amount);

    [Transaction(TransactionOption.CreateOrJoin), Alias("Get")]
    Task<long> Get();

    [Transaction(TransactionOption.CreateOrJoin), Alias("Note")]
    Task Note(int length);

    [Transaction(TransactionOption.CreateOrJoin), ReadOnly, Alias("Cheat")]
    Task Cheat();

    /// <returns>The transaction's id.</returns>
    [Transaction(TransactionOption.Create), Alias("Pay")]
    Task<string> Pay(IAccount receiver, long amount);
}

public abstract class Account(ITransactionalState<Balance> balance) : Grain, IAccount
{
    public Task Add(long amount) => balance.PerformUpdate(state =>
    {
        state.Value += amount; // before it is checked: what is thrown has to undo it
        if (state.Value < 0) throw new ConflictException("not enough.");
    });

    public Task<long> Get() => balance.PerformRead(state => state.Value);

    public Task Note(int length) => balance.PerformUpdate(state => state.Note = new string('x', length));

    public Task Cheat() => Add(1);

    public async Task<string> Pay(IAccount receiver, long amount)
    {
        await receiver.Add(amount);
        await Add(-amount);
        return TransactionContext.CurrentTransactionId;
    }
}

[Alias("test.IStrongAccount")]
public interface IStrongAccount : IAccount;

[GrainType("test.strong-account")]
public sealed class StrongAccount([StrongState("balance")] ITransactionalState<Balance> balance) : Account(balance), IStrongAccount;

/// <summary>The same grain before its migration.</summary>
[Alias("test.ILocalAccount")]
public interface ILocalAccount : IAccount;

[GrainType("test.local-account"), Reentrant, SiteLocal]
public sealed class LocalAccount([TransactionalState("balance", "accounts")] ITransactionalState<Balance> balance)
    : Account(balance), ILocalAccount;

[Alias("test.ICommitting")]
public interface ICommitting : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join), Alias("Ring")]
    Task Ring();
}

[GrainType("test.committing"), Reentrant, SiteLocal]
public sealed class CommittingGrain([TransactionCommitter(nameof(Till), "accounts")] ITransactionCommitter<Till> till) : Grain, ICommitting
{
    public Task Ring() => till.OnCommit(new Till());
}

/// <summary>A service outside Orleans, and what a transaction does with it.</summary>
[GenerateSerializer, Alias("test.Till")]
public sealed class Till : ITransactionCommitOperation<Till>
{
    [Id(0)]
    public bool HasRung { get; private set; }

    public Task<bool> Commit(Guid transactionId, Till service) => Task.FromResult(service.HasRung = true);
}

/// <summary>A grain with states of every other kind.</summary>
[Alias("test.IMixed")]
public interface IMixed : IGrainWithStringKey
{
    [Transaction(TransactionOption.Supported), Alias("Use")]
    Task<long> Use(string how);

    [Alias("Peek")]
    Task<long> Peek();

    /// <summary>Outside a transaction: writes, calls the other, and looks.</summary>
    [Alias("AddAndPeek")]
    Task<long> AddAndPeek(IMixed other);

    /// <summary>Outside a transaction: runs one that is refused.</summary>
    [Alias("RunRefused")]
    Task RunRefused(IMixed other);

    /// <summary>Leaves a change behind that is made when the test says so.</summary>
    [Transaction(TransactionOption.Create), Alias("AddLater")]
    Task AddLater();

    [Alias("Later")]
    Task Later();
}

[GrainType("test.mixed"), Reentrant]
public sealed class Mixed(
    [StrongState("strong")] IStrongState<Balance> strong, [StrongState("persistent")] IPersistentState<Balance> persistent,
    [ReplicatedState("replicated")] IPersistentState<Balance> replicated) : Grain, IMixed
{
    private readonly TaskCompletionSource _later = new();
    private Task? _late;

    public Task<long> Peek() => Task.FromResult(strong.Value.Value);

    public async Task<long> AddAndPeek(IMixed other)
    {
        await Use("add");
        await other.Peek();
        return await Peek();
    }

    public Task RunRefused(IMixed other) => ServiceProvider.GetRequiredService<IStrongTransactions>().RunAsync<long>(async () =>
    {
        await other.Use("add");
        throw new TransactionRefusedException(TransactionRefusal.Interrupted, "by the test.");
    });

    public async Task AddLater()
    {
        await Use("add");
        _late = AddAsync();

        async Task AddAsync()
        {
            await _later.Task;
            await Use("add");
        }
    }

    public Task Later()
    {
        _later.SetResult();
        return _late!;
    }

    public async Task<long> Use(string how)
    {
        if (how == "replicated write") await replicated.ClearStateAsync();
        if (how == "persistent write") await persistent.ClearStateAsync();
        return how switch
        {
            "add" => await strong.UpdateAsync(state => ++state.Value),
            "add once" => await strong.UpdateAsync(state => ++state.Value, OperationId.Parse("once")),
            "read" => await strong.ReadAsync(state => state.Value),
            "value" => strong.Value.Value,
            "persistent" => persistent.State.Value,
            "replicated" => replicated.State.Value,
            _ => 0,
        };
    }
}
