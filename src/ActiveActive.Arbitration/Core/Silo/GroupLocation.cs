using System.ComponentModel;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Where a call for a group should go, as one silo knows it.</summary>
/// <param name="Whereabouts">What is known.</param>
/// <param name="Holder">Who holds it; null unless <see cref="GroupWhereabouts.Here"/> or <see cref="GroupWhereabouts.Elsewhere"/>.</param>
/// <param name="Epoch">The epoch of this information: of two answers, the later wins.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupLocation(GroupWhereabouts Whereabouts, SiloIncarnation? Holder, Epoch Epoch);

/// <summary>What a silo knows of where a group is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum GroupWhereabouts
{
    /// <summary>Held by this silo; it may be recovering, draining, or waiting for a late renewal.</summary>
    Here = 0,

    /// <summary>Held by another silo whose session is alive, or which is still waited for.</summary>
    Elsewhere = 1,

    /// <summary>Held by nobody, or by a silo that shows no sign of life.</summary>
    Nobody = 2,

    /// <summary>The arbiter has been silent for the length of a lease.</summary>
    ArbiterSilent = 3,

    /// <summary>The arbiter knows no such group: the installation has not been created, or has fewer groups.</summary>
    NotCreated = 4,
}
