namespace ActiveActive.Arbitration;

/// <summary>The two arbiters of an installation with a far site.</summary>
/// <param name="City">The one that usually decides.</param>
/// <param name="Far">The far site's own.</param>
internal sealed record ArbiterPair(IArbiter City, IArbiter Far);
