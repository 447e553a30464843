using ActiveActive.Arbitration;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo;

/// <summary>Makes the <c>[TransactionalState]</c> of a shared grain strong state, and leaves any other to Orleans.</summary>
internal sealed class SharedTransactionalStates(
    IGrainContextAccessor contexts, SharedGrains grains, Serializer serializer, IServiceProvider services) : ITransactionalStateFactory
{
    private readonly TransactionalStateFactory _orleans = new(contexts);

    /// <summary>Each access gets a copy through the stored form, so that keeps what Orleans' own copy of such a state does.</summary>
    private readonly StorageForms _forms = new(services, new OrleansGrainStorageSerializer(serializer));

    /// <inheritdoc/>
    public ITransactionalState<TState> Create<TState>(TransactionalStateConfiguration config) where TState : class, new()
    {
        var (context, provider) = (contexts.GrainContext, DeclaredState.ProviderOf(config.StorageName));
        if (grains.Of(context.GrainId.Type) is not { Activations: GrainActivations.Single } sharing || !sharing.Shares(config.StateName)
            || grains.Options.KeepProviders.Contains(provider)) return _orleans.Create<TState>(config);
        var imports = services.GetKeyedService<IGrainStorage>(provider) is StandInStorage { Imports: true };
        return (ITransactionalState<TState>)StrongStateFactory.Create<TState>(
            context, new(config.StateName) { ImportFrom = imports ? provider : null }, StrongStateForm.Transactional, _forms);
    }
}
