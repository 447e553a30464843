using System.Text.Json.Serialization;
using ActiveActive.Drills.Grains;
using Orleans.Concurrency;
using Shop.Contracts;

namespace ActiveActive.Silo.Trials;

/// <summary>A register for black-box tests, owned by one site at a time.</summary>
[GrainType(TrialTypes.Register)]
internal sealed class StrongRegisterGrain(
    [StrongState("register")] IStrongState<RegisterState> register, IGrainContext context, ISiteIdentity site)
    : IGrainBase, IStrongRegisterGrain, IClearableRegister, ITransactionalRegister, IRemovableState
{
    /// <summary>Enough that changes are stored as patches, and little enough that the state is often written whole.</summary>
    private static readonly string Ballast = new('.', 4_000);

    public IGrainContext GrainContext => context;

    public Task<StrongRegister> Get(CancellationToken cancellationToken) => Task.FromResult(Shown(register.Value, register.Token.Epoch));

    public Task<StrongRegister> Set(long value, OperationId operation, CancellationToken cancellationToken) =>
        ChangeAsync(state => state.Set(value), Operation.Of(operation, "set", value), cancellationToken);

    public Task<StrongRegister> CompareAndSet(long? from, long to, OperationId operation, CancellationToken cancellationToken) =>
        ChangeAsync(state => state.CompareAndSet(from, to), Operation.Of(operation, "cas", from ?? (object)"none", to), cancellationToken);

    public Task Clear(OperationId operation, CancellationToken cancellationToken) => register.ClearAsync(operation, cancellationToken);

    public async Task RemoveState()
    {
        if (await register.ReadAsync(state => state.Version > 0)) await register.ClearAsync();
    }

    public Task<long?> Take(RegisterStep step) => step switch
    {
        { Write: { } value } => register.ChangeAsync(state => (Sized(state.Set(value)), state.Value)),
        { Add: { } delta } => register.ChangeAsync(state => (Sized(state.Add(delta)), state.Value)),
        _ => register.ReadAsync(state => state.Value),
    };

    private Task<StrongRegister> ChangeAsync(
        Func<RegisterState, RegisterState> change, Operation operation, CancellationToken cancellationToken)
    {
        KeyText.Check("key", this.GetPrimaryKeyString());
        return register.ChangeAsync(
            state =>
            {
                var next = Sized(change(state));
                return (next, Shown(next, register.Token.Epoch)); // ownership may be gone when it is answered
            },
            operation, cancellationToken);
    }

    private RegisterState Sized(RegisterState state) =>
        this.GetPrimaryKeyString().EndsWith("-0", StringComparison.Ordinal) ? state with { Ballast = Ballast } : state;

    private StrongRegister Shown(RegisterState state, long epoch) => new(state.Value, state.Version, epoch, site.Site.Value);
}

/// <summary>A register for tests. Immutable.</summary>
[StateSchema(1)]
internal sealed record RegisterState
{
    /// <summary>Its value; null until it is written.</summary>
    public long? Value { get; init; }

    /// <summary>Number of writes.</summary>
    public long Version { get; init; }

    /// <summary>Makes some registers large; null in the others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ballast { get; init; }

    /// <summary>Writes.</summary>
    public RegisterState Set(long value) => new() { Value = value, Version = Version + 1 };

    /// <summary>Adds.</summary>
    /// <exception cref="ConflictException">The sum overflows 64 bits.</exception>
    public RegisterState Add(long delta) => (Int128)(Value ?? 0) + delta is var sum && sum >= long.MinValue && sum <= long.MaxValue
        ? Set((long)sum) : throw new ConflictException($"the register holds {Value}, and cannot hold {delta} more.");

    /// <summary>Writes if the value is as expected.</summary>
    /// <exception cref="ConflictException">It is not.</exception>
    public RegisterState CompareAndSet(long? from, long to) => Value == from
        ? Set(to)
        : throw new ConflictException(
            $"the register holds {Value?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "nothing"}, not "
            + $"{from?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "nothing"}.");
}

/// <summary>Transactions for black-box tests. Takes its locks in the caller's order, so that tests can make deadlocks.</summary>
[GrainType("test.register-transactions"), StatelessWorker(1), Reentrant]
internal sealed class RegisterTransactionsGrain(IStrongTransactions transactions) : Grain, IRegisterTransactionsGrain
{
    private static readonly OperationId Names = OperationId.Parse("test.transaction");

    public Task<long?[]> Run(RegisterStep[] steps, OperationId operation, CancellationToken cancellationToken)
    {
        foreach (var step in steps) KeyText.Check("key", step.Key);
        object?[] values = [.. steps.SelectMany(step => new object?[] { step.Key, step.Write, step.Add })];
        return transactions.RunAsync(
            async () =>
            {
                var before = new long?[steps.Length];
                foreach (var (i, step) in steps.Index())
                    before[i] = await GrainFactory.GetGrain<ITransactionalRegister>(step.Key).Take(step);
                return before;
            },
            operation.IsNone ? default : Operation.Of(Names.Step(operation.Value), "run", values), cancellationToken);
    }
}

/// <summary>A strong register as transactions use it.</summary>
[Alias("test.ITransactionalRegister")]
internal interface ITransactionalRegister : IGrainWithStringKey
{
    /// <returns>Its previous value.</returns>
    [Transaction(TransactionOption.Join), Alias("Take")]
    Task<long?> Take(RegisterStep step);
}
