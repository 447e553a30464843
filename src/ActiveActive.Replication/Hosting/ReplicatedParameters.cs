using System.Reflection;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Runtime;

namespace ActiveActive.Replication;

/// <summary>Finds the constructor parameters that ask for replicated state, and what is wrong with them.</summary>
internal static class ReplicatedParameters
{
    /// <summary>Only inspects state classes; creates no instances, and so no grain references.</summary>
    private static readonly MergedClass Classes = new(
        new StateCodec(() => throw new InvalidOperationException("classes are looked at without a silo.")));

    public static IEnumerable<(ParameterInfo Parameter, ReplicatedStateAttribute Attribute)> Of(Type grainClass) =>
        from constructor in grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
        from parameter in constructor.GetParameters()
        let attribute = parameter.GetCustomAttribute<ReplicatedStateAttribute>()
        where attribute is not null
        select (parameter, attribute);

    /// <summary>What is wrong with a grain class; each with its remedy.</summary>
    public static IEnumerable<string> Problems(Type grainClass)
    {
        if (grainClass.IsDefined(typeof(StatelessWorkerAttribute), inherit: true) && Of(grainClass).Any())
            yield return $"{grainClass}: [StatelessWorker] makes many activations of one grain, and a replicated state has one in each "
                + $"site: remove one of the two.";
        foreach (var constructor in grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance))
        {
            var names = new HashSet<string>(StringComparer.Ordinal);
            foreach (var parameter in constructor.GetParameters())
            {
                var attribute = parameter.GetCustomAttribute<ReplicatedStateAttribute>();
                var isState = IsState(parameter.ParameterType);
                if (attribute is null)
                {
                    if (isState && !IsPersistent(parameter))
                        yield return $"{grainClass}: parameter '{parameter.Name}' is an IReplicatedState without "
                            + $"[ReplicatedState(\"name\")]: add the attribute.";
                    continue;
                }

                if (!isState)
                {
                    yield return $"{grainClass}: parameter '{parameter.Name}' has [ReplicatedState] and is a "
                        + $"{parameter.ParameterType.Name}: make it an IReplicatedState<{parameter.ParameterType.Name}>.";
                }
                else if (StateOf(parameter) is var type && MergedClass.MergesItself(type))
                {
                    if (IsPersistent(parameter))
                        yield return $"{grainClass}: '{attribute.Name}' is a {type.Name}, which merges by itself: "
                            + $"make it an IReplicatedState<{type.Name}>.";
                    if (AddsUp(parameter))
                        yield return $"{grainClass}: '{attribute.Name}' is a {type.Name}, which merges by itself: remove [AddsUp].";
                    if (attribute.ImportFrom is not null)
                        yield return $"{grainClass}: '{attribute.Name}' cannot be imported from '{attribute.ImportFrom}' as a "
                            + $"{type.Name}, which no Orleans storage holds. Use the class it was stored as.";
                }
                else
                {
                    var problems = Classes.Problems(Example(type, typeof(long)), AddsUp(parameter));
                    foreach (var problem in problems.Concat(NumberProblems(parameter)))
                        yield return $"{grainClass}, [ReplicatedState(\"{attribute.Name}\")]: {problem}";
                }

                if (!IsLegalName(attribute.Name))
                {
                    yield return $"{grainClass}: '{attribute.Name}' is not a valid name of a replicated state: use 1 to "
                        + $"{ReplicatedStateAttribute.MaxNameLength} characters: letters a to z, digits, '-' and '_'.";
                }
                else if (!names.Add(attribute.Name))
                {
                    yield return $"{grainClass}: two replicated states are named '{attribute.Name}': give each its own name.";
                }

                if (attribute.Schema < 1) yield return $"{grainClass}: schema {attribute.Schema} of '{attribute.Name}' is below 1.";
            }
        }
    }

    /// <summary>Makes the state for a parameter.</summary>
    /// <exception cref="InvalidOperationException">The parameter is of the wrong type.</exception>
    public static Type StateOf(ParameterInfo parameter) =>
        IsState(parameter.ParameterType)
            ? parameter.ParameterType.GetGenericArguments()[0]
            : throw new InvalidOperationException(
                $"{parameter.Member.DeclaringType}: parameter '{parameter.Name}' has [ReplicatedState] and must be an "
                + $"IReplicatedState<T>.");

    /// <summary>Whether a parameter uses Orleans' own state interface.</summary>
    public static bool IsPersistent(ParameterInfo parameter) =>
        parameter.ParameterType.IsGenericType && parameter.ParameterType.GetGenericTypeDefinition() == typeof(IPersistentState<>);

    public static bool AddsUp(ParameterInfo parameter) => parameter.IsDefined(typeof(AddsUpAttribute));

    /// <summary>Each number in a parameter's state class that has no merge rule, with the remedy.</summary>
    public static IReadOnlyList<string> NumberProblems(ParameterInfo parameter) => parameter.IsDefined(typeof(LatestWinsAttribute))
        ? [] : Classes.NumberProblems(Example(StateOf(parameter), typeof(Guid)), AddsUp(parameter));

    /// <summary>
    /// The state of a generic grain with a given struct or a text for each type argument, which are no problem themselves. The state as it
    /// is if its constraints allow neither: it is then checked when it is first used.
    /// </summary>
    private static Type Example(Type state, Type argument)
    {
        return !state.ContainsGenericParameters || state.IsGenericParameter ? state : Close(state) ?? state;

        Type? Close(Type type)
        {
            if (type.IsGenericParameter)
                return type.GenericParameterAttributes.HasFlag(GenericParameterAttributes.ReferenceTypeConstraint)
                    ? typeof(string) : argument;
            if (!type.ContainsGenericParameters) return type;
            if (type.IsArray) return Close(type.GetElementType()!)?.MakeArrayType();
            try
            {
                return type.GetGenericTypeDefinition().MakeGenericType([.. type.GetGenericArguments().Select(Close)!]);
            }
            catch (ArgumentException)
            {
                return null;
            }
        }
    }

    private static bool IsState(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() is var definition
        && (definition == typeof(IReplicatedState<>) || definition == typeof(IPersistentState<>));

    private static bool IsLegalName(string name) =>
        name.Length is > 0 and <= ReplicatedStateAttribute.MaxNameLength
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}

