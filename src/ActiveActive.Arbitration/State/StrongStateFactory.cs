using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Makes the facets of activations.</summary>
internal sealed class StrongStateFactory : IAttributeToFactoryMapper<StrongStateAttribute>
{
    private static readonly MethodInfo Make = typeof(StrongStateFactory).GetMethod(
        nameof(Create), BindingFlags.NonPublic | BindingFlags.Static)!;

    /// <inheritdoc/>
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, StrongStateAttribute metadata)
    {
        var make = Make.MakeGenericMethod(StrongGrainClass.StateOf(parameter))
            .CreateDelegate<Func<IGrainContext, StrongStateAttribute, StrongStateForm, object>>();
        var form = StrongGrainClass.FormOf(parameter)!.Value;
        return context => make(context, metadata, form);
    }

    private static object Create<T>(IGrainContext context, StrongStateAttribute metadata, StrongStateForm form) where T : class, new()
    {
        var services = context.ActivationServices;
        var engine = services.GetRequiredService<StrongStateRuntime>().Engine;
        var codec = services.GetRequiredService<IStrongStateCodec>();
        var facet = new StrongStateFacet<T>(engine, codec, context, metadata) { Form = form };
        object state = form switch
        {
            StrongStateForm.Persistent => new StrongPersistentState<T>(facet, codec, () => facet.IsNew, () => context.Deactivate(
                new DeactivationReason(DeactivationReasonCode.ApplicationError, "a write of its state has failed"))),
            StrongStateForm.Transactional => new StrongTransactionalState<T>(facet),
            _ => facet,
        };
        // Set by the activator. A relay's constructor arguments exist for the grain's other states.
        var activation = context.GetComponent<StrongActivation>()!;
        if (activation.IsRelay) return state;
        activation.Add(facet);
        context.ObservableLifecycle.Subscribe($"strong state {metadata.Name}", GrainLifecycleStage.SetupState, facet);
        return state;
    }
}

/// <summary>The strong states of one activation; a component of its context.</summary>
/// <param name="group">The grain's group.</param>
/// <param name="isRelay">Whether there is no grain but a <see cref="StrongRelay"/>.</param>
internal sealed class StrongActivation(GroupId group, bool isRelay)
{
    private readonly List<IStrongFacet> _facets = [];

    public GroupId Group => group;

    public bool IsRelay => isRelay;

    /// <summary>Whether they are ready at this instant.</summary>
    public bool IsReady
    {
        get
        {
            if (isRelay) return false;
            foreach (var facet in _facets)
                if (!facet.IsReady || facet.IsInDoubt) return false;
            return true;
        }
    }

    public void Add(IStrongFacet facet) => _facets.Add(facet);

    public IStrongFacet? Find(string name) => _facets.Find(facet => facet.Name == name);

    /// <summary>Waits until no transaction has any of them prepared; throws, known not applied, when that takes too long.</summary>
    public async ValueTask WhenCertainAsync()
    {
        while (_facets.Find(static facet => facet.IsInDoubt) is { } facet) await facet.Participant.WhenCertainAsync();
    }

    /// <summary>Makes them ready for a call; throws, known not applied, when they are not owned here.</summary>
    public async ValueTask ReadyAsync()
    {
        foreach (var facet in _facets) await facet.ReadyAsync();
    }
}
