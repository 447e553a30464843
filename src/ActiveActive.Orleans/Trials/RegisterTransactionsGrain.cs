using ActiveActive.Drills.Grains;
using Orleans.Concurrency;

namespace ActiveActive.Silo.Trials;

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
    /// <returns>What it held before.</returns>
    [Transaction(TransactionOption.Join), Alias("Take")]
    Task<long?> Take(RegisterStep step);
}
