using System.Reflection;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>Reads and validates a grain class's strong states.</summary>
internal static class StrongGrainClass
{
    private const int MaxNameLength = 64;

    /// <summary>The class's parameters with strong state; empty for an ordinary grain class.</summary>
    /// <exception cref="StrongStateSetupException">They cannot work; the message says why and what to do.</exception>
    public static IReadOnlyList<(ParameterInfo Parameter, string Name)> Read(Type grainClass)
    {
        (ParameterInfo Parameter, string Name)[] states =
        [
            .. grainClass.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .SelectMany(c => c.GetParameters()).Select(p => (p, p.GetCustomAttribute<StrongStateAttribute>()?.Name))
                .Where(p => p.Name is not null).Select(p => (p.p, p.Name!)),
        ];
        foreach (var (parameter, name) in states)
        {
            Require(IsLegal(name), grainClass,
                $"[StrongState(\"{name}\")]: the name must be 1 to {MaxNameLength} characters: letters a to z, digits, '-', '_' and '.'.");
            _ = StateOf(parameter);
        }

        foreach (var twice in states.GroupBy(s => (s.Parameter.Member, s.Name)).Where(g => g.Count() > 1))
            throw Problem(grainClass,
                $"[StrongState(\"{twice.Key.Name}\")] is there {twice.Count()} times: two states of one name would overwrite each "
                + $"other. Give each its own.");
        if (states.Length > 0)
            Require(grainClass.GetCustomAttribute<StatelessWorkerAttribute>() is null, grainClass,
                "[StatelessWorker] makes many activations of one grain, and strong state has one owner: remove one of the two.");
        return states;
    }

    /// <summary>
    /// Whether its calls interleave only as its own attributes say. All calls share the one object of an <see cref="IPersistentState{T}"/>,
    /// so any other call would see what is not committed yet.
    /// </summary>
    public static bool KeepsTurns(Type grainClass) =>
        Read(grainClass) is var states && (states.Count == 0 || states.Any(s => FormOf(s.Parameter) == StrongStateForm.Persistent));

    /// <summary>Whether its grains run only at their holder, whose memory they work on. Orleans places all others.</summary>
    public static bool IsResident(Type grainClass) =>
        GrainSharing.IsOfRuntime(grainClass) || Read(grainClass).Any(s => FormOf(s.Parameter) == StrongStateForm.Strong);

    /// <summary>Whether the class has a replicated state, whose attribute this assembly does not know.</summary>
    public static bool HasReplicatedState(Type grainClass) =>
        grainClass.GetConstructors().SelectMany(c => c.GetParameters())
            .Any(p => p.GetCustomAttributes().Any(a => a is IImportedState and not StrongStateAttribute));

    /// <summary>The state's type.</summary>
    /// <exception cref="StrongStateSetupException">The parameter is no strong state.</exception>
    public static Type StateOf(ParameterInfo parameter)
    {
        var type = parameter.ParameterType;
        var owner = parameter.Member.DeclaringType!;
        if (FormOf(parameter) is null)
            throw Problem(owner,
                $"parameter '{parameter.Name}' has [StrongState] and is a {type.Name}: declare it as IStrongState<TState>.");
        var state = type.GetGenericArguments()[0];
        Require(!state.IsValueType && (state.IsGenericParameter || state.GetConstructor(Type.EmptyTypes) is not null), owner,
            $"parameter '{parameter.Name}' has [StrongState], but its type {state.Name} cannot be instantiated: give it a public "
            + "constructor without parameters, or keep it in a class that has one.");
        return state;
    }

    /// <summary>The interface a parameter uses; null if it is none of these.</summary>
    public static StrongStateForm? FormOf(ParameterInfo parameter)
    {
        var type = parameter.ParameterType.IsGenericType ? parameter.ParameterType.GetGenericTypeDefinition() : null;
        return type == typeof(IStrongState<>) ? StrongStateForm.Strong
            : type == typeof(IPersistentState<>) ? StrongStateForm.Persistent
            : type == typeof(ITransactionalState<>) ? StrongStateForm.Transactional : null;
    }

    private static bool IsLegal(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static void Require(bool condition, Type grainClass, string problem)
    {
        if (!condition) throw Problem(grainClass, problem);
    }

    private static StrongStateSetupException Problem(Type grainClass, string problem) => new($"{grainClass.FullName}: {problem}");
}

/// <summary>The interfaces through which a grain can use its strong state.</summary>
internal enum StrongStateForm
{
    /// <summary><see cref="IStrongState{T}"/>.</summary>
    Strong,

    /// <summary>Orleans' <see cref="IPersistentState{TState}"/>.</summary>
    Persistent,

    /// <summary>Orleans' <see cref="ITransactionalState{TState}"/>.</summary>
    Transactional,
}

/// <summary>Refuses to start a silo with a strong state that would not survive serialization (G9).</summary>
internal sealed class StrongStateCheck(IOptions<GrainTypeOptions> grains, IStrongStateCodec codec) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        // An application's codec need not know the ledger, as long as the application has no transactions.
        var problems = grains.Value.Classes.Where(c => !c.IsAbstract && c != typeof(CoordinatorGrain)).SelectMany(Problems).ToArray();
        if (problems.Length > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
    }

    private IEnumerable<string> Problems(Type grainClass) =>
        from state in StrongGrainClass.Read(grainClass)
        from problem in codec.Problems(StrongGrainClass.StateOf(state.Parameter))
        select $"{grainClass.FullName}, [StrongState(\"{state.Name}\")]: {problem}";
}
