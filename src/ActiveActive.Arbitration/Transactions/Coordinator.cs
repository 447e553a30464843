using System.Globalization;
using ActiveActive.Transactions;
using Orleans;

namespace ActiveActive.Arbitration;

/// <summary>Two-phase commit with presumed abort, whose decision is one write of strong state. Used from one activation's turns.</summary>
/// <remarks>Safety rests on the ledger alone. The in-memory state only keeps a status query from aborting a healthy attempt.</remarks>
/// <param name="number">Which coordinator this is.</param>
/// <param name="ledger">Its decisions. A commit is an operation under the transaction's id, so it happens once (S5).</param>
/// <param name="recall">What the ledger remembers under an id.</param>
/// <param name="context">The silo.</param>
/// <param name="ending">Cancelled when the activation ends.</param>
internal sealed class Coordinator(
    int number, IStrongState<TransactionLedger> ledger, Func<OperationId, ValueTask<CommitRecord?>> recall, CoordinatorContext context,
    CancellationToken ending) : ITransactionCoordinator
{
    private static readonly Backoff FinishBackoff = Backoff.FromMilliseconds(500, 30_000);

    private readonly Dictionary<Guid, Task<CommitRecord>> _deciding = [];

    /// <summary>Commits that all their states have stored. They leave the ledger with its next write.</summary>
    private readonly HashSet<Guid> _finished = [];

    /// <summary>Finishes what an earlier owner, or activation, has decided.</summary>
    public void Resume()
    {
        foreach (var commit in ledger.Value.Unfinished) _ = FinishAsync(commit.Attempt, commit.States);
    }

    /// <inheritdoc/>
    public async Task<TransactionStart> BeginAsync(OperationId id) => new(ledger.Value.Round, await recall(id));

    /// <inheritdoc/>
    public async Task<CommitRecord> CommitAsync(CommitRequest request)
    {
        var attempt = request.Record.Attempt;
        if (_deciding.TryGetValue(attempt, out var deciding)) return await deciding; // the request has arrived twice
        try
        {
            return await (_deciding[attempt] = DecideAsync(request));
        }
        finally
        {
            _deciding.Remove(attempt);
        }
    }

    /// <inheritdoc/>
    public async Task<CommitRecord?> SettleAsync(OperationId id, Guid? attempt)
    {
        if (await recall(id) is { } committed) return committed;
        await FenceAsync(attempt?.ToString() ?? id.Value);
        return await recall(id);
    }

    /// <inheritdoc/>
    public async Task<bool> HasCommittedAsync(Guid attempt)
    {
        if (_deciding.TryGetValue(attempt, out var deciding))
            await ((Task)deciding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return ledger.Value.HasCommitted(attempt) || (await FenceAsync(attempt.ToString())).HasCommitted(attempt);
    }

    private async Task<CommitRecord> DecideAsync(CommitRequest request)
    {
        var attempt = request.Record.Attempt;
        var committed = await recall(request.Id);
        var refusal = committed is null ? Exceeded(request) ?? await PrepareAsync(request) : null;
        try
        {
            if (committed is null && refusal is null) (committed, refusal) = await TryCommitAsync(request);
            committed ??= await SettleAsync(request.Id, attempt);
        }
        catch (ActiveActiveException error)
        {
            // The states ask the next owner.
            throw new OutcomeUnknownException($"the decision about transaction '{request.Id}' could not be stored: {error.Message}", error);
        }

        var written = request.States.Where(state => state.Writes).Select(state => state.Address).ToArray();
        if (committed?.Attempt != attempt)
            foreach (var state in request.States) _ = TryFinishAsync(attempt, state.Address, isCommitted: false);
        else if (written.Length > 0) _ = FinishAsync(attempt, written);
        return committed ?? throw refusal!;
    }

    private TransactionRefusedException? Exceeded(CommitRequest request) =>
        request.States.Length > context.MostStates
            ? new(TransactionRefusal.TooLarge,
                $"the transaction uses {request.States.Length} states, and {context.MostStates} are allowed (Strong:MaxTransactionStates).")
        : request.Age > context.Limits.Longest
            ? new(TransactionRefusal.TooLong,
                $"the transaction took {request.Age.TotalSeconds:0.0} s, and {context.Limits.Longest.TotalSeconds:0.#} s are allowed "
                + "(Strong:TransactionTimeout).")
        : null;

    /// <returns>Why a state has not voted yes; null when all have.</returns>
    /// <remarks>Read-only states vote last, which unlocks them. Ordinary reads wait for prepared states, not for locks, so the transaction
    /// takes effect only once all its writes are prepared, and its reads must stay valid until then.</remarks>
    private async Task<TransactionRefusedException?> PrepareAsync(CommitRequest request) =>
        await VoteAsync(request, writes: true) ?? await VoteAsync(request, writes: false);

    private async Task<TransactionRefusedException?> VoteAsync(CommitRequest request, bool writes) => Array.Find(
        await Task.WhenAll(request.States.Where(state => state.Writes == writes).Select(state => VoteAsync(request.Record.Attempt, state))),
        no => no is not null);

    private Task<TransactionRefusedException?> VoteAsync(Guid attempt, Enlistment state) => state.AskOwnerAsync(
        context.Participants, owner => state.Writes ? owner.PrepareAsync(attempt, state, number) : owner.ReleaseAsync(attempt, state),
        context.Limits.Abandoned, context.Time, keepsRefusals: true);

    private async Task<(CommitRecord?, TransactionRefusedException?)> TryCommitAsync(CommitRequest request)
    {
        try
        {
            return (await ChangeAsync(now => (now.Commit(request, context.MostLedgerBytes()), request.Record), request.Id), null);
        }
        catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
        {
            return (null, error as TransactionRefusedException ?? new(
                error is StrongStateTooLargeException ? TransactionRefusal.TooLarge : TransactionRefusal.Interrupted,
                $"the transaction could not be recorded: {error.Message}"));
        }
    }

    /// <summary>
    /// Writes even if nothing is being decided here: an earlier owner's decision may sit uncommitted in one store and reappear at the next
    /// takeover. Any entry of this hold rules that out.
    /// </summary>
    private Task<TransactionLedger> FenceAsync(string name) => ChangeAsync(now => (now.Fence(name), now), default);

    private async Task<TResult> ChangeAsync<TResult>(Func<TransactionLedger, (TransactionLedger, TResult)> change, OperationId id)
    {
        Guid[] dropped = [];
        var result = await ledger.ReplaceAsync(
            now =>
            {
                dropped = [.. _finished];
                return change(now.Without(_finished));
            },
            id);
        _finished.ExceptWith(dropped);
        return result;
    }

    private async Task FinishAsync(Guid attempt, IEnumerable<StateAddress> states)
    {
        var areDone = await Task.WhenAll(states.Select(state => FinishAsync(attempt, state)));
        if (!areDone.Contains(false)) _finished.Add(attempt);
    }

    private async Task<bool> FinishAsync(Guid attempt, StateAddress state)
    {
        if (await TryFinishAsync(attempt, state, isCommitted: true)) return true;
        context.Unfinished(1);
        try
        {
            for (var failures = 1; !ending.IsCancellationRequested; failures++)
            {
                await Task.Delay(FinishBackoff.After(failures), context.Time, ending)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (!ending.IsCancellationRequested && await TryFinishAsync(attempt, state, isCommitted: true)) return true;
            }

            return false;
        }
        finally
        {
            context.Unfinished(-1);
        }
    }

    /// <remarks>A state that misses this asks when it is next used.</remarks>
    private async Task<bool> TryFinishAsync(Guid attempt, StateAddress state, bool isCommitted)
    {
        try
        {
            await context.Participants(state).FinishAsync(attempt, state.State, isCommitted);
            return true;
        }
        catch (Exception error)
        {
            if (isCommitted && !ending.IsCancellationRequested) context.NotFinished(attempt, state, error);
            return false;
        }
    }
}

/// <summary>What the coordinators of a silo share.</summary>
/// <param name="Limits">How long a transaction may take, and its states to vote.</param>
/// <param name="MostStates">How many states it may use.</param>
/// <param name="MostLedgerBytes">How large a ledger may be.</param>
/// <param name="Time">The clock.</param>
/// <param name="Participants">Finds the owner of a state.</param>
/// <param name="Unfinished">Receives changes in the number of states that could not be notified of a commit.</param>
/// <param name="NotFinished">Called on each failed notification.</param>
internal sealed record CoordinatorContext(
    LockLimits Limits, int MostStates, Func<int> MostLedgerBytes, TimeProvider Time,
    Func<StateAddress, ITransactionParticipant> Participants, Action<int> Unfinished, Action<Guid, StateAddress, Exception> NotFinished);
