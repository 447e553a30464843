namespace ActiveActive;

/// <summary>
/// Gives each grain of a class one activation across all sites, in the site that owns its group. It starts no call and no timer
/// tick without a lease (S14), and is otherwise an ordinary Orleans grain.
/// </summary>
/// <remarks>Its stored states and reminders become strong state, so that they follow it. <see cref="SharingOptions"/> does the same for
/// classes that cannot be changed.</remarks>
[AttributeUsage(AttributeTargets.Class)]
public sealed class GlobalSingleInstanceAttribute : Attribute;

/// <summary>What a grain with one activation across the sites can ask about its ownership.</summary>
public static class GrainOwnershipExtensions
{
    /// <summary>
    /// The token to send with each write to a database of the grain's own, which must reject a lower epoch than it has seen. A call that
    /// began under the lease may still be running when another site has taken over.
    /// </summary>
    /// <exception cref="ActiveActiveException">This activation has no lease now.</exception>
    /// <exception cref="InvalidOperationException">The grain exists in each site, or is still being constructed.</exception>
    public static FencingToken GetFencingToken(this IGrainBase grain) => LeaseOf(grain).Token;

    /// <summary>Cancelled when this activation ceases to be the one, so that its work can stop.</summary>
    /// <remarks>Also when the lease lapses. An activation that has asked for this token then ends, where others are suspended.</remarks>
    /// <exception cref="InvalidOperationException">The grain exists in each site, or is still being constructed.</exception>
    public static CancellationToken GetOwnershipLost(this IGrainBase grain) => LeaseOf(grain).OwnershipLost;

    private static IGrainLease LeaseOf(IGrainBase grain)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return grain.GrainContext.GetComponent<IGrainLease>() ?? throw new InvalidOperationException(
            $"{grain.GetType()} exists in each site, so it has no owner: mark it [GlobalSingleInstance].");
    }
}

/// <summary>The lease under which an activation runs; a component of its context.</summary>
internal interface IGrainLease
{
    FencingToken Token { get; }

    CancellationToken OwnershipLost { get; }
}
