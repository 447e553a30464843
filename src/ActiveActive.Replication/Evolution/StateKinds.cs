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
    IOptions<GrainTypeOptions> grains, GrainTypeResolver types, UndeclaredStates otherSites, ILogger<StateKinds> logger,
    IProviderStates? providers = null) : IStateKinds
{
    public const string Replicated = "ReplicatedState";
    public const string Strong = "StrongState";

    /// <summary>Stands for the names of the states that a class does not declare, such as those that it makes with a factory.</summary>
    public const string Undeclared = "*";

    private readonly ConcurrentDictionary<GrainType, (Type Class, string[] States)> _declared = new();
    private readonly ConcurrentDictionary<GrainType, bool> _haveUndeclared = new();
    private volatile FrozenDictionary<(GrainType, string), string> _refused = FrozenDictionary<(GrainType, string), string>.Empty;
    private volatile FrozenDictionary<string, string> _notes = FrozenDictionary<string, string>.Empty;
    private volatile ReplicatedStore? _store;

    /// <summary>False while the store has no notes, and the arbiter has not said whether it should.</summary>
    public bool AreKnown { get; private set; }

    /// <summary>Those of a store's notes on classes that hold in every site. The others are about that store.</summary>
    public static Dictionary<string, string> NotesAmong(IReadOnlyDictionary<string, string> notes) =>
        notes.Where(note => note.Key.Contains('/', StringComparison.Ordinal)).ToDictionary();

    public static IEnumerable<(string Name, string Kind)> DeclaredBy(Type grainClass) =>
        AttributesOf(grainClass).Select(state => (state.Name, KindOf(state)));

    /// <summary>Compares the application's states with what is noted, and notes the new ones.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task CompareAsync(ReplicatedStore store, IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken)
    {
        var (refused, noting) = (new ConcurrentDictionary<(GrainType, string), string>(), new List<Task>());
        (_store, _notes) = (store, notes.ToFrozenDictionary());
        foreach (var grain in grains.Value.Classes)
        {
            var (type, marked) = (types.GetGrainType(grain), AttributesOf(grain).ToLookup(state => state.Name));
            var ordinary = (providers?.Of(grain) ?? []).Where(state => !marked.Contains(state.Name)).ToLookup(state => state.Name);
            _declared[type] = (grain, [.. marked.Select(named => named.Key), .. ordinary.Select(named => named.Key).Except([Undeclared])]);
            // A name that a class has in two kinds has not changed.
            foreach (var named in marked.Where(named => named.DistinctBy(KindOf).Count() == 1))
                noting.Add(CompareMarkedAsync(grain, type, named.First()));
            foreach (var named in ordinary) noting.Add(CompareOrdinaryAsync(grain, type, named.MaxBy(state => state.IsShared)));
            if (notes.GetValueOrDefault(SharedNote(type, Undeclared)) != Undeclared || providers?.StandsInFor(grain) != false) continue;
            // The states that it has marked since may be all that it had.
            if (!ordinary.Contains(Undeclared) && marked.Any(named => WasShared(type, named.Key))) LogMaybeAllMarked(logger, grain);
            else LogUnshared(logger, Undeclared, grain, Undeclared);
        }

        await Task.WhenAll(noting);
        (_refused, AreKnown) = (refused.ToFrozenDictionary(), true);
        foreach (var reason in _refused.Values) LogRefused(logger, reason);

        // A refused change is not noted, so that it can be taken back.
        async Task CompareMarkedAsync(Type grain, GrainType type, IImportedState state)
        {
            var (kind, was) = (KindOf(state), notes.GetValueOrDefault(KindNote(type, state.Name)));
            if (was is null && kind == Replicated && state.ImportFrom is null && WasShared(type, state.Name))
                refused[(type, state.Name)] = NotImported(grain, state.Name, notes.GetValueOrDefault(SharedNote(type, state.Name)));
            else if ((was ??= await store.NoteClassAsync(KindNote(type, state.Name), kind, cancellationToken)) != kind)
                refused[(type, state.Name)] = Changed(grain, state.Name, was, $"[{kind}]");
        }

        async Task CompareOrdinaryAsync(Type grain, GrainType type, (string Name, string Provider, bool IsShared) state)
        {
            var wasShared = notes.ContainsKey(SharedNote(type, state.Name));
            if (state.IsShared && notes.GetValueOrDefault(KindNote(type, state.Name)) == Replicated)
                refused[(type, state.Name)] = Changed(grain, state.Name, Replicated, "shared state");
            else if (state is { IsShared: true, Name: Undeclared }) await NoteUndeclaredAsync(type, cancellationToken);
            else if (state.IsShared && !wasShared)
                await store.NoteClassAsync(SharedNote(type, state.Name), state.Provider, cancellationToken);
            else if (state.IsShared || state.Name == Undeclared) return;
            // Not refused: it is also the way back to the provider.
            else if (wasShared) LogUnshared(logger, state.Name, grain, state.Provider);
            else if (WasShared(type, state.Name)) LogMaybeUnshared(logger, state.Name, grain, state.Provider);
        }
    }

    /// <summary>Whether strong state stood in for a state's provider, or may have, before this silo started.</summary>
    public bool WasShared(GrainType type, string state)
    {
        type = Unconstructed(type);
        return _notes.ContainsKey(SharedNote(type, state))
            || (_notes.ContainsKey(SharedNote(type, Undeclared)) && !_notes.ContainsKey(DeclaredNote(type, state)));
    }

    /// <inheritdoc/>
    public void Require(GrainId grain, string state)
    {
        if (_refused.Count > 0 && _refused.TryGetValue((Unconstructed(grain.Type), state), out var reason))
            throw new StateUnreadableException($"{reason} Nothing was changed.");
    }

    /// <inheritdoc/>
    public async Task RequireSharedAsync(GrainId grain, string state)
    {
        Require(grain, state);
        var type = Unconstructed(grain.Type);
        if (!_declared.TryGetValue(type, out var declared) || declared.States.Contains(state)) return;
        if (_notes.GetValueOrDefault(KindNote(type, state)) == Replicated)
            throw new StateUnreadableException($"{Changed(declared.Class, state, Replicated, "shared state")} Nothing was changed.");
        if (!_haveUndeclared.TryAdd(type, true)) return;
        try
        {
            var noting = NoteUndeclaredAsync(type, CancellationToken.None);
            await noting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(noting, otherSites.TellAsync(type));
        }
        catch (ActiveActiveException)
        {
            // Strong state may serve without this site's store. The next use tries again.
            _haveUndeclared.TryRemove(type, out _);
        }
    }

    /// <summary>Such states can have any number of names, so what is noted are the names that they do not have.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task NoteUndeclaredAsync(GrainType type, CancellationToken cancellationToken)
    {
        if (!_declared.TryGetValue(type, out var declared) || _notes.ContainsKey(SharedNote(type, Undeclared))) return;
        foreach (var state in declared.States) await _store!.NoteClassAsync(DeclaredNote(type, state), "", cancellationToken);
        var standsIn = providers?.StandsInFor(declared.Class) == true; // otherwise its provider is strong state, whatever is set
        await _store!.NoteClassAsync(SharedNote(type, Undeclared), standsIn ? Undeclared : "", cancellationToken);
    }

    private static IEnumerable<IImportedState> AttributesOf(Type grainClass) =>
        grainClass.GetConstructors(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            .SelectMany(constructor => constructor.GetParameters()).SelectMany(parameter => parameter.GetCustomAttributes())
            .OfType<IImportedState>();

    private static string KindOf(IImportedState state) => state is ReplicatedStateAttribute ? Replicated : Strong;

    private static string KindNote(GrainType type, string state) => $"kind/{type}/{state}";

    private static string SharedNote(GrainType type, string state) => $"shared/{type}/{state}";

    private static string DeclaredNote(GrainType type, string state) => $"declared/{type}/{state}";

    private static GrainType Unconstructed(GrainType type) =>
        GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type;

    private static string NotImported(Type grain, string state, string? provider) => provider is null
        ? $"{grain} has shared states that it did not declare, and its new [{Replicated}] '{state}' may be one, whose data would seem "
            + "gone. Add ImportFrom with its provider. If the state is new, name \"Default\", and remove it once both sites have started."
        : $"the state '{state}' of {grain} was shared as strong state and is a [{Replicated}] now, so its data would seem gone. "
            + $"Add ImportFrom = \"{provider}\", or give it another name to start empty.";

    private static string Changed(Type grain, string state, string was, string now) =>
        $"the state '{state}' of {grain} was a [{was}] and is a {now} now, so its data would seem gone. Give the {now} another name. "
        + "To carry the data over, keep the old parameter beside it and copy in OnActivateAsync.";

    [LoggerMessage(1, LogLevel.Error, "{Reason} Until then, its calls fail")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Error,
        "The state '{State}' of {Grain} was shared and no longer is. Its grains now use the provider '{Provider}', which lacks all that "
        + "they wrote while it was shared. Put section Sharing and the class's attributes back; if this is meant, rename the state")]
    private static partial void LogUnshared(ILogger logger, string state, Type grain, string provider);

    [LoggerMessage(3, LogLevel.Error,
        "The state '{State}' of {Grain} is not shared, and may be one that the class has shared without declaring it. If so, the provider "
        + "'{Provider}' lacks all that was written meanwhile: put section Sharing and the class's attributes back. A new state is safe")]
    private static partial void LogMaybeUnshared(ILogger logger, string state, Type grain, string provider);

    [LoggerMessage(4, LogLevel.Warning,
        "{Grain} had shared states that it did not declare. Any that it still makes itself now use their provider, which lacks all that "
        + "was written meanwhile: put section Sharing and the class's attributes back. If it declares them all by now, nothing is wrong")]
    private static partial void LogMaybeAllMarked(ILogger logger, Type grain);
}

/// <summary>Knows the states that grains keep through storage providers.</summary>
internal interface IProviderStates
{
    /// <summary>Those of a class, each with whether strong state stands in for its provider.</summary>
    IEnumerable<(string Name, string Provider, bool IsShared)> Of(Type grainClass);

    /// <summary>Whether strong state stands in for the providers of the states that a class does not declare.</summary>
    bool StandsInFor(Type grainClass);
}
