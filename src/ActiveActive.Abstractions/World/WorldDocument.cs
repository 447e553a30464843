using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.World;

/// <summary>
/// What runs where: the body of <c>GET /admin/world</c> and of <c>world.json</c>, which the local world publishes beside its data.
/// A snapshot; never edited in place.
/// </summary>
public sealed record WorldDocument
{
    /// <summary>Version of this shape; 1.</summary>
    public int Version { get; init; } = 1;

    /// <summary>Constant across restarts of one installation; part of the store keys.</summary>
    public string ServiceId { get; init; } = "";

    /// <summary><c>embedded</c> or <c>services</c> in the local world; <c>deployed</c> elsewhere.</summary>
    public string Profile { get; init; } = "deployed";

    /// <summary>True once both clusters have answered since the start of this world.</summary>
    public bool Ready { get; init; }

    /// <summary>When this snapshot was taken, UTC.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The sites.</summary>
    public IReadOnlyList<WorldSite> Sites { get; init; } = [];

    /// <summary>All silos of all sites.</summary>
    public IReadOnlyList<WorldProcess> Silos { get; init; } = [];

    /// <summary>All gateways of all sites.</summary>
    public IReadOnlyList<WorldProcess> Gateways { get; init; } = [];

    /// <summary>Members of the arbiter.</summary>
    public IReadOnlyList<WorldProcess> Arbiters { get; init; } = [];

    /// <summary>Stores, one or more per site.</summary>
    public IReadOnlyList<WorldProcess> Stores { get; init; } = [];

    /// <summary>Hubs (event logs), one or more per site.</summary>
    public IReadOnlyList<WorldProcess> Hubs { get; init; } = [];
}

/// <summary>One site of the world.</summary>
public sealed record WorldSite
{
    /// <summary>Id of the site.</summary>
    public required string Site { get; init; }

    /// <summary>Orleans cluster id of the site in this run.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary><c>up</c>, <c>degraded</c> (some processes missing), <c>down</c> or <c>unknown</c>.</summary>
    public string Status { get; init; } = WorldStatus.Unknown;

    /// <summary>Address of the site's Orleans dashboard; null when it has none.</summary>
    public string? Dashboard { get; init; }
}

/// <summary>One process of the world.</summary>
public sealed record WorldProcess
{
    /// <summary>The <see cref="Name"/> of the far site's arbiter, which is no member of the city's.</summary>
    internal const string FarArbiter = "far-arbiter";

    /// <summary>Id of its site; empty for a process of no site, such as the arbiter's witness.</summary>
    public string Site { get; init; } = "";

    /// <summary>Unique name within the world, e.g. <c>a-1</c>, <c>gateway-a</c>, <c>store-b</c>.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// What serves it: <c>silo</c>, <c>gateway</c>, <c>garnet</c>, <c>redis</c>, <c>postgres</c>, <c>arbiter</c>, <c>etcd</c> …
    /// </summary>
    public string Kind { get; init; } = "";

    /// <summary>Process id on this machine; null when it runs elsewhere or not at all.</summary>
    public int? Pid { get; init; }

    /// <summary>Main address: <c>host:port</c>, or a URL where it speaks HTTP.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>Address of its health, metrics and fault endpoints, or of the admin listener of a gateway; null when it has none.</summary>
    public string? OperationsUrl { get; init; }

    /// <summary>One of <see cref="WorldStatus"/>.</summary>
    public string Status { get; init; } = WorldStatus.Unknown;

    /// <summary>How often the supervisor has restarted it.</summary>
    public int Restarts { get; init; }
}

/// <summary>Serializer contract of <see cref="WorldDocument"/> and of the fault commands: camel case, indented.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(WorldDocument))]
[JsonSerializable(typeof(FaultRequest))]
[JsonSerializable(typeof(FaultStatus))]
[JsonSerializable(typeof(IReadOnlyList<FaultStatus>))]
public sealed partial class WorldJson : JsonSerializerContext;

/// <summary>States of sites and processes as operators read them. Never renamed.</summary>
public static class WorldStatus
{
    /// <summary>Running and answering.</summary>
    public const string Up = "up";

    /// <summary>A site with missing processes, or a process that is running but not serving.</summary>
    public const string Degraded = "degraded";

    /// <summary>Started, not answering yet.</summary>
    public const string Starting = "starting";

    /// <summary>Halted by a fault on command.</summary>
    public const string Paused = "paused";

    /// <summary>Cut off from its peers by a fault on command.</summary>
    public const string Partitioned = "partitioned";

    /// <summary>Not running.</summary>
    public const string Down = "down";

    /// <summary>Not reported.</summary>
    public const string Unknown = "unknown";
}
