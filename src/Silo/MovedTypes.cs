using System.Runtime.CompilerServices;
using ActiveActive.Silo;

// Forwards types that moved to ActiveActive.Orleans, so that old programs still load.
[assembly: TypeForwardedTo(typeof(ArbiterOptions))]
[assembly: TypeForwardedTo(typeof(ConnectionFault))]
[assembly: TypeForwardedTo(typeof(ConnectionGate))]
[assembly: TypeForwardedTo(typeof(FaultOptions))]
[assembly: TypeForwardedTo(typeof(HubLogin))]
[assembly: TypeForwardedTo(typeof(HubSection))]
[assembly: TypeForwardedTo(typeof(MembershipOptions))]
[assembly: TypeForwardedTo(typeof(ReplicationSection))]
[assembly: TypeForwardedTo(typeof(SiloOptions))]
[assembly: TypeForwardedTo(typeof(SiloSettings))]
[assembly: TypeForwardedTo(typeof(StateSerializer))]
[assembly: TypeForwardedTo(typeof(StoredStateException))]
[assembly: TypeForwardedTo(typeof(StoreOptions))]
[assembly: TypeForwardedTo(typeof(StreamsSection))]
[assembly: TypeForwardedTo(typeof(StrongSection))]
