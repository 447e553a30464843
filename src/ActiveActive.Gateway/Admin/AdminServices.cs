using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Conflicts;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Failover;
using ActiveActive.Gateway.Admin.History;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin;

/// <summary>The admin listener's services.</summary>
internal static class AdminServices
{
    private static readonly TimeSpan ControlTimeout = TimeSpan.FromSeconds(15);

    public static void AddAdminServices(this IServiceCollection services, GatewaySettings settings, GatewayFiles files)
    {
        services.AddSingleton(settings).AddSingleton(files);
        services.AddSingleton<SignOn>().AddSingleton(s => new AdminAccess(settings.Operators, files.Key, s.GetRequiredService<SignOn>()));
        services.AddSingleton(s => new AuditLog(files.AuditFile) { Limits = s.GetService<ILimitLog>() });
        services.AddSingleton(s => new AuditTrail(
            s.GetRequiredService<AuditLog>(), settings.Gateway.Name, s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILogger<AuditTrail>>()));
        services.AddSingleton(s =>
        {
            var keeper = new PolicyKeeper(
                s.GetRequiredService<ITrafficControl>(), s.GetRequiredService<AgreedPolicy>(), new PolicyFile(files.PolicyFile),
                s.GetRequiredService<AuditTrail>(), settings.Sites, settings.Gateway.Name,
                s.GetRequiredService<ILogger<PolicyKeeper>>());
            keeper.Restore();
            return keeper;
        });
        services.AddSingleton<GatewayReporter>().AddSingleton<TrafficReader>().AddSingleton<PolicyExchange>();
        services.AddHostedService(s => s.GetRequiredService<PolicyExchange>());
        services.AddHostedService<PolicyFollower>();
        services.AddSingleton<TrafficWatch>();
        services.AddHostedService<ShiftDriver>();
        services.AddSingleton<FailoverWatch>().AddSingleton<FailoverMetrics>().AddSingleton<FailoverDriver>();
        services.AddHostedService(s => s.GetRequiredService<FailoverDriver>());
        if (settings.Control is { } control)
            services.AddSingleton(_ => new ControlClient(control, () => files.ControlKey!.Text, ControlTimeout));
        services.AddSingleton(
            s => new SupervisedWorld(s.GetService<ControlClient>(), settings.World.File, s.GetRequiredService<ILogger<SupervisedWorld>>()));
        services.AddSingleton<ClusterMembers>().AddSingleton<WorldReader>().AddSingleton<ReplicationSites>().AddSingleton<OwnershipSites>()
            .AddSingleton<ConflictSites>();
        services.AddHostedService<TakeOverAudit>();
        services.AddSingleton<HistoryRecorder>().AddHostedService(s => s.GetRequiredService<HistoryRecorder>());
        services.AddSingleton(settings.Drills).AddSingleton<AdminAddress>().AddSingleton<DrillLibrary>().AddSingleton<DrillBoard>()
            .AddSingleton<DrillMetrics>().AddSingleton<DrillHands>().AddSingleton<DrillFaults>().AddSingleton<ClientFaults>()
            .AddSingleton<DrillVerification>().AddSingleton<DrillNewKeys>().AddSingleton<DrillCleanup>().AddSingleton<DrillDesk>();
        // The desk stops first, and with it the running drill.
        services.AddHostedService<DrillWatch>().AddHostedService(s => s.GetRequiredService<DrillDesk>());
        Checkup.AddTo(services);
        services.AddSingleton<IConcernSource, IssuerConcerns>().AddSingleton<SiteCheckups>().AddSingleton<DoctorReader>();
        services.AddSingleton<ApplicationCheckups>().AddHostedService<DoctorMetrics>();
    }
}
