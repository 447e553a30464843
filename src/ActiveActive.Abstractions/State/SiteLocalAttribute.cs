namespace ActiveActive;

/// <summary>
/// Declares that per-site state is intended. A grain with Orleans' own <c>[PersistentState]</c> exists in every site, each with its own
/// independent state. A silo warns about such state at startup unless this attribute is on the grain class or the state's constructor
/// parameter.
/// </summary>
/// <remarks>It only suppresses the warning. Data that all sites share belongs in replicated or strong state.</remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Parameter)]
public sealed class SiteLocalAttribute : Attribute;
