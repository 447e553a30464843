using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Silo;

/// <summary>Keeps grain state in the site's store.</summary>
internal static class StoreHosting
{
    public const string RedisName = "redis";

    public static ISiloBuilder AddSiteStore(this ISiloBuilder silo, StoreOptions options)
    {
        var password = PasswordFile.Follow("Store:PasswordFile", options.PasswordFile, "the store", keepsSpaces: true);
        SiteConnections.AddTo(silo.Services);
        // All users of the site's store connect the same way.
        silo.Services.AddOptions<RedisStrongStoreOptions>().PostConfigure<SiteConnections>((strong, connections) =>
        {
            strong.ConfigureClient = connections.For("Store", options);
            strong.CurrentPassword = password;
            strong.Declared = options.Durability;
            strong.Claim = options.Claim;
        });
        silo.Services.AddOptions<ReplicationOptions>().PostConfigure<SiteConnections>((replicated, connections) =>
        {
            replicated.Store.Connection.ConfigureClient = connections.For("Store", options);
            replicated.Store.Connection.CurrentPassword = password;
            replicated.Store.Connection.Declared = options.Durability;
            replicated.Store.Connection.Provider = options.Provider;
            replicated.Store.Connection.Claim = options.Claim;
        });
        options.Hosting.AddSiteStates(silo, options, password);
        silo.Services.AddHealthChecks().AddCheck<StoreHealthCheck>("store", tags: [OwnHealthChecks.Tag]);
        DefaultStorage.AddTo(silo.Services);
        return silo;
    }

    /// <summary>Keeps strong state there too. <see cref="ShardHosting"/> does that for several stores.</summary>
    public static ISiloBuilder AddStrongStore(this ISiloBuilder silo, StoreOptions store)
    {
        if (store.Shards.Count == 0) store.Hosting.AddStrongStore(silo, store);
        return silo;
    }
}

/// <summary>How a silo uses one kind of store.</summary>
internal interface IStoreHosting
{
    /// <summary>What grains may call the site's store, besides the default.</summary>
    string[] StorageNames { get; }

    /// <inheritdoc cref="IStoreProvider.AddressOf"/>
    StoreAddress AddressOf(string connectionString);

    /// <summary>Adds <see cref="ISiteNotes"/>, <see cref="ISiteKeys"/>, and what <see cref="DefaultStorage"/> needs.</summary>
    void AddSiteStates(ISiloBuilder silo, StoreOptions options, Func<string>? password);

    void AddStrongStore(ISiloBuilder silo, StoreOptions options);
}

/// <summary>Healthy while the site's store answers and takes writes.</summary>
internal sealed class StoreHealthCheck(ISiteNotes store, TimeProvider time, StoreStandings? standings = null) : IHealthCheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (standings?.OfFirst is { Trouble: { } trouble } standing)
            return HealthCheckResult.Unhealthy($"the site's store {trouble}. To do: {standing.Remedy}.");
        try
        {
            await store.PingAsync().WaitAsync(Patience, time, cancellationToken);
            // Still ready: the other sites reach the remaining stores through this silo.
            return standings?.Worst is { Trouble: not null } further
                ? HealthCheckResult.Degraded($"the site's store {further.Trouble}. To do: {further.Remedy}.") : HealthCheckResult.Healthy();
        }
        catch (Exception error) when (error is StoreException || StoreFailures.IsOfTheStore(error))
        {
            return HealthCheckResult.Unhealthy(error is StoreException ? error.Message : $"the store at {store.Address} does not answer.");
        }
    }
}
