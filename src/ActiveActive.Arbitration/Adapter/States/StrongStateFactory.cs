using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Makes the facets of activations.</summary>
internal sealed class StrongStateFactory : IAttributeToFactoryMapper<StrongStateAttribute>
{
    private static readonly MethodInfo Make = typeof(StrongStateFactory).GetMethod(nameof(Create))!;

    /// <inheritdoc/>
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, StrongStateAttribute metadata)
    {
        var make = Make.MakeGenericMethod(StrongGrainClass.StateOf(parameter))
            .CreateDelegate<Func<IGrainContext, StrongStateAttribute, StrongStateForm, IStrongStateCodec?, object>>();
        var form = StrongGrainClass.FormOf(parameter)!.Value;
        return context => make(context, metadata, form, null);
    }

    /// <summary>Makes a state in one of its forms, with the silo's codec unless another is given.</summary>
    public static object Create<T>(IGrainContext context, StrongStateAttribute metadata, StrongStateForm form, IStrongStateCodec? codec)
        where T : class, new()
    {
        var services = context.ActivationServices;
        var engine = services.GetRequiredService<StrongStateRuntime>().Engine;
        codec ??= services.GetRequiredService<IStrongStateCodec>();
        if (metadata.ImportFrom is { } provider && codec is JsonStrongStateCodec json) codec = json.After(provider);
        var facet = new StrongStateFacet<T>(engine, codec, context, metadata) { Form = form, Kinds = services.GetService<IStateKinds>() };
        object state = form switch
        {
            StrongStateForm.Persistent => new StrongPersistentState<T>(facet, codec, context),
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
