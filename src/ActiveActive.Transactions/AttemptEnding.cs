namespace ActiveActive.Transactions;

/// <summary>Ends an attempt on behalf of its initiator. Stateless: the caller may die at any point, and others finish.</summary>
/// <param name="coordinators">Finds a coordinator by its number.</param>
/// <param name="participants">Finds the owner of a state.</param>
/// <param name="time">The clock.</param>
internal sealed class AttemptEnding(
    Func<int, ITransactionCoordinator> coordinators, Func<StateAddress, ITransactionParticipant> participants, TimeProvider time)
{
    /// <summary>How long to wait for an owner when releasing locks; they expire on their own anyway.</summary>
    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(5);

    public ITransactionCoordinator CoordinatorOf(OperationId id) => coordinators(Coordinators.NumberOf(id));

    /// <summary>Commits.</summary>
    /// <returns>The commit of this attempt, or that of another one under the same id.</returns>
    /// <exception cref="ActiveActiveException">Its outcome is that of the attempt.</exception>
    public async Task<CommitRecord> CommitAsync(CommitRequest request)
    {
        var (coordinator, attempt) = (CoordinatorOf(request.Id), request.Record.Attempt);
        try
        {
            return await coordinator.CommitAsync(request);
        }
        catch (Exception error) when (error is not TransactionRefusedException)
        {
            // The coordinator may never have heard of these locks.
            _ = ReleaseAsync(attempt, request.States);
            if (error is ActiveActiveException { Outcome: CallOutcome.NotApplied }) throw;
        }

        CommitRecord? settled;
        try
        {
            settled = await coordinator.SettleAsync(request.Id, attempt);
        }
        catch (Exception error)
        {
            throw new OutcomeUnknownException(
                $"the coordinator of transaction '{request.Id}' was lost before it answered. Look the transaction up by this id, or retry "
                + "it with the same operation id.", error);
        }

        return settled ?? throw new TransactionRefusedException(
            TransactionRefusal.Contention, "the transaction's coordinator was lost before it had decided. Retry the transaction.");
    }

    /// <summary>Drops the locks of an attempt, which aborts one that wrote and commits one that only read.</summary>
    /// <returns>Why its reads may be stale; null if they are still valid.</returns>
    public async Task<TransactionRefusedException?> ReleaseAsync(Guid attempt, IEnumerable<Enlistment> states) =>
        Array.Find(await Task.WhenAll(states.Select(state => ReleaseAsync(attempt, state))), refusal => refusal is not null);

    private Task<TransactionRefusedException?> ReleaseAsync(Guid attempt, Enlistment state) =>
        state.AskOwnerAsync(participants, owner => owner.ReleaseAsync(attempt, state), ReleasePatience, time, keepsRefusals: false);
}
