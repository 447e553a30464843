using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>Finds the <see cref="Participant"/> that a call is meant for among the states of an activation.</summary>
internal sealed class ParticipantExtension(IGrainContextAccessor accessor) : ITransactionParticipant
{
    private readonly IGrainContext _context = accessor.GrainContext;

    /// <inheritdoc/>
    public Task<bool> ReleaseAsync(Guid attempt, Enlistment enlistment) =>
        Task.FromResult(Find(enlistment.Address.State).Release(attempt, enlistment));

    /// <inheritdoc/>
    public Task<bool> PrepareAsync(Guid attempt, Enlistment enlistment, int coordinator) =>
        Find(enlistment.Address.State).PrepareAsync(attempt, enlistment, coordinator);

    /// <inheritdoc/>
    public Task FinishAsync(Guid attempt, string state, bool isCommitted) => Find(state).FinishAsync(attempt, isCommitted);

    private Participant Find(string state) => _context.GetComponent<StrongActivation>()?.Find(state)?.Participant
        ?? throw new NotFoundException($"{_context.GrainId} has no strong state '{state}' in the version that this silo runs.");
}
