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
        var engine = services.GetRequiredService<IStateHost>();
        codec ??= services.GetRequiredService<IStrongStateCodec>();
        if (metadata.ImportFrom is { } provider && codec is JsonStrongStateCodec json) codec = json.After(provider);
        var declared = new DeclaredStrongState<T>(context, metadata, codec) { Kinds = services.GetService<IStateKinds>() };
        var activation = context.GetComponent<StrongActivation>()!;
        if (form == StrongStateForm.Strong)
            return Attach(new StrongStateFacet<T>(engine, context, declared) { Residents = activation.Group }, activation, metadata);
        var leased =
            new LeasedState<T>(activation, declared, engine.Cells, engine.Transactions.Participants, engine.Options) { Form = form };
        Attach(leased, activation, metadata);
        if (form == StrongStateForm.Transactional)
            return new StrongTransactionalState<T>(TransactionalAccess<T>.Open(context, leased, codec, engine.Format));

        var persistent = new StrongPersistentState<T>(leased, codec, context);
        if (activation.Lease is { IsResident: false }) context.ObservableLifecycle.AddMigrationParticipant(persistent);
        return persistent;
    }

    private static IStrongFacet Attach(IStrongFacet facet, StrongActivation activation, StrongStateAttribute metadata)
    {
        if (metadata.ImportFrom is not null) ImportedStates.Note(activation.Context, () => !facet.IsNew);

        // A relay's constructor arguments exist for the grain's other states.
        if (activation.IsRelay) return facet;
        activation.Add(facet);
        activation.Context.ObservableLifecycle.Subscribe($"strong state {metadata.Name}", GrainLifecycleStage.SetupState, facet);
        return facet;
    }
}
