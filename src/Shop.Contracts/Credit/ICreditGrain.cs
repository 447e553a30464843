using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Shop.Contracts;

/// <summary>The store credit of one customer. Consistency: strong.</summary>
[Alias("shop.ICreditGrain")]
public interface ICreditGrain : IGrainWithStringKey
{
    /// <summary>The credit; null when it was never set and never got a transfer.</summary>
    [ReadOnly, Alias("Get")]
    Task<Credit?> Get(CancellationToken cancellationToken = default);

    /// <summary>Sets the credit.</summary>
    /// <param name="cents">0 to <see cref="ShopLimits.CreditCents"/>.</param>
    /// <param name="operation">The same id and amount apply only once, at either site, within 24 h.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="ConflictException">The operation id was used for another change.</exception>
    [Alias("Set")]
    Task<Credit> Set(long cents, OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>
/// Moves credit between customers, one transaction per transfer. Stateless: any key works, and several keys spread the load.
/// </summary>
[Alias("shop.ICreditTransfersGrain")]
public interface ICreditTransfersGrain : IGrainWithIntegerKey
{
    /// <summary>Debits one customer and credits the other, atomically. A retry within 24 h returns the original result.</summary>
    /// <returns>The transfer, and whether this call made it.</returns>
    /// <exception cref="ConflictException">The sender has too little, the receiver would have too much, or the id was used for another
    /// transfer. With a <see cref="CallerContext.Subject"/>, only the same sender's transfers count for that.</exception>
    [Alias("Transfer")]
    Task<(CreditTransfer Transfer, bool IsNew)> Transfer(
        string transferId, string from, string to, long cents, CancellationToken cancellationToken = default);

    /// <summary>A transfer from the last 24 h; null if it has not happened, in which case attempts in flight fail.</summary>
    /// <remarks>A customer's own attempts fail only if <see cref="TransferLookup.Sender"/> names that customer.</remarks>
    [Alias("Settle")]
    Task<CreditTransfer?> Settle(string transferId, CancellationToken cancellationToken = default);

    /// <summary>The same lookup, but attempts in flight continue.</summary>
    [ReadOnly, Alias("Find")]
    Task<CreditTransfer?> Find(string transferId, CancellationToken cancellationToken = default);
}

/// <summary>Whose transfer <see cref="ICreditTransfersGrain"/> looks up: different senders may use the same id.</summary>
/// <remarks>Passed in the request context, not as an argument, so that older silos accept the call during an update.</remarks>
public static class TransferLookup
{
    private const string Key = "shop.transfer-sender";

    /// <summary>Applies to subsequent calls. If it is null, or has no such transfer, the first one with the id is found.</summary>
    public static string? Sender
    {
        get => RequestContext.Get(Key) as string;
        set
        {
            if (value is null) RequestContext.Remove(Key);
            else RequestContext.Set(Key, value);
        }
    }
}

/// <summary>Store credit as callers see it.</summary>
/// <param name="Cents">The balance; never negative.</param>
/// <param name="Version">Grows by one with every change.</param>
[GenerateSerializer, Immutable, Alias("shop.Credit")]
public sealed record Credit([property: Id(0)] long Cents, [property: Id(1)] long Version);

/// <summary>A completed transfer. Persisted: names and types must not change.</summary>
/// <param name="TransferId">Its id, chosen by the caller.</param>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Cents">The amount.</param>
/// <param name="FromCredit">The sender's credit right after it.</param>
/// <param name="ToCredit">The receiver's credit right after it. The gateway shows it only to staff and the receiver.</param>
[GenerateSerializer, Immutable, Alias("shop.CreditTransfer")]
public sealed record CreditTransfer(
    [property: Id(0)] string TransferId,
    [property: Id(1)] string From,
    [property: Id(2)] string To,
    [property: Id(3)] long Cents,
    [property: Id(4)] Credit? FromCredit,
    [property: Id(5)] Credit? ToCredit);
