using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Puts the silo into the cluster of its site.</summary>
internal static class MembershipHosting
{
    /// <summary>Twice as long as Orleans lets a silo try to join.</summary>
    private static readonly TimeSpan LeastDefunctAfter = 2 * new ClusterMembershipOptions().MaxJoinAttemptTime;

    public static ISiloBuilder UseSiteMembership(this ISiloBuilder silo, MembershipOptions options, InMemorySite? memory)
    {
        silo.Services.AddHealthChecks().AddCheck<MembershipHealthCheck>("membership");
        // Out-of-process clients need a table they can read. With neither, the application configures its own Orleans membership provider.
        if (options.ConnectionString.Length > 0) silo.UseDatabase(MembershipDialect.Create(options.Invariant, options.ConnectionString));
        else if (memory is not null) silo.Services.AddSingleton<IMembershipTable>(memory.Members);
        silo.Configure<ClusterMembershipOptions>(o =>
        {
            o.ProbeTimeout = options.ProbeTimeout;
            // The default is four times ProbeTimeout, and a vote is withheld if any message arrived within MaxProbeTimeout x
            // NumMissedProbesLimit: a frozen silo would stay a member four times as long as configured.
            o.MaxProbeTimeout = options.ProbeTimeout;
            o.NumMissedProbesLimit = options.MissedProbes;
            o.NumVotesForDeathDeclaration = options.Votes;
            o.TableRefreshTimeout = options.TableRefresh;
            o.IAmAliveTablePublishTimeout = options.Heartbeat;
            o.EnableIndirectProbes = true;
            // By default Orleans keeps rows for an hour regardless of other settings, and rows beyond 25 for less.
            var kept = options.DefunctAfter < LeastDefunctAfter ? LeastDefunctAfter : options.DefunctAfter;
            o.DefunctSiloExpiration = o.DefunctSiloMinimumRetention = kept;
            o.DefunctSiloCleanupPeriod = kept;
        });
        return silo;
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

    private static void UseDatabase(this ISiloBuilder silo, MembershipDialect dialect)
    {
        silo.Services.AddSingleton(dialect).AddSingleton<MembershipSchema>();
        silo.UseAdoNetClustering(o =>
        {
            o.Invariant = dialect.Invariant;
            o.ConnectionString = dialect.ConnectionString;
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
