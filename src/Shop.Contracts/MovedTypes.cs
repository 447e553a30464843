using System.Runtime.CompilerServices;
using Shop.Contracts;

// Forwards types that moved to ActiveActive.Drills, so that old programs still load.
[assembly: TypeForwardedTo(typeof(IPlainRegisterGrain))]
[assembly: TypeForwardedTo(typeof(IReplicatedCounterGrain))]
[assembly: TypeForwardedTo(typeof(IReplicatedSetGrain))]
[assembly: TypeForwardedTo(typeof(IStrongRegisterGrain))]
[assembly: TypeForwardedTo(typeof(PlainRegister))]
[assembly: TypeForwardedTo(typeof(ReplicatedCounter))]
[assembly: TypeForwardedTo(typeof(ReplicatedSet))]
[assembly: TypeForwardedTo(typeof(StrongRegister))]
