// Released programs look for these types here.
using System.Runtime.CompilerServices;

[assembly: TypeForwardedTo(typeof(ActiveActive.Gateway.Clusters.ClusterOptions))]
[assembly: TypeForwardedTo(typeof(ActiveActive.Gateway.Clusters.MembershipOptions))]
[assembly: TypeForwardedTo(typeof(ActiveActive.Gateway.Hosting.GatewayOptions))]
[assembly: TypeForwardedTo(typeof(ActiveActiveClient))]
