using System.ComponentModel;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>A command from a silo's ownership logic.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record OwnershipOutput;

/// <summary>
/// List everything below <see cref="OwnershipKeys.Root"/>, linearizably; the answer goes to <see cref="SiloOwnership.OnRead"/>.
/// </summary>
/// <param name="Request">Names the request.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadOwnership(long Request) : OwnershipOutput;

/// <summary>Commit a transaction; the outcome goes to <see cref="SiloOwnership.OnCommit"/>. Never repeat it.</summary>
/// <param name="Request">Names the request.</param>
/// <param name="Transaction">The transaction.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommitOwnership(long Request, ArbiterTransaction Transaction) : OwnershipOutput;

/// <summary>Make a small durable write to the local store; success goes to <see cref="SiloOwnership.OnStoreWritten"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProbeStore : OwnershipOutput;

/// <summary>The silo now holds a group: execute the holder's outputs.</summary>
/// <param name="Holder">The holder.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HoldGroup(GroupHolder Holder) : OwnershipOutput;

/// <summary>Another silo should hold a group: deactivate its grains, then call <see cref="SiloOwnership.HandOver"/>.</summary>
/// <param name="Group">The group.</param>
/// <param name="To">This site, or the home site.</param>
internal sealed record RebalanceGroup(GroupId Group, SiteId To) : OwnershipOutput;

/// <summary>The session is over and this incarnation with it; the silo needs a new one, with a new nonce.</summary>
/// <param name="Reason">Why.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record IncarnationEnded(CloseReason Reason) : OwnershipOutput;

/// <summary>A group's roster has grains that will not be given up: deactivate its residents, then hand it to this same silo.</summary>
internal sealed record RenewEpoch(GroupId Group) : OwnershipOutput;

/// <summary>No incarnation of this silo can ever hold a group: end the process.</summary>
internal sealed record RefuseSilo(string Reason) : OwnershipOutput;
