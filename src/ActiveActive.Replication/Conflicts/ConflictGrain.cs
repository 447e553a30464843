using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IConflictGrain"/>
[StatelessWorker(1), GrainType("aa.conflicts")]
internal sealed class ConflictGrain(IServiceProvider services) : Grain, IConflictGrain, IIncomingGrainCallFilter
{
    /// <summary>Not a parameter: this class is known to every silo that has the library, also to one that does not use it.</summary>
    private readonly ReplicationRuntime? _runtime = services.GetService<ReplicationRuntime>();

    private ConflictLedger Ledger =>
        _runtime is { } runtime
        ? new ConflictLedger(runtime) : throw new SiteUnavailableException("this site runs without replicated state.");

    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context) => ToldFailures.TellOperatorAsync(context.Invoke());

    public Task<ConflictPage> ListAsync(ConflictQuery query) => Ledger.ListAsync(query);

    public Task<ConflictReplayFate> ReplayAsync(string grain, string state, string id) => Ledger.ReplayAsync(grain, state, id);
}
