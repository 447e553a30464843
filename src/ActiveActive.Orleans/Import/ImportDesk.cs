using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Imports the pre-migration state of whole grain classes, for <c>operator import</c>.</summary>
internal sealed class ImportDesk(
    IOptions<GrainTypeOptions> options, GrainTypeResolver types, IGrainFactory grains, IServiceProvider services,
    IOptions<ClusterOptions> cluster, ISiteIdentity site, IFormerStates former, TimeProvider time)
{
    /// <summary>Maximum keys per request.</summary>
    private const int Most = 1000;

    /// <summary>More would only wait for the other site and for the stores.</summary>
    private const int AtOnce = 32;

    /// <summary>How long strong state may be unowned: as long as a lost site holds on to it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly StoredKeys _stored = new(services, cluster.Value.ServiceId);

    private IEnumerable<Type> Classes => options.Value.Classes.Where(grain => !grain.IsAbstract && ImportedParameters.Of(grain).Any());

    /// <summary>The importable states and their grains.</summary>
    public ImportableStates List() => new(site.Site, former.Sites,
    [
        .. from grain in Classes
           let type = types.GetGrainType(grain).ToString()
           from state in ImportedParameters.Of(grain)
           orderby type, state.From.Name
           select new ImportableState(
               type, grain.Name, state.From.Name, state.From.ImportFrom!, state.From.ImportState ?? state.From.Name,
               StorageOf(state.From.ImportFrom) is not null),
    ]);

    /// <summary>The keys of the grains that have state in this site's storages.</summary>
    /// <exception cref="InvalidRequestException">There are no such grains, or a storage cannot list them.</exception>
    public async IAsyncEnumerable<StoredKey> ListKeysAsync(string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (grain, keys) = (Find(name), new GrainKeys(Find(name)));
        foreach (var (from, _) in ImportedParameters.Of(grain))
        {
            if (StorageOf(from.ImportFrom) is not { } storage) continue;
            var state = from.ImportState ?? from.Name;
            if (storage is AdoNetGrainStorage) RequireAlone(grain, from.ImportFrom!, state);
            await foreach (var key in _stored.ListAsync(
                from.ImportFrom!, storage, types.GetGrainType(grain), keys, state, cancellationToken))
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
        RequestContext.Set(ImportedStates.Mark, true);
        await Parallel.ForEachAsync(
            keys, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (key, _) =>
        {
            try
            {
                if (!readable.TryRead(key, out var id)) failed.Add(new(key, $"no grain of type {type} has such a key."));
                else if (await ImportAsync(GrainId.Create(type, id), began, cancellationToken)) Interlocked.Increment(ref taken);
                else Interlocked.Increment(ref empty);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                failed.Add(new(key, error.Message));
            }
        });
        return new(taken, empty, [.. failed]);
    }

    private async Task<bool> ImportAsync(GrainId grain, long began, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await grains.GetGrain<IImportExtension>(grain).Import();
            }
            catch (Exception error)
                when (error is NotOwnerException or OwnerUnreachableException or ArbiterUnreachableException
                    && time.GetElapsedTime(began) < Patience)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), time, cancellationToken);
            }
        }
    }

    private Type Find(string name)
    {
        Type[] classes = [.. Classes];
        var found = Array.Find(classes, grain => types.GetGrainType(grain).ToString() == name)
            ?? Array.Find(classes, grain => string.Equals(grain.Name, name, StringComparison.OrdinalIgnoreCase))
            ?? throw new InvalidRequestException("grain", classes.Length == 0
                ? "no state of this application has ImportFrom: name the storage there that has the old data."
                : $"there is no grain '{name}' with ImportFrom; "
                    + $"there are {string.Join(", ", classes.Select(grain => types.GetGrainType(grain)))}.");
        return found.ContainsGenericParameters
            ? throw new InvalidRequestException("grain",
                $"{found.Name} is generic: call each of its grains once, which also imports it.") : found;
    }

    private IGrainStorage? StorageOf(string? name) =>
        services.GetKeyedService<IGrainStorage>(name) is { } storage ? StandInStorage.Behind(storage) : null;

    /// <summary>Database rows record the state name, but not the grain type.</summary>
    private void RequireAlone(Type grain, string storage, string state)
    {
        var place = _stored.PlaceOf(storage);
        var other = options.Value.Classes.FirstOrDefault(other => other != grain && !other.IsAbstract && StatesOf(other).Any(
            its => its.State == state && StorageOf(its.Storage) is AdoNetGrainStorage && _stored.PlaceOf(its.Storage).Equals(place)));
        if (other is not null)
            throw new InvalidRequestException("grain",
                $"the database of '{storage}' cannot distinguish the '{state}' of {grain.Name} from that of {other.Name}: list the keys "
                + "with --keys FILE, one per line.");
    }

    private static IEnumerable<(string Storage, string State)> StatesOf(Type grain)
    {
        const string Unnamed = "Default";
        foreach (var (from, _) in ImportedParameters.Of(grain)) yield return (from.ImportFrom!, from.ImportState ?? from.Name);
        foreach (var state in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters())
            .SelectMany(parameter => parameter.GetCustomAttributes()).OfType<IPersistentStateConfiguration>())
            yield return (state.StorageName ?? Unnamed, state.StateName);
        for (var above = grain.BaseType; above is not null; above = above.BaseType)
            if (above.IsGenericType && above.GetGenericTypeDefinition() == typeof(Grain<>))
                yield return (grain.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName ?? Unnamed, "state");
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
        var areThere = states?.AreThere() ?? false;
        // An import activates thousands in a row, and they may not be called for days.
        if (states is { IsAllItIsFor: true })
            _context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "its former state was taken over"));
        return Task.FromResult(areThere);
    }
}
