using ActiveActive;
using Orleans.Concurrency;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Runs each transfer as one transaction, which is named after it.</summary>
[GrainType("shop.credit-transfers"), StatelessWorker(1), Reentrant]
internal sealed class CreditTransfersGrain(IStrongTransactions transactions) : Grain, ICreditTransfersGrain
{
    private static readonly OperationId Transfers = OperationId.Parse("shop.transfer");

    public async Task<(CreditTransfer Transfer, bool IsNew)> Transfer(
        string transferId, string from, string to, long cents, CancellationToken cancellationToken)
    {
        KeyText.Check("from", from);
        KeyText.Check("to", to);
        ShopRules.CheckCents(cents, least: 1);
        if (from == to) throw new InvalidRequestException("to", "from and to are the same customer.");
        CreditTransfer? made = null;
        var transfer = await transactions.RunAsync(
            async () =>
            {
                // A consistent lock order avoids deadlocks, which would cost a wait and an attempt.
                Credit giver, receiver;
                if (string.CompareOrdinal(from, to) < 0) (giver, receiver) = (await Add(from, -cents), await Add(to, cents));
                else (receiver, giver) = (await Add(to, cents), await Add(from, -cents));
                return made = new CreditTransfer(transferId, from, to, cents, giver, receiver);
            },
            Operation.Of(IdOf(transferId), "transfer", from, to, cents), cancellationToken);
        return (transfer, ReferenceEquals(transfer, made));
    }

    public async Task<CreditTransfer?> Settle(string transferId, CancellationToken cancellationToken) =>
        (await transactions.SettleAsync<CreditTransfer>(IdOf(transferId))).Result;

    public async Task<CreditTransfer?> Find(string transferId, CancellationToken cancellationToken) =>
        (await transactions.FindAsync<CreditTransfer>(IdOf(transferId))).Result;

    private static OperationId IdOf(string transferId)
    {
        KeyText.Check("transferId", transferId);
        return Transfers.Step(transferId);
    }

    private Task<Credit> Add(string customer, long cents) => GrainFactory.GetGrain<ICreditAccount>(customer).Add(cents);
}
