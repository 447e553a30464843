using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive;

/// <summary>Replication status of all sites: the body of <c>GET /admin/replication</c>.</summary>
/// <param name="At">When it was put together, UTC.</param>
/// <param name="Sites">One entry per site, in the order of their ids.</param>
public sealed record ReplicationDocument(DateTimeOffset At, IReadOnlyList<SiteReplication> Sites)
{
    /// <summary>Whether the installation has no replicated state: a site says so, and none reports any.</summary>
    internal bool IsOff => Sites.Any(site => site.IsOff) && Sites.All(site => site.Report is null);
}

/// <summary>One site of a <see cref="ReplicationDocument"/>.</summary>
/// <param name="Site">The site.</param>
/// <param name="Report">Its report; null when it did not answer.</param>
/// <param name="Unknown">Why there is no report; null when there is one.</param>
public sealed record SiteReplication(SiteId Site, ReplicationReport? Report, string? Unknown)
{
    /// <summary>Whether the site has answered that it runs without replicated state. Every release says so in these words.</summary>
    internal bool IsOff => Unknown?.Contains("runs without replicated state", StringComparison.Ordinal) == true;
}

/// <summary>What became of a parked event.</summary>
[GenerateSerializer]
[JsonConverter(typeof(JsonStringEnumConverter<ParkedFate>))]
public enum ParkedFate
{
    /// <summary>No such event is parked.</summary>
    [JsonStringEnumMemberName("not-found")]
    NotFound = 0,

    /// <summary>It is now part of the durable state, and no longer parked.</summary>
    [JsonStringEnumMemberName("applied")]
    Applied = 1,

    /// <summary>It was already part of the durable state, and is no longer parked.</summary>
    [JsonStringEnumMemberName("already-applied")]
    AlreadyApplied = 2,

    /// <summary>It cannot be applied now, and stays parked.</summary>
    [JsonStringEnumMemberName("parked")]
    Parked = 3,

    /// <summary>It was dropped.</summary>
    [JsonStringEnumMemberName("dropped")]
    Dropped = 4,
}

/// <summary>What became of a parked event.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Id">Its id.</param>
/// <param name="Fate">What became of it.</param>
/// <param name="Detail">Its grain and state, and why it is still parked if it is.</param>
[GenerateSerializer, Immutable, Alias("aa.ParkedResult")]
public sealed record ParkedResult(
    [property: Id(0)] int Partition, [property: Id(1)] string Id, [property: Id(2)] ParkedFate Fate, [property: Id(3)] string Detail);

/// <summary>The results of replaying or dropping parked events.</summary>
/// <param name="Items">One entry per event.</param>
/// <param name="Next">Where to continue if there may be more; otherwise null.</param>
public sealed record ParkedResults(IReadOnlyList<ParkedResult> Items, string? Next);

/// <summary>The result of repairing one partition against one other site.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Peer">The other site.</param>
/// <param name="Differences">Grains that differed. May include writes in flight: under load, one site briefly lags the other.</param>
/// <param name="Sent">States the other site has merged.</param>
/// <param name="Received">States merged here.</param>
/// <param name="Refused">States that one site cannot merge now, e.g. written by newer code: those grains still differ.</param>
/// <param name="Bytes">Bytes transferred.</param>
/// <param name="IsComplete">False if time ran out: call again to resume.</param>
[GenerateSerializer, Immutable, Alias("aa.RepairResult")]
public sealed record RepairResult(
    [property: Id(0)] int Partition, [property: Id(1)] SiteId Peer, [property: Id(2)] long Differences, [property: Id(3)] long Sent,
    [property: Id(4)] long Received,
    [property: Id(5)] long Refused, [property: Id(6)] long Bytes, [property: Id(7)] bool IsComplete);

/// <summary>The response to a repair request: the results of comparing some partitions with the other sites.</summary>
/// <param name="Items">One entry per partition and other site.</param>
/// <param name="Next">The partition to continue with; null when done.</param>
public sealed record RepairResults(IReadOnlyList<RepairResult> Items, int? Next);

/// <summary>Serializer contract of the gateways' replication responses: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ReplicationDocument))]
[JsonSerializable(typeof(DigestPage))]
[JsonSerializable(typeof(ParkedPage))]
[JsonSerializable(typeof(ParkedResults))]
[JsonSerializable(typeof(RepairResults))]
[JsonSerializable(typeof(SitesDocument))]
public sealed partial class ReplicationJson : JsonSerializerContext;

/// <summary>
/// Each site's view of which sites take part in replicated state: the body of <c>GET /admin/replication/sites</c> and of changes to it.
/// </summary>
/// <param name="Sites">One entry per site asked, in the order of their ids.</param>
public sealed record SitesDocument(IReadOnlyList<SiteRegister> Sites);

/// <summary>One site's view.</summary>
/// <param name="At">The site asked.</param>
/// <param name="Known">Its view; null if it did not answer or did not carry out the request.</param>
/// <param name="Problem">Why not; null otherwise.</param>
public sealed record SiteRegister(SiteId At, IReadOnlyList<RegisteredSite>? Known, string? Problem);
