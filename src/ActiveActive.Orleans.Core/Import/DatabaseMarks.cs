using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Shows that two sites reach one database: one writes a row with a random key through its provider, and the other reads it through its
/// own. Addresses would not do, since one name can lead to another server in each site.
/// </summary>
internal sealed class DatabaseMarks(SiteProviders providers, ProviderReader reader, TimeProvider time)
{
    /// <summary>The name of the state, and the type of its grain.</summary>
    public const string Name = "activeactive-mark";

    /// <summary>A database that is away must not hold up the grains that no longer need it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <exception cref="Exception">Whatever the provider throws: it may be read-only, or know only the application's classes.</exception>
    public async Task<Guid> WriteAsync(string provider)
    {
        var id = Guid.NewGuid();
        reader.BeginDirectUse(typeof(DatabaseMark));
        await StorageOf(provider).WriteStateAsync(Name, GrainOf(id), new GrainState<DatabaseMark>(new() { Id = id }))
            .WaitAsync(Patience, time);
        return id;
    }

    /// <returns>Null if the provider has not answered.</returns>
    public async Task<bool?> FindAsync(string provider, Guid id)
    {
        if (!CanHave(provider)) return false;
        try
        {
            var found = await reader.ReadAsync<DatabaseMark>(StorageOf(provider), new(provider, Name, GrainOf(id)))
                .WaitAsync(Patience, time);
            return found?.State?.Id == id;
        }
        catch (Exception error) when (error is SiteUnavailableException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>A provider for transactions alone takes no row, and may keep the same name's data elsewhere.</summary>
    public bool CanHave(string provider) =>
        providers.IsDatabase(provider) && !providers.IsSiteStore(provider) && reader.TransactionalOf(provider) is null;

    private static GrainId GrainOf(Guid id) => new(GrainType.Create(Name), GrainIdKeyExtensions.CreateGuidKey(id));

    private IGrainStorage StorageOf(string provider) =>
        MovingStorage.Unwrap(providers.DurableOf(provider))!;
}

/// <summary>The one row that a site writes to an old database. Stored: do not change names or types.</summary>
[GenerateSerializer, Alias("aa.DatabaseMark")]
internal sealed class DatabaseMark
{
    [Id(0)]
    public Guid Id { get; set; }
}
