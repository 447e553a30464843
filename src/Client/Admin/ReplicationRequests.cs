namespace ActiveActive.Client.Admin;

/// <summary>Which parked events to replay or drop.</summary>
/// <param name="Site">The site that parked them.</param>
/// <param name="Partition">Partition of one event; null for all.</param>
/// <param name="Id">Id of one event; null for all.</param>
/// <param name="After">For all: the cursor from the previous response; empty at first.</param>
public sealed record ParkedActRequest(string Site, int? Partition, string? Id, string? After);

/// <summary>Which discarded value to reapply.</summary>
/// <param name="Grain">The grain, <c>type/key</c>.</param>
/// <param name="State">Name of the state within the grain.</param>
/// <param name="Id">The conflict.</param>
public sealed record ConflictReplayRequest(string Grain, string State, string Id);

/// <summary>The body of a repair request.</summary>
/// <param name="Site">Site that compares itself with the others.</param>
/// <param name="Partition">The one partition; null for all.</param>
/// <param name="From">For all: the cursor from an earlier response.</param>
public sealed record RepairRequest(string Site, int? Partition, int? From);
