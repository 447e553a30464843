using System.Runtime.CompilerServices;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Dns;
using ActiveActive.Gateway.Hosting;

// Forwards types that moved to ActiveActive.Gateway, so that old programs still load.
[assembly: TypeForwardedTo(typeof(AuditEntry))]
[assembly: TypeForwardedTo(typeof(AuditOutcome))]
[assembly: TypeForwardedTo(typeof(AuditPage))]
[assembly: TypeForwardedTo(typeof(ClusterOptions))]
[assembly: TypeForwardedTo(typeof(DnsOptions))]
[assembly: TypeForwardedTo(typeof(DrillOptions))]
[assembly: TypeForwardedTo(typeof(GatewayOptions))]
[assembly: TypeForwardedTo(typeof(MembershipOptions))]
[assembly: TypeForwardedTo(typeof(ScheduledDrillOptions))]
[assembly: TypeForwardedTo(typeof(TestingOptions))]
[assembly: TypeForwardedTo(typeof(WorldOptions))]
