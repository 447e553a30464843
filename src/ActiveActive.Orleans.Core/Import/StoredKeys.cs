using ActiveActive.Store;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Lists the grains that have state in a storage.</summary>
internal sealed class StoredKeys(ISiteKeys site, IEnumerable<IKeyLister> listers)
{
    /// <exception cref="InvalidRequestException">This storage cannot list its keys.</exception>
    public IAsyncEnumerable<StoredKey> ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken) =>
        storage switch
        {
            MovingStorage moving =>
                ListAsync(moving.Own, wanted, cancellationToken).Concat(ListSiteStoreAsync($"{wanted.Grain}/", $"/{wanted.State}")),
            StateClassStorage or SiteGrainStorage => ListSiteStoreAsync($"{wanted.Grain}/", $"/{wanted.State}"),
            _ => listers.Select(lister => lister.ListAsync(storage, wanted, cancellationToken)).FirstOrDefault(keys => keys is not null)
                ?? throw Silent($"the storage '{wanted.Storage}' is a {storage.GetType().Name}, which{Lacking(storage)}"),
        };

    /// <summary>What stands between two parts of <c>type/key/state</c>, for each such record in the site's store.</summary>
    public IAsyncEnumerable<StoredKey> ListSiteStoreAsync(string before, string after) =>
        site.ListAsync(before, after).Select(name => new StoredKey(name[before.Length..^after.Length]));

    /// <summary>Whether a database has any state of this service; null if it cannot tell.</summary>
    public async Task<bool?> HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken)
    {
        var own = MovingStorage.Unwrap(storage);
        try
        {
            var asking = listers.Select(lister => lister.HasStatesAsync(own, name, cancellationToken)).FirstOrDefault(t => t is not null);
            return asking is null ? null : await asking || (storage is MovingStorage && await HasSiteStatesAsync(cancellationToken));
        }
        catch (InvalidRequestException)
        {
            return null;
        }
    }

    /// <summary>Whether the site's store has any record of the application.</summary>
    public ValueTask<bool> HasSiteStatesAsync(CancellationToken cancellationToken) =>
        ListSiteStoreAsync("", "").AnyAsync(record => IsApplications(record.Key), cancellationToken);

    /// <summary>Whether a name that begins with a grain's type is not one of the platform's.</summary>
    public static bool IsApplications(string name) =>
        !name.StartsWith("aa.", StringComparison.Ordinal) && !name.StartsWith(DatabaseMarks.Name, StringComparison.Ordinal);

    /// <inheritdoc cref="IKeyLister.DatabaseOf"/>
    public object? DatabaseOf(IGrainStorage? storage, string name) => listers
        .Select(lister => lister.DatabaseOf(MovingStorage.Unwrap(storage), name)).FirstOrDefault(place => place is not null);

    /// <inheritdoc cref="IKeyLister.TableOf"/>
    public StateTable? TableOf(IGrainStorage storage, string name, string state) =>
        listers.Select(lister => lister.TableOf(storage, name, state)).FirstOrDefault(table => table is not null);

    public static InvalidRequestException Silent(string storage) =>
        new("storage", $"{storage} cannot list its grains: list them with --keys FILE, one key per line.");

    /// <summary>Whether a storage has a lister that this silo lacks.</summary>
    public static bool LacksPackage(Type storage) =>
        storage.Assembly.GetName().Name is "Orleans.Persistence.AdoNet" or "Orleans.Persistence.AzureStorage"
        && !SiloPackages.Has(Packages.Import);

    private static string Lacking(IGrainStorage storage) =>
        LacksPackage(storage.GetType()) ? $" without the package {Packages.Import}" : "";
}

/// <summary>Key of a grain that has state in a storage.</summary>
/// <param name="Key">The key, as Orleans writes it.</param>
/// <param name="IsSure">Whether the storage keeps the key unaltered.</param>
internal sealed record StoredKey(string Key, bool IsSure = true);
