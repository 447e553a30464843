using Orleans;

namespace ActiveActive;

/// <summary>One ownership group, answered by its holder. The key is the number of the group.</summary>
/// <remarks>Called in a cluster that does not hold the group it throws <see cref="NotOwnerException"/>.</remarks>
[Alias("aa.IStrongGroupGrain")]
public interface IStrongGroupGrain : IGrainWithIntegerKey
{
    /// <summary>The group as its holder knows it.</summary>
    [Alias("Get")]
    Task<GroupOwnership> GetAsync();

    /// <summary>
    /// Planned handover to a live silo of another site: the group's grains end their calls and deactivate, and the holder records the new
    /// one. Calls that come meanwhile wait for it.
    /// </summary>
    /// <param name="to">A site whose store is in the in-sync set.</param>
    /// <returns>The group once another silo holds it.</returns>
    /// <exception cref="ConflictException">The site is not in the in-sync set or has no live silo, or the holder kept the group; nothing
    /// changed.</exception>
    [Alias("HandOver"), ResponseTimeout("00:02:00")]
    Task<GroupOwnership> HandOverAsync(SiteId to);
}

/// <summary>What is recorded of one ownership group, as the answering silo knows it.</summary>
/// <param name="Group">The group.</param>
/// <param name="Epoch">Number of the holder's term; rises with every change of holder.</param>
/// <param name="OwnerSite">The holder's site; none when nobody holds it.</param>
/// <param name="OwnerSilo">The holder's silo by name; empty when nobody holds it.</param>
/// <param name="InSync">The stores that have every acknowledged write: only their sites may take over.</param>
/// <param name="InSyncVersion">Rises with every change of the set.</param>
/// <param name="PreferredSite">Where the group should be.</param>
/// <param name="IsOwnerLive">Whether the holder's session was seen to renew within its lease.</param>
/// <param name="IsServedHere">Whether the answering silo reads and writes it now.</param>
/// <param name="LeaseRemaining">How much longer the answering silo may serve it without another renewal; zero unless it holds it.</param>
/// <param name="TakeOver">The last forced take-over; null when there was none.</param>
[GenerateSerializer, Immutable, Alias("aa.GroupOwnership")]
public sealed record GroupOwnership(
    [property: Id(0)] GroupId Group,
    [property: Id(1)] long Epoch,
    [property: Id(2)] SiteId OwnerSite,
    [property: Id(3)] string OwnerSilo,
    [property: Id(4)] IReadOnlyList<InSyncStore> InSync,
    [property: Id(5)] long InSyncVersion,
    [property: Id(6)] SiteId PreferredSite,
    [property: Id(7)] bool IsOwnerLive,
    [property: Id(8)] bool IsServedHere,
    [property: Id(9)] TimeSpan LeaseRemaining,
    [property: Id(10)] TakeOverReport? TakeOver = null)
{
    /// <summary>
    /// A state that has refused operations in the last minute because it remembers too many results. Only the holder knows; else null.
    /// </summary>
    [Id(11)]
    public string? FullState { get; init; }

    /// <summary>What a far site lacks of it. Only the holder knows; else null.</summary>
    [Id(12)]
    internal CityLoss? Loss { get; init; }
}

/// <summary>A store that has every acknowledged write of a group, as recorded at the arbiter.</summary>
/// <param name="Site">Whose store.</param>
/// <param name="Incarnation">Its incarnation.</param>
[GenerateSerializer, Immutable, Alias("aa.InSyncStore")]
public sealed record InSyncStore([property: Id(0)] SiteId Site, [property: Id(1)] string Incarnation);

/// <summary>
/// An operator's action at the arbiter: taking a group from its holder, for a store that may lack writes (<c>take-over</c>) or to compare
/// the stores (<c>repair</c>).
/// </summary>
/// <param name="Epoch">The epoch it led to.</param>
/// <param name="At">When, by the operator's clock; null when it was not recorded.</param>
/// <param name="By">Who.</param>
/// <param name="Reason">Why, in the operator's words.</param>
/// <param name="ExpectedEpoch">The epoch the group was at.</param>
/// <param name="InSync">The stores that had every acknowledged write, with their sites: writes only they had may be lost.</param>
[GenerateSerializer, Immutable, Alias("aa.TakeOverReport")]
public sealed record TakeOverReport(
    [property: Id(0)] long Epoch,
    [property: Id(1)] DateTimeOffset? At,
    [property: Id(2)] string By,
    [property: Id(3)] string Reason,
    [property: Id(4)] long ExpectedEpoch,
    [property: Id(5)] IReadOnlyList<string> InSync);
