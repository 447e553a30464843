using ActiveActive;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>A customer's credit as transfers use it. It can be called within a transaction only.</summary>
[Alias("shop.ICreditAccount")]
internal interface ICreditAccount : IGrainWithStringKey
{
    /// <summary>Adds to the credit; a negative amount subtracts.</summary>
    [Transaction(TransactionOption.Join), Alias("Add")]
    Task<Credit> Add(long cents);
}

/// <summary>Store credit of one customer. Ordinary calls and transactions use the same state through the same API.</summary>
[GrainType("shop.credit"), FarReads]
internal sealed class CreditGrain([StrongState("credit")] IStrongState<CreditState> credit) : Grain, ICreditGrain, ICreditAccount
{
    public Task<Credit?> Get(CancellationToken cancellationToken) => credit.ReadAsync(state => state.Version == 0 ? null : state.Shown());

    public Task<Credit> Set(long cents, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("customer", this.GetPrimaryKeyString());
        ShopRules.CheckCents(cents, least: 0);
        return credit.ChangeAsync(state => state.Become(cents), Operation.Of(operation, "set", cents), cancellationToken);
    }

    public Task<Credit> Add(long cents) => credit.ChangeAsync(state => (state.Cents + cents) switch
    {
        < 0 => throw new ConflictException($"'{this.GetPrimaryKeyString()}' has {state.Cents} cents, which is less than {-cents}."),
        var sum => state.Become(sum),
    });
}

/// <summary>Store credit. Immutable.</summary>
[StateSchema(1)]
internal sealed record CreditState
{
    public long Cents { get; init; }

    /// <summary>Number of changes.</summary>
    public long Version { get; init; }

    public Credit Shown() => new(Cents, Version);

    public (CreditState, Credit) Become(long cents)
    {
        var next = new CreditState { Cents = cents, Version = Version + 1 };
        return (next, next.Shown());
    }
}
