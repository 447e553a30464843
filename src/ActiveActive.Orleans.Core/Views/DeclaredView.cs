using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>A state of a grain class, whose own class has <see cref="StateViewAttribute"/>.</summary>
/// <param name="State">The state's class.</param>
/// <param name="GrainClass">The grain's.</param>
/// <param name="Declaration">Its <see cref="DeclaredState"/>, or the parameter that has one of our attributes.</param>
internal sealed record DeclaredView(Type State, Type GrainClass, object Declaration)
{
    private const int MaxNameLength = 40;

    public string Name => State.GetCustomAttribute<StateViewAttribute>()!.Name;

    public static DeclaredView[] In(IEnumerable<Type> grainClasses) =>
    [
        .. from grain in grainClasses
           let ours = StrongGrainClass.Read(grain).Concat(ReplicatedParameters.Of(grain).Select(s => (s.Parameter, s.Attribute.Name)))
           from view in ours.DistinctBy(state => (state.Name, state.Parameter.ParameterType))
               .Select(state => new DeclaredView(state.Parameter.ParameterType.GenericTypeArguments[0], grain, state.Parameter))
               .Concat(DeclaredState.Of(grain).Select(state => new DeclaredView(state.Type, grain, state)))
           where view.State.IsDefined(typeof(StateViewAttribute), inherit: false)
           select view,
    ];

    /// <returns>Why no silo can keep it, with the remedy; null if nothing in the code is in the way.</returns>
    public string? ProblemAmong(IEnumerable<DeclaredView> all, StateCodec states) => this switch
    {
        _ when Name is not [>= 'a' and <= 'z', ..] || Name.Length > MaxNameLength
            || !Name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_') =>
            $"its name must be 1 to {MaxNameLength} of a to z, 0 to 9 and '_', and begin with a letter.",
        _ when all.FirstOrDefault(other => other != this && other.Name == Name) is { } other =>
            $"{GrainClass.Name} and {other.GrainClass.Name} each have a state with that view: give each a class and a name of its own.",
        { GrainClass.IsGenericType: true } => $"{GrainClass.Name} is generic: derive a grain class that is not.",
        { Declaration: DeclaredState { IsJournal: true } } => "a journal stores events: write what is to be found to a strong state.",
        _ when MergedClass.MergesItself(State) => "it merges by itself: use an ordinary class.",
        _ => states.Problems(State) is [var problem, ..] ? problem : null,
    };
}
