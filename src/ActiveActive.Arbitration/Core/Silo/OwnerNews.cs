using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>A group's record as a silo last had it from the arbiter.</summary>
/// <param name="Group">The group.</param>
/// <param name="Record">Its record.</param>
/// <param name="Session">The session of its holder; null if the silo knows none.</param>
internal sealed record OwnerNews(GroupId Group, GroupRecord Record, ArbiterEntry? Session);
