using System.Runtime.ExceptionServices;
using ActiveActive.Transactions;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="IStrongTransactions"/>
internal sealed class StrongTransactions(
    StrongTransactionAgent agent, IStrongStateCodec codec, Serializer<OrleansTransactionAbortedException> aborts,
    IOptions<StrongStateOptions> options, TimeProvider time, IServiceProvider services) : IStrongTransactions
{
    /// <summary>Each retry keeps the first attempt's age, so it beats later transactions.</summary>
    private const int MostAttempts = 20;

    /// <inheritdoc/>
    public async Task<TResult> RunAsync<TResult>(Func<Task<TResult>> work, Operation operation, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        // To the grain call that runs it, a transaction is one write. Calls that its work makes outside it are steps of their own.
        var step = CallEffects.Current?.BeginStep();
        try
        {
            return await RunAttemptsAsync(work, operation, cancellationToken);
        }
        catch (ActiveActiveException error)
        {
            step?.OnFailed(error);
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<bool> SettleAsync(OperationId id) => await FenceAsync(id) is not null;

    /// <inheritdoc/>
    public async Task<(bool IsCommitted, TResult? Result)> SettleAsync<TResult>(OperationId id) => Told<TResult>(await FenceAsync(id), id);

    /// <inheritdoc/>
    public async Task<(bool IsCommitted, TResult? Result)> FindAsync<TResult>(OperationId id) =>
        Told<TResult>((await BeginAsync(id)).Committed, id);

    private async Task<TResult> RunAttemptsAsync<TResult>(
        Func<Task<TResult>> work, Operation operation, CancellationToken cancellationToken)
    {
        var (began, priority) = (time.GetTimestamp(), time.GetUtcNow().UtcDateTime);
        var start = operation.Id.IsNone ? new(0, null) : await BeginAsync(operation.Id);
        if (start.Committed is { } repeated) return Repeat<TResult>(repeated, operation);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await AttemptAsync(agent.Begin(priority), work, operation, start.Round, cancellationToken);
            }
            catch (TransactionRefusedException refusal) when (refusal.Reason == TransactionRefusal.Contention && attempt < MostAttempts
                && time.GetElapsedTime(began) < options.Value.TransactionTimeout)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task<TResult> AttemptAsync<TResult>(
        TransactionInfo attempt, Func<Task<TResult>> work, Operation operation, long round, CancellationToken cancellationToken)
    {
        var (result, encoded, failure) = (default(TResult)!, Array.Empty<byte>(), default(Exception));
        await TransactionScope.RunAsync(services, attempt, async () =>
        {
            try
            {
                result = await work();
                if (!operation.Id.IsNone) encoded = codec.Encode(result);
                cancellationToken.ThrowIfCancellationRequested();
            }
            catch (Exception error)
            {
                // Not left to Orleans, which would need a codec for it.
                failure = error;
            }

            return null;
        });
        if ((failure ?? attempt.MustAbort(aborts)) is { } cause) return await AbortAsync<TResult>(attempt, cause, operation);

        var record = new CommitRecord(attempt.TransactionId, operation.Digest, encoded);
        try
        {
            var committed = await agent.CommitAsync(attempt, operation.Id.IsNone ? null : (operation.Id, round, record));
            return committed is null || committed.Attempt == record.Attempt ? result : Repeat<TResult>(committed, operation);
        }
        catch (NotOwnerException redirect)
        {
            throw TransactionFailures.OfAborted(redirect);
        }
    }

    private async Task<TResult> AbortAsync<TResult>(TransactionInfo attempt, Exception cause, Operation operation)
    {
        var (failure, doubt) = (TransactionFailures.OfAborted(cause), await agent.AbortAsync(attempt));
        var isAnswer = failure is not (TransactionRefusedException or OperationCanceledException) && !StrongRefusals.IsTemporary(failure);
        // An answer like "not enough" must have been true: it may rest on reads between which a lock was lost, or on a committed duplicate.
        if (isAnswer && doubt is not null) throw doubt;
        if (isAnswer && !operation.Id.IsNone && await FenceAsync(operation.Id) is { } twin) return Repeat<TResult>(twin, operation);
        ExceptionDispatchInfo.Throw(failure);
        return default;
    }

    private Task<TransactionStart> BeginAsync(OperationId id) => AskAsync(id, coordinator => coordinator.BeginAsync(id));

    private Task<CommitRecord?> FenceAsync(OperationId id) => AskAsync(id, coordinator => coordinator.SettleAsync(id, attempt: null));

    private async Task<TAnswer> AskAsync<TAnswer>(OperationId id, Func<ITransactionCoordinator, Task<TAnswer>> question)
    {
        if (id.IsNone) throw new ArgumentException("looking up a transaction requires its id.", nameof(id));
        try
        {
            return await question(agent.Ending.CoordinatorOf(id));
        }
        catch (Exception error) when (error is not (OwnerUnreachableException or ArbiterUnreachableException))
        {
            throw new OwnerUnreachableException($"the coordinator of transaction '{id}' did not answer. Try again.", error);
        }
    }

    private (bool, TResult?) Told<TResult>(CommitRecord? committed, OperationId id) =>
        committed is null ? (false, default) : (true, ResultOf<TResult>(committed, id));

    private TResult Repeat<TResult>(CommitRecord committed, Operation operation) => operation.Matches(committed.Digest)
        ? ResultOf<TResult>(committed, operation.Id)
        : throw new ConflictException($"operation '{operation.Id}' was used for another transaction.");

    private TResult ResultOf<TResult>(CommitRecord committed, OperationId id)
    {
        try
        {
            return committed.Result.Length > 0 ? codec.DecodeResult<TResult>(committed.Result) : throw new FormatException();
        }
        catch (FormatException)
        {
            throw new ConflictException($"transaction '{id}' committed with a different result type, or with no result.");
        }
    }
}
