namespace ActiveActive;

/// <summary>
/// Marks a number, or a dictionary of numbers, in a replicated state class as a counter: concurrent increments and decrements in two sites
/// add up. Without it, the later value wins.
/// </summary>
/// <remarks>For whole numbers and <see cref="decimal"/>.</remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class AddsUpAttribute : Attribute;

/// <summary>
/// Marks a member or class of replicated state as a single value: the later write wins as a whole. Without it, objects merge member by
/// member and collections entry by entry.
/// </summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Class)]
public sealed class OneValueAttribute : Attribute;
