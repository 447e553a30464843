using System.Collections.Concurrent;
using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Journals;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>Finds where plain Orleans will look for each state, or why it cannot be put there. Thread-safe.</summary>
internal sealed class ExportRoutes(
    GrainClassMap classes, SiteProviders providers, ProviderReader reader, Registrations registered, IStrongStateCodec codec,
    StoredKeys stored, IServiceProvider services)
{
    private const string NoImport = "it has no provider: add one with an empty database, and name it in the attribute's ImportFrom";

    private readonly ConcurrentDictionary<Type, Dictionary<(bool IsReplicated, string State), ExportRoute>> _routes = new();

    /// <summary>Whether a grain belongs to Orleans, to this platform or to its drills.</summary>
    public bool IsOurs(GrainType type) =>
        ClassOf(type) is { } found ? GrainSharing.IsOfRuntime(found) : $"{type}".StartsWith("aa.", StringComparison.Ordinal);

    /// <summary>The routes of the states that a class declares.</summary>
    public IReadOnlyDictionary<(bool IsReplicated, string State), ExportRoute> Of(Type grain, GrainType type) =>
        _routes.GetOrAdd(grain, found => RoutesOf(found, SharedReminders.TypeOf(type)));

    /// <summary>The route of a stored state; null for a page or a snapshot of a journal, which its head stands for.</summary>
    public ExportRoute? Find(GrainType type, string state, bool isReplicated)
    {
        if (ClassOf(type) is not { } grain)
            return new($"{SiteInventory.TypeIn($"{type}")}, any state")
            {
                Refusal = "this silo has no grain class of that type: deploy the class again, unless its data is no longer needed",
            };
        var routes = Of(grain, type);
        if (routes.TryGetValue((isReplicated, state), out var route)) return route;
        return state.LastIndexOf('#') is > 0 and var end && routes.GetValueOrDefault((false, state[..end]))?.IsJournal == true ? null
            : new($"{SharedReminders.TypeOf(type)}, undeclared states")
            {
                Refusal = $"its class does not declare '{state}', so its type and its provider are unknown. If a factory or a library "
                    + "makes it, declare it in the constructor with [PersistentState]",
            };
    }

    /// <summary>A route into one of the application's providers.</summary>
    public ExportRoute To(string subject, string provider, string storedAs, Type type)
    {
        var storage = MovingStorage.Unwrap(providers.DurableOf(provider));
        if (storage is null or StateClassStorage || registered.Storage.GetValueOrDefault(provider) is null)
            return new(subject)
            {
                Refusal = $"the provider '{provider}' " + providers.Named(provider) switch
                {
                    MemoryGrainStorage or MovingStorage => "keeps only memory",
                    StrongGrainStorage => "is AddStrongGrainStorage, which plain Orleans lacks",
                    _ => "is not registered",
                } + ": register a database under that name",
            };
        if (StoredKeys.LacksPackage(storage.GetType()))
            return new(subject) { Refusal = $"the rows of the provider '{provider}' cannot be checked: add the package {Packages.Import}" };
        var serializer = SiteProviders.SerializerOf(storage);
        return new(subject)
        {
            Row = new(
                provider, storage, storedAs, type,
                serializer is StateSerializer ours ? new(services, ours.Plain) : providers.FormsOf(provider),
                stored.TableOf(storage, provider, storedAs)),
        };
    }

    private Type? ClassOf(GrainType type)
    {
        try
        {
            return classes.TryGetGrainClass(type, out var found) ? found : null;
        }
        catch (Exception error) when (error is TypeLoadException or InvalidOperationException or ArgumentException or IOException)
        {
            return null; // a type argument is no longer deployed
        }
    }

    private Dictionary<(bool, string), ExportRoute> RoutesOf(Type grain, string type)
    {
        var routes = new Dictionary<(bool, string), ExportRoute>();
        var shared = providers.SharedOf(grain).ToArray();
        foreach (var state in DeclaredState.Of(grain).OrderBy(shared.Contains))
        {
            var subject = $"{type}, {(state.IsJournal ? "journal" : $"'{state.Name}'")}";
            routes[(false, state.Name)] = (shared.Contains(state) ? Declared(grain, subject, state) : new(subject)
            {
                Refusal = "it was shared and no longer is, so its provider may have newer data: share it again to export it",
            }) with
            { IsJournal = state.IsJournal };
        }

        var taken = DeclaredState.Of(grain).Select(state => (state.Provider, state.Name)).ToHashSet();
        var marked = StrongGrainClass.Read(grain).Select(state => state.Parameter)
            .Concat(ReplicatedParameters.Of(grain).Select(state => state.Parameter))
            .Select(parameter => (Parameter: parameter, From: parameter.GetCustomAttributes().OfType<IImportedState>().First()))
            .DistinctBy(state => (state.From.GetType(), state.From.Name));
        foreach (var (parameter, from) in marked)
        {
            var (subject, storedAs) = ($"{type}, '{from.Name}'", from.ImportState ?? from.Name);
            var route = routes[(from is ReplicatedStateAttribute, from.Name)] = from.ImportFrom is not { } provider
                ? new(subject) { Refusal = NoImport }
                : !taken.Add((provider, storedAs))
                    ? new(subject) { Refusal = $"another state of its class is '{storedAs}' in '{provider}' too: remove one of them" }
                    : Marked(subject, parameter, provider, storedAs);
            // What it imports may still be in strong state, from the time when that stood in for the provider.
            if (from.ImportFrom is { } former)
                routes.TryAdd((false, storedAs), route with { Codec = providers.FormsOf(former), Successor = from });
        }

        return routes;
    }

    private ExportRoute Declared(Type grain, string subject, DeclaredState state)
    {
        var forms = providers.FormsOf(state.Provider, state.IsTransactional);
        if (state.IsTransactional)
            return Transactional(To(subject, state.Provider, state.Name, state.Type), state.Provider) with { Codec = forms };
        if (!state.IsJournal) return To(subject, state.Provider, state.Name, state.Type) with { Codec = forms };
        if (StandInJournals.StoredTypeOf(grain, services) is { } journal)
            return To(subject, state.Provider, state.Name, journal) with
            {
                Codec = forms,
                Event = StandInJournals.StoredTypesOf(grain).First().GenericTypeArguments[0],
            };
        return new(subject) { Refusal = "its log-consistency provider is neither Orleans' LogStorage nor its StateStorage" };
    }

    private ExportRoute Marked(string subject, ParameterInfo parameter, string provider, string storedAs)
    {
        var route = To(subject, provider, storedAs, parameter.ParameterType.GenericTypeArguments[0]) with
        {
            Parameter = parameter,
            Codec = codec is JsonStrongStateCodec json ? json.After(provider) : codec,
        };
        return StrongGrainClass.FormOf(parameter) == StrongStateForm.Transactional ? Transactional(route, provider) : route;
    }

    private ExportRoute Transactional(ExportRoute route, string provider) => reader.TransactionalOf(provider) is null
        ? route with { IsTransactional = true }
        : new(route.Subject)
        {
            Refusal = $"'{provider}' is a provider for transactions alone, which cannot be written: register an ordinary one in its place",
        };
}

/// <summary>Where one state of one grain class goes.</summary>
/// <param name="Subject">Names it for the operator.</param>
internal sealed record ExportRoute(string Subject)
{
    /// <summary>Why it has no <see cref="Row"/>, with the remedy.</summary>
    public string? Refusal { get; init; }

    public ProviderRow? Row { get; init; }

    /// <summary>Reads its strong state.</summary>
    public IStrongStateCodec? Codec { get; init; }

    public bool IsTransactional { get; init; }

    public bool IsJournal { get; init; }

    /// <summary>The class of a journal's events.</summary>
    public Type? Event { get; init; }

    /// <summary>Its declaration, if that has one of our attributes.</summary>
    public ParameterInfo? Parameter { get; init; }

    /// <summary>The state that imports this one, and is the newer once it has.</summary>
    public IImportedState? Successor { get; init; }
}
