using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Orleans.Metadata;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Imports the pre-migration state of whole grain classes, for <c>operator import</c>.</summary>
internal sealed class ImportDesk(
    ImportSources sources, OwnImport own, GrainTypeResolver types, IGrainFactory grains, IServiceProvider services, ISiteIdentity site,
    IFormerStates former, TimeProvider time)
{
    /// <summary>Maximum keys per request.</summary>
    private const int Most = 1000;

    /// <summary>More would only wait for the other site and for the stores.</summary>
    private const int AtOnce = 32;

    /// <summary>How long strong state may be unowned: as long as a lost site holds on to it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly MethodInfo ReadShared =
        typeof(ImportDesk).GetMethod(nameof(ReadSharedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>The importable states and their grains.</summary>
    public ImportableStates List() => new(site.Site, former.Sites,
    [
        .. from grain in sources.Classes
           let type = types.GetGrainType(grain).ToString()
           from state in sources.Of(grain)
           orderby type, state.Name
           select new ImportableState(
               type, grain.Name, state.Name, state.Provider, state.StoredAs,
               state.Storage is not null || sources.Unlisted(state) is not null),
    ]);

    /// <summary>The keys of the grains that have state in this site's storages.</summary>
    /// <exception cref="InvalidRequestException">There are no such grains, or a storage cannot list them.</exception>
    public async IAsyncEnumerable<StoredKey> ListKeysAsync(string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var keys = new GrainKeys(Find(name));
        if (sources.Of(Find(name)).Select(sources.Unlisted).FirstOrDefault(what => what is not null) is { } unlisted)
            throw StoredKeys.Silent(unlisted);
        foreach (var source in sources.Of(Find(name)))
            await foreach (var key in sources.ListAsync(source, isUnattended: false, cancellationToken))
                yield return key with { Key = keys.Show(key.Key)! };
    }

    /// <summary>Records an operator's word that all grains of a type are imported, so that new ones need this site no more.</summary>
    /// <exception cref="ActiveActiveException">Nothing was recorded; safe to repeat.</exception>
    public async Task<ImportableStates> CompleteAsync(string name)
    {
        ImportSource[] states = [.. sources.Of(Find(name))];
        // What a replicated grain has imported here would be lost with this site.
        if (states.Any(state => state.Attribute is ReplicatedStateAttribute) && !await Settling.WaitAsync(grains, time, Patience))
            throw new SiteUnavailableException($"the imports of site {site.Site} have not reached all sites. Run it again.");
        await own.ChangeAsync(import => states.Aggregate(import, (next, state) => next.With(state.Key, ImportRecord.Done)));
        return List();
    }

    /// <summary>Makes grains import their former state.</summary>
    /// <exception cref="InvalidRequestException">There are no such grains; none was touched.</exception>
    public async Task<ImportResult> ImportAsync(string name, IReadOnlyCollection<string> keys, CancellationToken cancellationToken)
    {
        if (keys.Count > Most) throw new InvalidRequestException("keys", $"got {keys.Count} keys: send at most {Most} at once.");
        var (type, readable, began) = (types.GetGrainType(Find(name)), new GrainKeys(Find(name)), time.GetTimestamp());
        var (taken, empty, failed) = (0, new ConcurrentBag<string>(), new ConcurrentBag<FailedImport>());
        ImportSource[] states = [.. sources.Of(Find(name))];
        RequestContext.Set(ImportedStates.Mark, true);
        await Parallel.ForEachAsync(
            keys, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (key, _) =>
        {
            try
            {
                if (!readable.TryRead(key, out var id)) failed.Add(new(key, $"no grain of type {type} has such a key."));
                else if (await ImportAsync(GrainId.Create(type, id), states, began, cancellationToken)) Interlocked.Increment(ref taken);
                else empty.Add(key);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                failed.Add(new(key, error.Message));
            }
        });
        return new(taken, empty.Count, [.. failed], [.. empty]);
    }

    private async Task<bool> ImportAsync(GrainId grain, ImportSource[] states, long began, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var isThere = !Array.TrueForAll(states, IsPlain) && await grains.GetGrain<IImportExtension>(grain).Import();
                foreach (var state in states.Where(IsPlain))
                    isThere |= await (Task<bool>)ReadShared.MakeGenericMethod(state.Type).Invoke(this, [state, grain])!;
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

    /// <summary>Whether reading imports it, so that none of the grain's code has to run.</summary>
    private static bool IsPlain(ImportSource state) => state is { Kind: ImportKind.Declared, IsTransactional: false };

    private async Task<bool> ReadSharedAsync<T>(ImportSource state, GrainId grain)
    {
        var read = new GrainState<T>();
        await services.GetRequiredKeyedService<IGrainStorage>(state.Provider).ReadStateAsync(state.Name, grain, read);
        return read.RecordExists;
    }

    private Type Find(string name)
    {
        Type[] classes = [.. sources.Classes];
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
}

/// <summary>What a site can import.</summary>
/// <param name="Site">The site.</param>
/// <param name="Sites">All sites that may have state.</param>
/// <param name="States">The states.</param>
internal sealed record ImportableStates(SiteId Site, IReadOnlyList<SiteId> Sites, IReadOnlyList<ImportableState> States)
{
    /// <summary>Tells the command that this silo has <see cref="ImportDesk.CompleteAsync"/>.</summary>
    public bool RecordsCompletion { get; } = true;
}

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
/// <param name="EmptyKeys">The keys of those with no state.</param>
internal sealed record ImportResult(int Taken, int Empty, IReadOnlyList<FailedImport> Failed, IReadOnlyList<string> EmptyKeys);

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
