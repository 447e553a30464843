using System.Collections.Immutable;
using ActiveActive.Arbitration;
using ActiveActive.Transactions;
using Ledgers = ActiveActive.Simulation.Transactions.SimulatedGroup<
    ActiveActive.Simulation.Transactions.StoredLedger, ActiveActive.Arbitration.Coordinator>;

namespace ActiveActive.Simulation.Transactions;

/// <summary>A ledger with the results that it remembers.</summary>
internal sealed record StoredLedger(TransactionLedger Value, ImmutableDictionary<OperationId, CommitRecord> Results);

/// <summary>The product's <see cref="Coordinator"/> behind the simulated network.</summary>
internal sealed class SimulatedCoordinator(TransactionSimulation run, int number) : ITransactionCoordinator
{
    public Ledgers Group { get; } = new(run, $"coordinator {number}", new(new(), []), hold =>
    {
        var ledger = new Ledger(hold, run.Mutant, run.World);
        var coordinator = new Coordinator(number, ledger, id => new(ledger.Recall(id)), run.CoordinatorContext, hold.Lost);
        coordinator.Resume();
        return coordinator;
    });

    public Task<TransactionStart> BeginAsync(OperationId id) => Group.CallAsync(owner => owner.BeginAsync(id));

    public Task<CommitRecord> CommitAsync(CommitRequest request) => Group.CallAsync(async owner =>
    {
        if (run.Mutant != TransactionMutant.ReadsReleasedEarly) return await owner.CommitAsync(request);
        if (await run.Ending.ReleaseAsync(request.Record.Attempt, request.States.Where(state => !state.Writes)) is not null)
            return await owner.CommitAsync(request); // which finds the locks gone
        return await owner.CommitAsync(request with { States = [.. request.States.Where(state => state.Writes)] });
    });

    public Task<CommitRecord?> SettleAsync(OperationId id, Guid? attempt) => Group.CallAsync(owner => owner.SettleAsync(id, attempt));

    public Task<bool> HasCommittedAsync(Guid attempt) => Group.CallAsync(owner => owner.HasCommittedAsync(attempt));

    /// <summary>Strong state: one operation after the other, each on what is committed.</summary>
    private sealed class Ledger(Ledgers.Hold hold, TransactionMutant mutant, World world) : IStrongState<TransactionLedger>
    {
        private StoredLedger _committed = hold.Found;
        private Task _last = Task.CompletedTask;

        public TransactionLedger Value => Served.Value;

        public FencingToken Token => throw new NotSupportedException();

        public CancellationToken OwnershipLost => hold.Lost;

        private StoredLedger Served => hold.HasLease ? _committed : throw new OwnerUnreachableException("the ledger is not served here.");

        public CommitRecord? Recall(OperationId id) => Served.Results.GetValueOrDefault(id);

        public Task<TResult> UpdateAsync<TResult>(
            Func<TransactionLedger, TResult> operation, OperationId id, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<TResult> ReplaceAsync<TResult>(
            Func<TransactionLedger, (TransactionLedger State, TResult Result)> operation, OperationId id,
            CancellationToken cancellationToken)
        {
            var running = RunAsync(_last, operation, mutant == TransactionMutant.NoDeduplication ? default : id);
            _last = running;
            return running;
        }

        private async Task<TResult> RunAsync<TResult>(
            Task before, Func<TransactionLedger, (TransactionLedger, TResult)> operation, OperationId id)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (Recall(id) is TResult known) return known;
            var (value, result) = operation(Value);
            var isFence = value.Round != Value.Round && !world.IsCalm; // at rest a fence is what tidies the ledger up
            if (isFence && mutant == TransactionMutant.NoFence) return result;
            var next = new StoredLedger(value, id.IsNone ? _committed.Results : _committed.Results.Add(id, (CommitRecord)(object)result!));
            if (!isFence || mutant != TransactionMutant.FenceNotStored) await hold.WriteAsync(next);
            _committed = next;
            return result;
        }
    }
}