/// <summary>Fails silo startup if a grain class asks for replicated state in a way that cannot work.</summary>
internal sealed class ReplicatedGrainsCheck(
    IOptions<GrainTypeOptions> grains, IOptions<ReplicationOptions> options) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        var problems = grains.Value.Classes.SelectMany(ReplicatedParameters.Problems).ToArray();
        if (problems.Length > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
        try
        {
            _ = options.Value;
        }
        catch (OptionsValidationException error)
        {
            throw new OrleansConfigurationException(string.Join(Environment.NewLine, error.Failures), error);
        }
    }
}

/// <summary>Makes what a constructor parameter asks for, per activation.</summary>
internal sealed class ReplicatedStateMapper(IOptions<ReplicationOptions> options, BothSitesWarnings warnings)
    : IAttributeToFactoryMapper<ReplicatedStateAttribute>
{
    private static readonly MethodInfo ShowAs =
        typeof(ReplicatedStateMapper).GetMethod(nameof(Show), BindingFlags.Static | BindingFlags.NonPublic)!;

    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, ReplicatedStateAttribute metadata)
    {
        var (make, schema) = (FactoryOf(parameter), SchemaOf(parameter, metadata));
        var type = ReplicatedParameters.StateOf(parameter);
        // Only a generic grain gets this far with one.
        if (type.IsValueType)
            throw new StateNotKeptException(
                $"{type.Name} is a single value: make it a member of a class, and use that class as the state.");
        if (parameter.Member.DeclaringType!.IsGenericType && !MergedClass.MergesItself(type)
            && ReplicatedParameters.NumberProblems(parameter) is [_, ..] problems)
            throw new StateNotKeptException(string.Join(' ', problems));
        var show = MergedClass.MergesItself(type) ? null : ShowAs.MakeGenericMethod(type)
            .CreateDelegate<Func<IGrainContext, IReplica, ClassParameter, object>>();
        var asked = new ClassParameter(metadata, ReplicatedParameters.IsPersistent(parameter), ReplicatedParameters.AddsUp(parameter));
        var hasTurns = asked.IsPersistent || typeof(IMergeAware).IsAssignableFrom(parameter.Member.DeclaringType);
        warnings.OnActivating(parameter.Member.DeclaringType!);
        return context =>
        {
            var state = Make(make, context.ActivationServices, context, metadata, schema);
            state.Participate(context.ObservableLifecycle);
            if (hasTurns) state.Memory.Turns = MergeTurns.Of(context);
            return show is null ? state : show(context, state, asked);
        };
    }

    /// <summary>Shows a stored state as an ordinary class.</summary>
    private static object Show<T>(IGrainContext context, IReplica stored, ClassParameter asked) where T : class
    {
        var facet = (ReplicatedStateFacet<MergedValue>)stored;
        var (formats, of) = (facet.Shared.Formats, context.ActivationServices.GetRequiredService<MergedClass>().Of<T>(asked.AddsUp));
        var state = new ReplicatedClassState<T>(context, facet, of, formats);
        if (!formats.HasAsked)
            context.ObservableLifecycle.Subscribe(nameof(ClassFormats), GrainLifecycleStage.SetupState, formats.WhenAskedAsync);
        if (asked.State.ImportFrom is not null) Import(state, context, asked.State);
        return asked.IsPersistent ? new ReplicatedPersistentState<T>(state, facet.Memory.Turns!) : state;
    }

    private static void Import<T>(ReplicatedClassState<T> state, IGrainContext context, IImportedState from) where T : class
    {
        var services = context.ActivationServices;
        ImportedStates.Note(context, () => state.PutOff is { } reason ? throw reason : state.IsThere);
        // After the state is read, and before the grain's activation callback.
        context.ObservableLifecycle.Subscribe(
            nameof(ReplicatedClassState<>), GrainLifecycleStage.SetupState + 1,
            _ => state.ImportAsync(services.GetRequiredService<IFormerStates>(), from));
    }

    /// <summary>Makes the state for contexts that no grain is activated in.</summary>
    public Func<IGrainContext, IReplica> Make(ParameterInfo parameter, ReplicatedStateAttribute metadata, IServiceProvider services)
    {
        var (make, schema) = (FactoryOf(parameter), SchemaOf(parameter, metadata));
        return context => Make(make, services, context, metadata, schema);
    }

    /// <summary>A class declares its own version, as with strong state.</summary>
    public static int SchemaOf(ParameterInfo parameter, ReplicatedStateAttribute metadata) =>
        Math.Max(metadata.Schema, ReplicatedParameters.StateOf(parameter).GetCustomAttribute<StateSchemaAttribute>()?.Version ?? 1);

    private static ObjectFactory FactoryOf(ParameterInfo parameter) => ActivatorUtilities.CreateFactory(
        typeof(ReplicatedStateFacet<>).MakeGenericType(
            ReplicatedParameters.StateOf(parameter) is var type && MergedClass.MergesItself(type) ? type : typeof(MergedValue)),
        [typeof(IGrainContext), typeof(string), typeof(int), typeof(ConflictRules)]);

    private IActivatedReplica Make(
        ObjectFactory make, IServiceProvider services, IGrainContext context, ReplicatedStateAttribute metadata, int schema) =>
        (IActivatedReplica)make(
            services, [context, metadata.Name, schema, options.Value.Conflicts with { FieldNames = metadata.FieldNames }]);

    /// <summary>What a parameter for an ordinary class asks for.</summary>
    private sealed record ClassParameter(ReplicatedStateAttribute State, bool IsPersistent, bool AddsUp);
}
