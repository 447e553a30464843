using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo;

/// <summary>Makes the <c>[TransactionalState]</c> of a shared grain strong state, and leaves any other to Orleans.</summary>
internal sealed class SharedTransactionalStates(
    IGrainContextAccessor contexts, SharedGrains grains, SiteProviders providers) : ITransactionalStateFactory
{
    private readonly TransactionalStateFactory _orleans = new(contexts);

    /// <inheritdoc/>
    public ITransactionalState<TState> Create<TState>(TransactionalStateConfiguration config) where TState : class, new()
    {
        var (context, provider) = (contexts.GrainContext, DeclaredState.ProviderOf(config.StorageName));
        if (grains.Of(context.GrainId.Type) is not { Activations: GrainActivations.Single } sharing || !sharing.Shares(config.StateName)
            || grains.Options.KeepProviders.Contains(provider)) return _orleans.Create<TState>(config);
        context.ActivationServices.GetRequiredService<ProviderClaims>().Claim(context.GrainId, config.StateName, provider);
        return (ITransactionalState<TState>)StrongStateFactory.Create<TState>(
            context, new(config.StateName) { ImportFrom = provider, IsStandIn = true }, StrongStateForm.Transactional,
            providers.FormsOf(provider, isTransactional: true));
    }
}
