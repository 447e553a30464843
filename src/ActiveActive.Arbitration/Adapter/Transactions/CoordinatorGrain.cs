using System.Globalization;
using ActiveActive.Transactions;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Puts a <see cref="Coordinator"/> where its ledger is owned, in whichever site.</summary>
[GrainType(Coordinators.GrainType)]
internal sealed class CoordinatorGrain([StrongState("ledger")] IStrongState<TransactionLedger> ledger, IStateHost engine)
    : Grain, ICoordinatorGrain, IDisposable
{
    private readonly CancellationTokenSource _ending = new();

    private Coordinator Coordinator => field ??= new(
        int.Parse(this.GetPrimaryKeyString(), CultureInfo.InvariantCulture), ledger,
        ((StrongStateFacet<TransactionLedger>)ledger).RecallAsync<CommitRecord>, engine.Transactions.Coordinators, _ending.Token);

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        Coordinator.Resume();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<TransactionStart> BeginAsync(OperationId id) => Coordinator.BeginAsync(id);

    /// <inheritdoc/>
    public Task<CommitRecord> CommitAsync(CommitRequest request)
    {
        if (request.States is [var first, ..])
            DataLimit.TransactionStates.Report(
                engine.Metrics.Limits, request.States.Length, engine.Options.MaxTransactionStates, first.Address);
        return Coordinator.CommitAsync(request);
    }

    /// <inheritdoc/>
    public Task<CommitRecord?> SettleAsync(OperationId id, Guid? attempt) => Coordinator.SettleAsync(id, attempt);

    /// <inheritdoc/>
    public Task<bool> HasCommittedAsync(Guid attempt) => Coordinator.HasCommittedAsync(attempt);

    /// <inheritdoc/>
    public void Dispose()
    {
        _ending.Cancel();
        _ending.Dispose();
    }
}
