using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Imports the pre-migration state of whole grain classes, for <c>operator import</c>.</summary>
internal sealed class ImportDesk(
    IOptions<GrainTypeOptions> options, GrainTypeResolver types, IGrainFactory grains, IServiceProvider services,
    StoredKeys stored, ISiteIdentity site, IFormerStates former, SiteProviders providers, ProviderReader reader, SharedGrains shared,
    TimeProvider time)
{
    /// <summary>Maximum keys per request.</summary>
    private const int Most = 1000;

    /// <summary>More would only wait for the other site and for the stores.</summary>
    private const int AtOnce = 32;

    /// <summary>How long strong state may be unowned: as long as a lost site holds on to it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly MethodInfo ReadShared =
        typeof(ImportDesk).GetMethod(nameof(ReadSharedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private IEnumerable<Type> Classes => options.Value.Classes.Where(grain => !grain.IsAbstract && SourcesOf(grain).Any());

    /// <summary>The importable states and their grains.</summary>
    public ImportableStates List() => new(site.Site, former.Sites,
    [
        .. from grain in Classes
           let type = types.GetGrainType(grain).ToString()
           from state in SourcesOf(grain)
           orderby type, state.Name
           select new ImportableState(
               type, grain.Name, state.Name, state.Provider, state.StoredAs,
               state.Storage is not null || Unlisted(grain, state) is not null),
    ]);

    /// <summary>The keys of the grains that have state in this site's storages.</summary>
    /// <exception cref="InvalidRequestException">There are no such grains, or a storage cannot list them.</exception>
    public async IAsyncEnumerable<StoredKey> ListKeysAsync(string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (grain, keys) = (Find(name), new GrainKeys(Find(name)));
        if (SourcesOf(grain).Select(state => Unlisted(grain, state)).FirstOrDefault(what => what is not null) is { } unlisted)
            throw StoredKeys.Silent(unlisted);
        foreach (var (_, provider, state, storage, _) in SourcesOf(grain))
        {
            if (storage is null) continue;
            if (stored.DatabaseOf(storage, provider) is { } place) RequireAlone(grain, place, provider, state);
            await foreach (var key in stored.ListAsync(
                storage, new(provider, types.GetGrainType(grain), keys, state), cancellationToken))
                if (keys.Show(key.Key) is { } shown) yield return key with { Key = shown };
        }
    }

    /// <summary>Makes grains import their former state.</summary>
    /// <exception cref="InvalidRequestException">There are no such grains; none was touched.</exception>
    public async Task<ImportResult> ImportAsync(string name, IReadOnlyCollection<string> keys, CancellationToken cancellationToken)
    {
        if (keys.Count > Most) throw new InvalidRequestException("keys", $"got {keys.Count} keys: send at most {Most} at once.");
        var (type, readable, began) = (types.GetGrainType(Find(name)), new GrainKeys(Find(name)), time.GetTimestamp());
        var (taken, empty, failed) = (0, 0, new ConcurrentBag<FailedImport>());
        Source[] states = [.. SourcesOf(Find(name))];
        RequestContext.Set(ImportedStates.Mark, true);
        await Parallel.ForEachAsync(
            keys, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (key, _) =>
        {
            try
            {
                if (!readable.TryRead(key, out var id)) failed.Add(new(key, $"no grain of type {type} has such a key."));
                else if (await ImportAsync(GrainId.Create(type, id), states, began, cancellationToken)) Interlocked.Increment(ref taken);
                else Interlocked.Increment(ref empty);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                failed.Add(new(key, error.Message));
            }
        });
        return new(taken, empty, [.. failed]);
    }

    private async Task<bool> ImportAsync(GrainId grain, Source[] states, long began, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var isThere = Array.Exists(states, state => state.Type is null) && await grains.GetGrain<IImportExtension>(grain).Import();
                foreach (var state in states.Where(state => state.Type is not null))
                    isThere |= await (Task<bool>)ReadShared.MakeGenericMethod(state.Type!).Invoke(this, [state, grain])!;
                return isThere;
            }
            catch (Exception error)
                when (error is NotOwnerException or OwnerUnreachableException or ArbiterUnreachableException
                    && time.GetElapsedTime(began) < Patience)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancellationToken);
            }
        }
    }

    /// <summary>Reading imports it, and none of the grain's code has to run.</summary>
    private async Task<bool> ReadSharedAsync<T>(Source state, GrainId grain)
    {
        var read = new GrainState<T>();
        await services.GetRequiredKeyedService<IGrainStorage>(state.Provider).ReadStateAsync(state.Name, grain, read);
        return read.RecordExists;
    }

    private IEnumerable<Source> SourcesOf(Type grain)
    {
        foreach (var (from, _) in ImportedParameters.Of(grain))
            yield return new(
                from.Name, from.ImportFrom!, from.ImportState ?? from.Name, providers.Named(from.ImportFrom!),
                ImportedParameters.WasTransactional(grain, from.Name));
        if (shared.Options.Import == SharingImport.None) yield break;
        foreach (var state in providers.SharedOf(grain))
            yield return new(state.Name, state.Provider, state.Name, providers.DurableOf(state.Provider), state.IsTransactional)
            {
                Type = state.IsTransactional || state.IsJournal || state.Name == SiteProviders.Undeclared ? null : state.Type,
            };
    }

    /// <summary>What may have grains that the provider's list would leave out; null if nothing.</summary>
    private string? Unlisted(Type grain, Source state) =>
        state.Name == SiteProviders.Undeclared ? $"{grain.Name} makes states with a factory, which"
        : state.IsTransactional && reader.TransactionalOf(state.Provider) is not null ? $"the transactional storage '{state.Provider}'"
        : (state.Name != state.StoredAs || StateKinds.DeclaredBy(grain).Contains((state.Name, StateKinds.Replicated)))
            && services.GetService<StateKinds>()?.WasShared(types.GetGrainType(grain), state.StoredAs) == true
            ? $"'{state.StoredAs}' is imported from strong state, which" : null;

    private Type Find(string name)
    {
        Type[] classes = [.. Classes];
        var found = Array.Find(classes, grain => types.GetGrainType(grain).ToString() == name)
            ?? FindByClassName(classes, name)
            ?? throw new InvalidRequestException("grain", classes.Length == 0
                ? "no state of this application has ImportFrom: name the storage there that has the old data."
                : $"there is no grain '{name}' with ImportFrom; "
                    + $"there are {string.Join(", ", classes.Select(grain => types.GetGrainType(grain)))}.");
        return found.ContainsGenericParameters
            ? throw new InvalidRequestException("grain",
                $"{found.Name} is generic: call each of its grains once, which also imports it.") : found;
    }

    /// <summary>Importing a namesake instead would find nothing, and report that there was nothing.</summary>
    private Type? FindByClassName(Type[] classes, string name)
    {
        var named = Array.FindAll(classes, grain => string.Equals(grain.Name, name, StringComparison.OrdinalIgnoreCase));
        return named.Length < 2 ? named.SingleOrDefault() : throw new InvalidRequestException("grain",
            $"several grain classes are called '{name}': name its grain type instead, one of "
            + $"{string.Join(", ", named.Select(types.GetGrainType))}.");
    }

    /// <summary>Database rows record the state name, but not the grain type.</summary>
    private void RequireAlone(Type grain, object place, string storage, string state)
    {
        var other = options.Value.Classes.FirstOrDefault(other => other != grain && !other.IsAbstract && StatesOf(other).Any(
            its => its.State == state && place.Equals(stored.DatabaseOf(providers.Named(its.Storage), its.Storage))));
        if (other is not null)
            throw new InvalidRequestException("grain",
                $"the database of '{storage}' cannot distinguish the '{state}' of {grain.Name} from that of {other.Name}: list the keys "
                + "with --keys FILE, one per line.");
    }

    private static IEnumerable<(string Storage, string State)> StatesOf(Type grain) =>
        ImportedParameters.Of(grain).Select(state => (state.From.ImportFrom!, state.From.ImportState ?? state.From.Name))
            .Concat(DeclaredState.Of(grain).Select(state => (state.Provider, state.Name)));

    /// <summary>A state, and where it is imported from.</summary>
    private sealed record Source(string Name, string Provider, string StoredAs, IGrainStorage? Storage, bool IsTransactional)
    {
        /// <summary>Its class; null if it takes an activation to import it.</summary>
        public Type? Type { get; init; }
    }
}

