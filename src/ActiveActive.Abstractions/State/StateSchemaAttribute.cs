namespace ActiveActive;

/// <summary>
/// Schema version of a state class, stored in front of the state. State with a newer version than the class is rejected rather than partly
/// read and written back with data missing.
/// </summary>
/// <param name="version">1 to 65535; increase it with every change that older code must not read, but not for new fields with sensible
/// defaults.</param>
/// <remarks>A class without this attribute has version 1.</remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class StateSchemaAttribute(int version) : Attribute
{
    /// <summary>The version.</summary>
    public int Version { get; } = version is >= 1 and <= ushort.MaxValue
        ? version
        : throw new ArgumentOutOfRangeException(nameof(version), version, $"a schema version must be 1 to {ushort.MaxValue}.");
}

/// <summary>
/// A change was rejected because the state, or the result to remember, would not survive serialization. Nothing changed; the message names
/// the member and the remedy.
/// </summary>
[GenerateSerializer, Alias("aa.StateNotKept")]
public sealed class StateNotKeptException(
    string message) : ActiveActiveException(ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, message);

/// <summary>
/// This version cannot read the grain's stored state, and leaves it as it is. Nothing changed; the message says why and what to do.
/// </summary>
[GenerateSerializer, Alias("aa.StateUnreadable")]
public sealed class StateUnreadableException(string message) : ActiveActiveException(ErrorSlugs.Internal, CallOutcome.NotApplied, message);

/// <summary>
/// Marks a number, or a dictionary of numbers, in a replicated state class as a counter: concurrent increments and decrements in two sites
/// add up. A number needs this or <see cref="LatestWinsAttribute"/>.
/// </summary>
/// <remarks>
/// For whole numbers and <see cref="decimal"/>. If the state itself is such a dictionary, put it on the grain's parameter.
/// </remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class AddsUpAttribute : Attribute;

/// <summary>
/// Declares that a number in a replicated state class counts nothing, as a price or an id: of two concurrent writes the later wins, and the
/// other goes to the conflict ledger. A number needs this or <see cref="AddsUpAttribute"/>.
/// </summary>
/// <remarks>
/// On a collection, an object or the grain's parameter, it holds for each number inside that has no <see cref="AddsUpAttribute"/>. Unlike
/// <see cref="OneValueAttribute"/>, it leaves entries and members to merge one by one. It does not change what is stored.
/// </remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class LatestWinsAttribute : Attribute;

/// <summary>
/// Marks a member or class of replicated state as a single value: the later write wins as a whole. Without it, objects merge member by
/// member and collections entry by entry.
/// </summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Class | AttributeTargets.Struct)]
public sealed class OneValueAttribute : Attribute;

/// <summary>
/// Declares that per-site state is intended. A grain with Orleans' own <c>[PersistentState]</c> exists in every site, each with its own
/// independent state. A silo warns about such state at startup unless this attribute is on the grain class or the state's constructor
/// parameter.
/// </summary>
/// <remarks>It also exempts the class or the state from <see cref="SharingOptions"/>.</remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Parameter)]
public sealed class SiteLocalAttribute : Attribute;
