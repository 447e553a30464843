using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Reflection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>Remembers in the site's store whether each state of each grain type is replicated or strong. The first answer stays.</summary>
/// <remarks>So code that has changed the kind is refused for every grain, and cannot write beside old code that still runs.</remarks>
internal sealed partial class StateKinds(
    IOptions<GrainTypeOptions> grains, GrainTypeResolver types, ILogger<StateKinds> logger, IProviderStates? providers = null) : IStateKinds
{
    public const string Replicated = "ReplicatedState";
    public const string Strong = "StrongState";

    private volatile FrozenDictionary<(GrainType, string), string> _refused = FrozenDictionary<(GrainType, string), string>.Empty;
    private volatile FrozenSet<string> _noted = [];

    public static IEnumerable<(string Name, string Kind)> DeclaredBy(Type grainClass) =>
        AttributesOf(grainClass).Select(state => (state.Name, KindOf(state)));

    /// <summary>Compares the application's states with what is noted, and notes the new ones.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task CompareAsync(ReplicatedStore store, IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken)
    {
        var (refused, noting) = (new ConcurrentDictionary<(GrainType, string), string>(), new List<Task>());
        foreach (var grain in grains.Value.Classes)
        {
            var (type, marked) = (types.GetGrainType(grain), AttributesOf(grain).ToLookup(state => state.Name));
            // A name that a class has in two kinds has not changed.
            foreach (var named in marked.Where(named => named.DistinctBy(KindOf).Count() == 1))
                noting.Add(CompareMarkedAsync(grain, type, named.First()));
            foreach (var named in (providers?.Of(grain) ?? []).Where(state => !marked.Contains(state.Name)).GroupBy(state => state.Name))
                noting.Add(CompareOrdinaryAsync(grain, type, named.MaxBy(state => state.IsShared)));
        }

        await Task.WhenAll(noting);
        _noted = notes.Keys.ToFrozenSet();
        _refused = refused.ToFrozenDictionary();
        foreach (var reason in _refused.Values) LogRefused(logger, reason);

        // A refused change is not noted, so that it can be taken back.
        async Task CompareMarkedAsync(Type grain, GrainType type, IImportedState state)
        {
            var (kind, was) = (KindOf(state), notes.GetValueOrDefault(KindNote(type, state.Name)));
            if (was is null && kind == Replicated && state.ImportFrom is null
                && notes.TryGetValue(SharedNote(type, state.Name), out var from))
                refused[(type, state.Name)] = $"the state '{state.Name}' of {grain} was shared as strong state and is a [{kind}] now, so "
                    + $"its data would seem gone. Add ImportFrom = \"{from}\", or give it another name to start empty.";
            else if ((was ??= await store.NoteClassAsync(KindNote(type, state.Name), kind, cancellationToken)) != kind)
                refused[(type, state.Name)] = Changed(grain, state.Name, was, $"[{kind}]");
        }

        async Task CompareOrdinaryAsync(Type grain, GrainType type, (string Name, string Provider, bool IsShared) state)
        {
            var wasShared = notes.ContainsKey(SharedNote(type, state.Name));
            if (state.IsShared && notes.GetValueOrDefault(KindNote(type, state.Name)) == Replicated)
                refused[(type, state.Name)] = Changed(grain, state.Name, Replicated, "shared state");
            else if (state.IsShared && !wasShared)
                await store.NoteClassAsync(SharedNote(type, state.Name), state.Provider, cancellationToken);
            // Not refused: it is also the way back to the provider.
            else if (!state.IsShared && wasShared) LogUnshared(logger, state.Name, grain, state.Provider);
        }
    }

    /// <summary>Whether strong state stood in for a state's provider before this silo started.</summary>
    public bool WasShared(GrainType type, string state) => _noted.Contains(SharedNote(Unconstructed(type), state));

    /// <inheritdoc/>
    public void Require(GrainId grain, string state)
    {
        if (_refused.Count > 0 && _refused.TryGetValue((Unconstructed(grain.Type), state), out var reason))
            throw new StateUnreadableException($"{reason} Nothing was changed.");
    }

    private static IEnumerable<IImportedState> AttributesOf(Type grainClass) =>
        grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            .SelectMany(constructor => constructor.GetParameters()).SelectMany(parameter => parameter.GetCustomAttributes())
            .OfType<IImportedState>();

    private static string KindOf(IImportedState state) => state is ReplicatedStateAttribute ? Replicated : Strong;

    private static string KindNote(GrainType type, string state) => $"kind/{type}/{state}";

    private static string SharedNote(GrainType type, string state) => $"shared/{type}/{state}";

    private static GrainType Unconstructed(GrainType type) =>
        GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type;

    private static string Changed(Type grain, string state, string was, string now) =>
        $"the state '{state}' of {grain} was a [{was}] and is a {now} now, so its data would seem gone. Give the {now} another name. "
        + "To carry the data over, keep the old parameter beside it and copy in OnActivateAsync.";

    [LoggerMessage(1, LogLevel.Error, "{Reason} Until then, its calls fail")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Error,
        "The state '{State}' of {Grain} was shared and no longer is. Its grains now use the provider '{Provider}', which lacks all that "
        + "they wrote while it was shared. Put section Sharing and the class's attributes back; if this is meant, rename the state")]
    private static partial void LogUnshared(ILogger logger, string state, Type grain, string provider);
}

/// <summary>Knows the states that grains keep through storage providers.</summary>
internal interface IProviderStates
{
    /// <summary>Those of a class, each with whether strong state stands in for its provider.</summary>
    IEnumerable<(string Name, string Provider, bool IsShared)> Of(Type grainClass);
}
