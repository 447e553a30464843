using ActiveActive;
using Orleans.Concurrency;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Runs each transfer as one transaction, which is named after it.</summary>
/// <remarks>
/// A transfer has two names. Its <em>shared</em> name is the id alone, as staff and earlier releases use it. Its <em>own</em> name includes
/// the sender. A customer's transfer runs under the own name, because a refusal aborts whatever else runs under the same name, and a
/// conflict shows that the name is taken. Once it has committed it also takes the shared name if that is free, for lookups by id.
/// </remarks>
[GrainType("shop.credit-transfers"), StatelessWorker(1), Reentrant]
internal sealed class CreditTransfersGrain(IStrongTransactions transactions) : Grain, ICreditTransfersGrain
{
    private static readonly OperationId Transfers = OperationId.Parse("shop.transfer");
    private static readonly OperationId OwnTransfers = OperationId.Parse("shop.transfer-of");

    public async Task<(CreditTransfer Transfer, bool IsNew)> Transfer(
        string transferId, string from, string to, long cents, CancellationToken cancellationToken)
    {
        KeyText.Check("from", from);
        KeyText.Check("to", to);
        ShopRules.CheckCents(cents, least: 1);
        if (from == to) throw new InvalidRequestException("to", "from and to are the same customer.");
        var wanted = new CreditTransfer(transferId, from, to, cents, null, null);
        var (shared, own) = (SharedName(transferId), OwnName(from, transferId));
        // In an open shop there are no customers to keep apart.
        if (CallerContext.Subject is not { } caller) return await RunAsync(wanted, shared, other: default, cancellationToken);
        if (caller != from && await transactions.FindAsync<CreditTransfer>(shared) is var first && (first.Result?.From ?? from) == from)
            return await RunAsync(wanted, shared, own, cancellationToken);

        var made = await RunAsync(wanted, own, shared, cancellationToken);
        await ShareAsync(made.Transfer, shared);
        return made;
    }

    public Task<CreditTransfer?> Settle(string transferId, CancellationToken cancellationToken) =>
        LookUpAsync(transferId, transactions.SettleAsync<CreditTransfer>);

    public Task<CreditTransfer?> Find(string transferId, CancellationToken cancellationToken) =>
        LookUpAsync(transferId, transactions.FindAsync<CreditTransfer>);

    private static async Task<CreditTransfer?> LookUpAsync(string transferId, Func<OperationId, Task<(bool, CreditTransfer? Result)>> ask)
    {
        var shared = SharedName(transferId);
        return (TransferLookup.Sender is { } sender ? (await ask(OwnName(sender, transferId))).Result : null) ?? (await ask(shared)).Result;
    }

    private static OperationId SharedName(string transferId)
    {
        KeyText.Check("transferId", transferId);
        return Transfers.Step(transferId);
    }

    /// <remarks>With the length, because both may contain slashes.</remarks>
    private static OperationId OwnName(string sender, string transferId) => OwnTransfers.Step($"{sender.Length}/{sender}/{transferId}");

    private static Operation Named(OperationId name, CreditTransfer transfer) =>
        Operation.Of(name, "transfer", transfer.From, transfer.To, transfer.Cents);

    /// <summary>Makes a transfer under one name, unless its sender has made it under the other.</summary>
    private async Task<(CreditTransfer Transfer, bool IsNew)> RunAsync(
        CreditTransfer wanted, OperationId name, OperationId other, CancellationToken cancellationToken)
    {
        CreditTransfer? made = null;
        try
        {
            var transfer = await transactions.RunAsync(
                async () =>
                {
                    made = await MoveAsync(wanted);
                    // Asked while the sender is locked, so an attempt under the other name cannot commit in between.
                    return await TwinAsync() is null
                        ? made : throw new ConflictException($"the id '{wanted.TransferId}' was used for another transfer.");
                },
                Named(name, wanted), cancellationToken);
            return (transfer, ReferenceEquals(transfer, made));
        }
        catch (ConflictException)
        {
            if (await TwinAsync() is { } twin && (twin.To, twin.Cents) == (wanted.To, wanted.Cents)) return (twin, false);
            throw;
        }

        async Task<CreditTransfer?> TwinAsync() =>
            !other.IsNone && (await transactions.FindAsync<CreditTransfer>(other)).Result is { } found && found.From == wanted.From
                ? found : null;
    }

    private async Task<CreditTransfer> MoveAsync(CreditTransfer wanted)
    {
        var (from, to, cents) = (wanted.From, wanted.To, wanted.Cents);
        // A consistent lock order avoids deadlocks, which would cost a wait and an attempt.
        Credit giver, receiver;
        if (string.CompareOrdinal(from, to) < 0) (giver, receiver) = (await Add(from, -cents), await Add(to, cents));
        else (receiver, giver) = (await Add(to, cents), await Add(from, -cents));
        // Checked last, so that a sender who lacks the amount learns nothing of the receiver.
        return receiver.Cents <= ShopLimits.ReceivedCents
            ? wanted with { FromCredit = giver, ToCredit = receiver }
            : throw new ConflictException($"'{to}' cannot receive this transfer.");
    }

    private async Task ShareAsync(CreditTransfer made, OperationId shared)
    {
        try
        {
            await transactions.RunAsync(() => Task.FromResult(made), Named(shared, made));
        }
        catch (ConflictException)
        {
            // Another sender was first.
        }
        catch (ActiveActiveException error)
        {
            throw new OutcomeUnknownException($"transfer '{made.TransferId}' is not complete. Repeat it with the same id.", error);
        }
    }

    private Task<Credit> Add(string customer, long cents) => GrainFactory.GetGrain<ICreditAccount>(customer).Add(cents);
}
