using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>
/// Replicated state of one site for gateways and operators. Answered by whichever silo the call reaches, for the whole site. Key 0.
/// </summary>
/// <remarks>No method's cost grows with the number of grains. A site without replicated state throws
/// <see cref="SiteUnavailableException"/>.</remarks>
[Alias("aa.IReplicationGrain")]
public interface IReplicationGrain : IGrainWithIntegerKey
{
    /// <summary>The site's replication status; at most a second old.</summary>
    [AlwaysInterleave, Alias("GetReport")]
    Task<ReplicationReport> GetReportAsync();

    /// <summary>A page of the digests of a partition's grains.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after"><see cref="DigestPage.Next"/> of the page before; empty for the first page.</param>
    /// <exception cref="InvalidRequestException">There is no such partition.</exception>
    [AlwaysInterleave, Alias("GetDigests")]
    Task<DigestPage> GetDigestsAsync(int partition, string after);

    /// <summary>A page of the parked events of the site, by partition and id.</summary>
    /// <param name="after"><see cref="ParkedPage.Next"/> of the page before; empty for the first page.</param>
    /// <param name="most">Maximum page size; 1 to <see cref="ParkedPage.MaxEvents"/>.</param>
    /// <exception cref="InvalidRequestException"><paramref name="after"/> is not a valid cursor, or <paramref name="most"/> is out of
    /// range.</exception>
    [AlwaysInterleave, Alias("ListParked")]
    Task<ParkedPage> ListParkedAsync(string after, int most);

    /// <summary>Retries a parked event the same way as on arrival. Once applied, it is no longer parked. Safe to repeat.</summary>
    /// <exception cref="InvalidRequestException">There is no such partition.</exception>
    [AlwaysInterleave, Alias("Replay")]
    Task<ParkedResult> ReplayAsync(int partition, string id);

    /// <summary>Drops a parked event. Its change is lost at this site unless it arrives another way, so the sites may diverge.</summary>
    /// <exception cref="InvalidRequestException">There is no such partition.</exception>
    [AlwaysInterleave, Alias("Drop")]
    Task<ParkedResult> DropAsync(int partition, string id);

    /// <summary>
    /// Compares a partition with another site now, and exchanges differences until both match. Takes at most about 5 s; progress made by
    /// then is kept.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="peer">The other site.</param>
    /// <exception cref="InvalidRequestException">There is no such partition or no such other site.</exception>
    [AlwaysInterleave, ResponseTimeout("00:00:10"), Alias("Repair")]
    Task<RepairResult> RepairAsync(int partition, SiteId peer);

    /// <summary>The registered and removed sites of replicated state, according to this site's store.</summary>
    [AlwaysInterleave, Alias("ListSites")]
    Task<IReadOnlyList<RegisteredSite>> ListSitesAsync();

    /// <summary>Registers a new or previously removed site; all data is compared with it. Safe to repeat.</summary>
    /// <param name="site">The site.</param>
    /// <param name="by">Who decided it.</param>
    /// <param name="reason">Why.</param>
    /// <returns>The sites in the store afterwards.</returns>
    [AlwaysInterleave, Alias("RegisterSite")]
    Task<IReadOnlyList<RegisteredSite>> RegisterSiteAsync(SiteId site, string by, string reason);

    /// <summary>Removes a site: from now on, tombstones are deleted without its confirmation.</summary>
    /// <inheritdoc cref="RegisterSiteAsync"/>
    /// <exception cref="ConflictException">It is the called site itself, or is not registered.</exception>
    [AlwaysInterleave, Alias("RemoveSite")]
    Task<IReadOnlyList<RegisteredSite>> RemoveSiteAsync(SiteId site, string by, string reason);
}

/// <summary>Digests of some grains of a partition, in an order that is the same in all sites.</summary>
/// <param name="Items">The digests.</param>
/// <param name="Next">Where the next page begins; null when this is the last.</param>
[GenerateSerializer, Immutable, Alias("aa.DigestPage")]
public sealed record DigestPage([property: Id(0)] IReadOnlyList<StateDigest> Items, [property: Id(1)] string? Next)
{
    /// <summary>Number of partitions of replicated state.</summary>
    public const int Partitions = 64;
}

/// <summary>A page of a site's parked events, by partition and id.</summary>
/// <param name="Items">The events.</param>
/// <param name="Next">Where the next page begins; null when this is the last.</param>
[GenerateSerializer, Immutable, Alias("aa.ParkedPage")]
public sealed record ParkedPage([property: Id(0)] IReadOnlyList<ParkedEntry> Items, [property: Id(1)] string? Next)
{
    /// <summary>Maximum page size.</summary>
    public const int MaxEvents = 100;
}

/// <summary>A store's record of whether a site takes part in replicated state.</summary>
/// <param name="Site">The site.</param>
/// <param name="IsRegistered">Whether it does. If so, no tombstone is deleted until it has confirmed.</param>
/// <param name="At">Since when, by the recorder's clock.</param>
/// <param name="By">Who decided it: the silo that found the site in its configuration, or an operator.</param>
/// <param name="Reason">Why.</param>
[GenerateSerializer, Immutable, Alias("aa.RegisteredSite")]
public sealed record RegisteredSite(
    [property: Id(0)] SiteId Site, [property: Id(1)] bool IsRegistered, [property: Id(2)] DateTimeOffset At, [property: Id(3)] string By,
    [property: Id(4)] string Reason);

/// <summary>An event that could not be applied.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Id">Its id within the partition.</param>
/// <param name="Origin">Site that shipped it.</param>
/// <param name="Grain">The grain it is for, <c>type/key</c>; empty when the event could not be read.</param>
/// <param name="State">Name of the state within the grain; empty likewise.</param>
/// <param name="Reason">Why it was parked.</param>
/// <param name="At">When it was parked.</param>
/// <param name="Offset">Its offset in the origin's hub.</param>
/// <param name="Bytes">Its size.</param>
[GenerateSerializer, Immutable, Alias("aa.ParkedEntry")]
public sealed record ParkedEntry(
    [property: Id(0)] int Partition, [property: Id(1)] string Id, [property: Id(2)] string Origin, [property: Id(3)] string Grain,
    [property: Id(4)] string State,
    [property: Id(5)] string Reason, [property: Id(6)] DateTimeOffset At, [property: Id(7)] long Offset, [property: Id(8)] int Bytes);

/// <summary>
/// A site's digest of one state of one grain. The encoding is canonical, so it is equal in two sites exactly when both have merged the same
/// writes.
/// </summary>
/// <param name="Grain">Type and key, <c>type/key</c>.</param>
/// <param name="State">Name of the state.</param>
/// <param name="Hash">SHA-256 of the encoded state, as 64 hexadecimal digits.</param>
[GenerateSerializer, Immutable, Alias("aa.StateDigest")]
public sealed record StateDigest([property: Id(0)] string Grain, [property: Id(1)] string State, [property: Id(2)] string Hash);
