using System.Collections.Frozen;
using System.Reflection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>Remembers in the site's store whether each state of each grain type is replicated or strong. The first answer stays.</summary>
/// <remarks>So code that has changed the kind is refused for every grain, and cannot write beside old code that still runs.</remarks>
internal sealed partial class StateKinds(IOptions<GrainTypeOptions> grains, GrainTypeResolver types, ILogger<StateKinds> logger)
    : IStateKinds
{
    public const string Replicated = "ReplicatedState";
    public const string Strong = "StrongState";

    private volatile FrozenDictionary<(GrainType, string), string> _refused = FrozenDictionary<(GrainType, string), string>.Empty;

    public static IEnumerable<(string Name, string Kind)> DeclaredBy(Type grainClass) =>
        from constructor in grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
        from parameter in constructor.GetParameters()
        from state in parameter.GetCustomAttributes().OfType<IImportedState>()
        select (state.Name, state is ReplicatedStateAttribute ? Replicated : Strong);

    /// <summary>Compares the application's states with what is noted, and notes the new ones.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task CompareAsync(ReplicatedStore store, IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken)
    {
        // A name that a class has in both kinds has not changed.
        var states = grains.Value.Classes.SelectMany(type => DeclaredBy(type).Distinct().GroupBy(state => state.Name)
            .Where(named => named.Count() == 1).Select(named => (Class: type, Type: types.GetGrainType(type), State: named.Single())));
        var found = await Task.WhenAll(states.Select(async one =>
        {
            var what = $"kind/{one.Type}/{one.State.Name}";
            return (one.Class, one.Type, one.State, Was: notes.GetValueOrDefault(what)
                ?? await store.NoteClassAsync(what, one.State.Kind, cancellationToken));
        }));
        _refused = found.Where(one => one.Was != one.State.Kind).ToFrozenDictionary(
            one => (one.Type, one.State.Name),
            one => $"the state '{one.State.Name}' of {one.Class} was a [{one.Was}] and is a [{one.State.Kind}] now, so its data would seem "
                + $"gone. Give the [{one.State.Kind}] another name. To carry the data over, keep the old parameter beside it and copy in "
                + "OnActivateAsync.");
        foreach (var reason in _refused.Values) LogRefused(logger, reason);
    }

    /// <inheritdoc/>
    public void Require(GrainId grain, string state)
    {
        if (_refused.Count == 0) return;
        var type = GenericGrainType.TryParse(grain.Type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : grain.Type;
        if (_refused.TryGetValue((type, state), out var reason)) throw new StateUnreadableException($"{reason} Nothing was changed.");
    }

    [LoggerMessage(1, LogLevel.Error, "{Reason} Until then, its calls fail")]
    private static partial void LogRefused(ILogger logger, string reason);
}
