using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Journals;
using ActiveActive.Silo.Streams;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Knows which states of this silo's grain classes are imported, and lists their rows. Thread-safe.</summary>
internal sealed class ImportSources(
    IOptions<GrainTypeOptions> options, GrainTypeResolver types, SiteProviders providers, ProviderReader reader, SharedGrains shared,
    StoredKeys stored, IServiceProvider services)
{
    /// <summary>Those of all classes, and the subscriptions of shared streams.</summary>
    public IReadOnlyList<ImportSource> All => field ??= [.. Classes.SelectMany(Of), .. OfStreams()];

    public IEnumerable<Type> Classes => options.Value.Classes.Where(grain => !grain.IsAbstract && Of(grain).Any());

    public IEnumerable<ImportSource> Of(Type grain)
    {
        foreach (var (from, type) in ImportedParameters.Of(grain))
            yield return new(grain, types.GetGrainType(grain), from.Name, from.ImportFrom!, type, ImportKind.Attributed)
            {
                StoredAs = from.ImportState ?? from.Name,
                Storage = providers.Named(from.ImportFrom!),
                IsTransactional = ImportedParameters.WasTransactional(grain, from.Name),
                Attribute = from,
            };
        if (shared.Options.Import == SharingImport.None) yield break;
        foreach (var state in providers.SharedOf(grain))
        {
            var kind = state.Name == SiteProviders.Undeclared ? ImportKind.Undeclared
                : state.IsJournal ? ImportKind.Journal : ImportKind.Declared;
            var type = state.IsJournal ? StandInJournals.StoredTypeOf(grain, services) ?? state.Type : state.Type;
            yield return new(grain, types.GetGrainType(grain), state.Name, state.Provider, type, kind)
            {
                Storage = providers.DurableOf(state.Provider),
                IsTransactional = state.IsTransactional,
            };
        }
    }

    /// <summary>The keys of a source's rows in this site's provider, as Orleans writes them.</summary>
    /// <param name="source">The source.</param>
    /// <param name="isUnattended">Whether any two SQL providers count as one table, since no operator vouches for them.</param>
    /// <param name="cancellationToken">Ends the listing.</param>
    /// <exception cref="InvalidRequestException">They cannot be listed, or may be another class's.</exception>
    public async IAsyncEnumerable<StoredKey> ListAsync(
        ImportSource source, bool isUnattended, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (Unlisted(source) is { } unlisted) throw StoredKeys.Silent(unlisted);
        if (source.Storage is null) yield break;
        var (keys, namesake) = (new GrainKeys(source.Class), FindNamesake(source, isUnattended));
        await foreach (var key in stored.ListAsync(
            source.Storage, new(source.Provider, source.Grain, keys, source.StoredAs), cancellationToken))
        {
            if (namesake is not null) throw Ambiguous(source, namesake);
            if (keys.Show(key.Key) is not null) yield return key;
        }
    }

    /// <summary>What may have grains that the provider's list would leave out; null if nothing.</summary>
    public string? Unlisted(ImportSource source) =>
        source.Kind == ImportKind.Undeclared ? $"{source.Class.Name} makes states with a factory, which"
        : source.Class.ContainsGenericParameters ? $"{source.Class.Name} is generic, so its provider"
        : source.IsTransactional && reader.TransactionalOf(source.Provider) is not null ? $"the transactional storage '{source.Provider}'"
        : (source.Name != source.StoredAs || StateKinds.DeclaredBy(source.Class).Contains((source.Name, StateKinds.Replicated)))
            && services.GetService<StateKinds>()?.WasShared(source.Grain, source.StoredAs) == true
            ? $"'{source.StoredAs}' is imported from strong state, which" : null;

    /// <summary>The rows that a class has in providers, or is imported from.</summary>
    public static IEnumerable<(string Storage, string State)> StatesOf(Type grain) =>
        ImportedParameters.Of(grain).Select(state => (state.From.ImportFrom!, state.From.ImportState ?? state.From.Name))
            .Concat(DeclaredState.Of(grain).Select(state => (state.Provider, state.Name)));

    private InvalidRequestException Ambiguous(ImportSource source, Type namesake) => new("grain",
        FindNamesake(source, inAnyDatabase: false) is { } sure
            ? $"the database of '{source.Provider}' cannot distinguish the '{source.StoredAs}' of {source.Class.Name} from that "
                + $"of {sure.Name}: list the keys with --keys FILE, one per line."
            : $"{namesake.Name} has a '{source.StoredAs}' in another SQL provider, which may lead to the table of {source.Class.Name}. "
                + "If it does not, the command needs no --keys.");

    /// <summary>Database rows record the state name, but not the grain type.</summary>
    private Type? FindNamesake(ImportSource source, bool inAnyDatabase)
    {
        if (stored.DatabaseOf(source.Storage, source.Provider) is not { } place) return null;
        return options.Value.Classes.FirstOrDefault(other => other != source.Class && !other.IsAbstract
            && StatesOf(other).Any(its => its.State == source.StoredAs && MayBeThere(its.Storage)));

        bool MayBeThere(string provider) =>
            stored.DatabaseOf(providers.Named(provider), provider) is { } other && (inAnyDatabase || place.Equals(other));
    }

    private IEnumerable<ImportSource> OfStreams()
    {
        if (shared.Options.Import == SharingImport.None || services.GetService<SharedStreams>() is not { } streams) return [];
        return streams.Names.Where(name => streams.Find(name)!.PubSub != Orleans.Streams.StreamPubSubType.ImplicitOnly)
            .Select(providers.SubscriptionsOf).Distinct().Select(provider => new ImportSource(
                typeof(ISharedStreamGrain), StandInGrains.Rendezvous, SiteProviders.Subscriptions, provider,
                StreamInternals.RendezvousState, ImportKind.Subscriptions)
            {
                Storage = providers.DurableOf(provider),
            });
    }
}

/// <summary>One state of one grain class, and where it is imported from.</summary>
/// <param name="Class">The class.</param>
/// <param name="Grain">Its grain type.</param>
/// <param name="Name">The state's name.</param>
/// <param name="Provider">The provider's name.</param>
/// <param name="Type">The class of what the provider has.</param>
/// <param name="Kind">How it is declared.</param>
internal sealed record ImportSource(Type Class, GrainType Grain, string Name, string Provider, Type Type, ImportKind Kind)
{
    /// <summary>Its name in the provider.</summary>
    public string StoredAs { get; init; } = Name;

    /// <summary>Null if this site has nothing durable under the provider's name.</summary>
    public IGrainStorage? Storage { get; init; }

    public bool IsTransactional { get; init; }

    /// <summary>What has its <c>ImportFrom</c>.</summary>
    public IImportedState? Attribute { get; init; }

    /// <summary>Names it in a <see cref="SiteImport"/>.</summary>
    public string Key => SiteImport.KeyOf(Provider, Grain, StoredAs);

    /// <summary>Names it for the operator.</summary>
    public string Subject => Kind == ImportKind.Subscriptions ? "streams" : $"{Grain}";

    public FormerState StateOf(IdSpan key) => new(Provider, StoredAs, new(Grain, key), IsTransactional);
}

/// <summary>How an <see cref="ImportSource"/> is declared.</summary>
internal enum ImportKind
{
    /// <summary>With Orleans' own means.</summary>
    Declared,

    Journal,

    /// <summary>Not at all: a factory makes it.</summary>
    Undeclared,

    /// <summary>With one of our attributes and its <c>ImportFrom</c>.</summary>
    Attributed,

    /// <summary>It is what Orleans has stored of a stream's subscribers.</summary>
    Subscriptions,
}