/// <summary>What a site can import.</summary>
/// <param name="Site">The site.</param>
/// <param name="Sites">All sites that may have state.</param>
/// <param name="States">The states.</param>
internal sealed record ImportableStates(SiteId Site, IReadOnlyList<SiteId> Sites, IReadOnlyList<ImportableState> States);

/// <summary>An importable state.</summary>
/// <param name="Grain">Type of the grains.</param>
/// <param name="Class">Their class.</param>
/// <param name="State">Name of the state.</param>
/// <param name="Storage">Name of the storage.</param>
/// <param name="StoredAs">Name that the state has there.</param>
/// <param name="IsHere">Whether this site has the storage.</param>
internal sealed record ImportableState(string? Grain, string Class, string State, string Storage, string StoredAs, bool IsHere);

/// <summary>The result of an import.</summary>
/// <param name="Taken">Grains that have a state now.</param>
/// <param name="Empty">Grains with no state, current or former.</param>
/// <param name="Failed">The others.</param>
internal sealed record ImportResult(int Taken, int Empty, IReadOnlyList<FailedImport> Failed);

/// <summary>A grain whose import failed.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Reason">Why.</param>
internal sealed record FailedImport(string Key, string Reason);

/// <summary>Makes a grain import its former state without an application call.</summary>
[Alias("aa.IImportExtension")]
internal interface IImportExtension : IGrainExtension
{
    /// <summary>The call itself triggers the import.</summary>
    /// <returns>Whether the grain has any state now.</returns>
    /// <exception cref="ActiveActiveException">The former state could not be imported; nothing was changed.</exception>
    [Alias("Import")]
    Task<bool> Import();
}

/// <inheritdoc cref="IImportExtension"/>
internal sealed class ImportExtension(IGrainContextAccessor accessor) : IImportExtension
{
    private readonly IGrainContext _context = accessor.GrainContext;

    public Task<bool> Import()
    {
        var states = ImportedStates.Of(_context);
        var areThere = states?.AreThere() == true || _context.GetComponent<StrongActivation>()?.Records is { HasState: true };
        // An import activates thousands in a row, and they may not be called for days.
        if (states is { IsAllItIsFor: true })
            _context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "its former state was taken over"));
        return Task.FromResult(areThere);
    }
}
