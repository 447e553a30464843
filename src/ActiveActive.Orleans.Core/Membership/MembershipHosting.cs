using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Puts the silo into the cluster of its site.</summary>
internal static class MembershipHosting
{
    private const string Section = "Membership";

    /// <summary>Twice as long as Orleans lets a silo try to join.</summary>
    private static readonly TimeSpan LeastDefunctAfter = 2 * new ClusterMembershipOptions().MaxJoinAttemptTime;

    public static ISiloBuilder UseSiteMembership(this ISiloBuilder silo, MembershipOptions options, InMemorySite? memory)
    {
        silo.Services.AddHealthChecks().AddCheck<MembershipHealthCheck>("membership", tags: [OwnHealthChecks.Tag]);
        // Out-of-process clients need a table they can read. With neither, the application configures its own Orleans membership provider.
        if (options.ConnectionString.Length > 0) silo.UseDatabase(MembershipDialect.Create(options.Invariant, options.ConnectionString));
        else if (memory is not null) silo.Services.AddSingleton<IMembershipTable>(memory.Members);
        silo.Services.AddMembershipDefaults(options);
        return silo;
    }

    /// <summary>The application's own <see cref="ClusterMembershipOptions"/> win over these, wherever it sets them.</summary>
    public static void AddMembershipDefaults(this IServiceCollection services, MembershipOptions options)
    {
        var defaults = new ConfigureOptions<ClusterMembershipOptions>(o =>
        {
            o.ProbeTimeout = options.ProbeTimeout;
            o.NumMissedProbesLimit = options.MissedProbes;
            o.NumVotesForDeathDeclaration = options.Votes;
            o.TableRefreshTimeout = options.TableRefresh;
            o.IAmAliveTablePublishTimeout = options.Heartbeat;
            // By default Orleans keeps rows for an hour regardless of other settings, and rows beyond 25 for less.
            var kept = options.DefunctAfter < LeastDefunctAfter ? LeastDefunctAfter : options.DefunctAfter;
            o.DefunctSiloExpiration = o.DefunctSiloMinimumRetention = kept;
            o.DefunctSiloCleanupPeriod = kept;
        });
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ClusterMembershipOptions>>(defaults));

        // Orleans withholds a vote if any message came within MaxProbeTimeout x NumMissedProbesLimit. By default that is a minute, in
        // which every call that waits for a frozen silo's grains would time out.
        services.PostConfigure<ClusterMembershipOptions>(o =>
        {
            if (o.ProbeTimeout == options.ProbeTimeout && !HasMaxProbeTimeout(o)) o.MaxProbeTimeout = o.ProbeTimeout;
        });
    }

    /// <summary>Checks that a membership provider exists, once the application has configured the silo.</summary>
    /// <exception cref="Operations.ConfigurationException">There is none.</exception>
    public static void RequireMembership(this IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType == typeof(IMembershipTable)))
            throw new Operations.ConfigurationException("Membership:ConnectionString", "",
                "no membership database is configured. Set one, or add your own clustering provider: AddActiveActiveSilo(silo => "
                + "silo.Use...Clustering(...)).");
    }

    /// <summary>Until it is set, the maximum follows the probe timeout.</summary>
    private static bool HasMaxProbeTimeout(ClusterMembershipOptions options)
    {
        var before = options.MaxProbeTimeout;
        options.ProbeTimeout += TimeSpan.FromTicks(1);
        var isSet = options.MaxProbeTimeout == before;
        options.ProbeTimeout -= TimeSpan.FromTicks(1);
        return isSet;
    }

    private static void UseDatabase(this ISiloBuilder silo, MembershipDialect dialect)
    {
        silo.Services.AddSingleton(dialect).AddSingleton<MembershipSchema>();
        silo.UseAdoNetClustering(o =>
        {
            o.Invariant = dialect.Invariant;
            o.ConnectionString = dialect.ConnectionString;
        });
        // A service, so that it is disposed of with the silo.
        silo.Services.AddKeyedSingleton(Section, (services, _) =>
        {
            var builder = new NpgsqlDataSourceBuilder(dialect.ConnectionString);
            services.GetRequiredService<SiteConnections>().For(Section)(builder);
            return builder.Build();
        });
        silo.Services.AddOptions<AdoNetClusteringSiloOptions>().PostConfigure<IServiceProvider>((o, services) =>
        {
            if (dialect.Invariant == MembershipDialect.PostgreSql && services.GetRequiredService<SiteConnections>().ChangesPostgreSql)
                o.DataSource ??= services.GetRequiredKeyedService<NpgsqlDataSource>(Section);
            // Orleans takes only one of the two.
            if (o.DataSource is not null) o.ConnectionString = null!;
        });
    }
}

/// <summary>Healthy while the membership table lists this silo as active.</summary>
internal sealed class MembershipHealthCheck(ISiloStatusOracle oracle) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(oracle.CurrentStatus == SiloStatus.Active
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy($"this silo is {oracle.CurrentStatus} in its cluster, not {SiloStatus.Active}."));
}
