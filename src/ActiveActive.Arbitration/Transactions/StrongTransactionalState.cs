using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>Strong state in the words of Orleans' transactions, so that a grain that was written for them moves in as it is.</summary>
internal sealed class StrongTransactionalState<T>(IStrongState<T> state) : ITransactionalState<T> where T : class, new()
{
    /// <inheritdoc/>
    public Task<TResult> PerformRead<TResult>(Func<T, TResult> readFunction)
    {
        TransactionContext.GetRequiredTransactionInfo();
        return state.ReadAsync(readFunction);
    }

    /// <inheritdoc/>
    public Task<TResult> PerformUpdate<TResult>(Func<T, TResult> updateFunction)
    {
        TransactionContext.GetRequiredTransactionInfo();
        return state.UpdateAsync(updateFunction);
    }
}
