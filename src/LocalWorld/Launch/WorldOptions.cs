namespace ActiveActive.LocalWorld.Launch;

/// <summary>The user's options for a world.</summary>
internal sealed record WorldOptions
{
    /// <summary>Profile of Garnet, SQLite and the small Raft arbiter: nothing but the .NET SDK is needed.</summary>
    public const string Embedded = "embedded";

    /// <summary>Profile of redis-server, PostgreSQL and etcd, from installed packages.</summary>
    public const string Services = "services";

    /// <summary>The service id of the shop, whose silo runs unless another is named.</summary>
    public const string Shop = "shop";

    /// <summary>Maximum silos per site.</summary>
    public const int MaxSilos = 9;

    /// <summary>Maximum stores per site.</summary>
    public const int MaxStores = 4;

    /// <summary>The sites; null for those of the folder, or the usual two.</summary>
    public IReadOnlyList<string>? Sites { get; init; }

    /// <summary>
    /// Silos of each site, 1 to <see cref="MaxSilos"/>. Fewer than three cannot tell a cut-off silo from a lost majority.
    /// </summary>
    public int Silos { get; init; } = 3;

    /// <summary>Service id: part of every store's keys, so never changed for the same data. Empty: the data's, or the silo's.</summary>
    public string ServiceId { get; init; } = Shop;

    /// <summary>Folder of the world's data.</summary>
    public string Data { get; init; } = ".world";

    /// <summary>How long to wait for another launcher to release the folder; by default that is an error.</summary>
    public TimeSpan FolderPatience { get; init; }

    /// <summary><see cref="Embedded"/> or <see cref="Services"/>.</summary>
    public string Profile { get; init; } = Embedded;

    /// <summary>The kind of each site's store that was named, as <see cref="StoreKinds"/> reads it.</summary>
    public string Store { get; init; } = "";

    /// <summary>The kind of hub that was named, one of <see cref="HubKinds"/>; empty for none.</summary>
    public string Hub { get; init; } = "";

    /// <summary>Stores of each site, unless its folder has more.</summary>
    public int Stores { get; init; } = 1;

    /// <summary>First port of the world's block; null to choose a free block.</summary>
    public int? Port { get; init; }

    /// <summary>Extra settings for all silos, besides the generated ones, e.g. <c>Replication:TombstoneAge</c>.</summary>
    public IReadOnlyDictionary<string, string> SiloSettings { get; init; } = new Dictionary<string, string>(
        StringComparer.OrdinalIgnoreCase);

    /// <summary>The same for all gateways, e.g. <c>Gateway:AttemptTimeout</c>.</summary>
    public IReadOnlyDictionary<string, string> GatewaySettings { get; init; } = new Dictionary<string, string>(
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether silos are started externally, e.g. from an editor, with the settings the world writes for them.</summary>
    public bool OwnSilos { get; init; }

    /// <summary>Whether another tool runs the world from a printed plan, with its own silo and gateway programs.</summary>
    public bool OnlyPlanned { get; init; }

    /// <summary>The silo program; null for the one built beside this program.</summary>
    public string? SiloProgram { get; init; }

    /// <summary>Whether replication is left out if <see cref="SiloProgram"/> needs none. Chaos needs it for its own grains.</summary>
    public bool StartsOnlyWhatIsUsed { get; init; }

    /// <summary>The gateway program; null for the one built beside this program.</summary>
    public string? GatewayProgram { get; init; }

    /// <summary>The hub program; null for the one built beside this program.</summary>
    public string? HubProgram { get; init; }

    /// <summary>Throughput units of each site's hub; null for no limit.</summary>
    public int? HubThroughputUnits { get; init; }

    /// <summary>The arbiter program; null for the one built beside this program.</summary>
    public string? ArbiterProgram { get; init; }

    /// <summary>Folder with alert rules and routes, laid out as <c>deploy</c>; null for the supplied ones.</summary>
    public string? AlertsFolder { get; init; }

    /// <summary>A backup that is restored before the silos start; null for none.</summary>
    public string? Restore { get; init; }

    /// <summary>The startup timeout.</summary>
    public TimeSpan StartWithin { get; init; } = TimeSpan.FromSeconds(170);
}
