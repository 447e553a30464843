using System.ComponentModel;

namespace ActiveActive.Silo;

/// <summary>Section <c>Silo</c>: who this silo is and where it listens.</summary>
public sealed class SiloOptions
{
    /// <summary>Id of the site. Required.</summary>
    [Description("id of the site, e.g. a")]
    public string Site { get; set; } = "";

    /// <summary>Name of the silo, unique in the installation; when it is not set, made of machine and port. At most 150 characters, the width of its column.</summary>
    [Description("name of this silo, unique in the installation, e.g. a-1; else made of the machine's and Silo:SiloPort")]
    public string Name { get; set; } = "";

    /// <summary>Constant for the life of the data: part of every store key.</summary>
    [Description("constant for the life of the data: part of every store key; the same in both sites")]
    public string ServiceId { get; set; } = "shop";

    /// <summary>Orleans cluster of this site; when it is not set, made of <see cref="ServiceId"/> and <see cref="Site"/>.</summary>
    [Description("Orleans cluster of this site; else made of Silo:ServiceId and Silo:Site")]
    public string ClusterId { get; set; } = "";

    /// <summary>IP address under which other silos and gateways reach the silo; it listens there, too.</summary>
    [Description("IP address under which other silos and gateways reach this one; it listens there, too")]
    public string Address { get; set; } = "127.0.0.1";

    /// <summary>
    /// IP address the silo listens on when it is reached under one that is not its own, as behind the published ports of a container:
    /// <c>0.0.0.0</c> is every address. Empty: <see cref="Address"/>.
    /// </summary>
    [Description("IP address to listen on instead, where Silo:Address is that of a host in front: 0.0.0.0 is every address")]
    public string ListenAddress { get; set; } = "";

    /// <summary>Port for the other silos; 11111 when it is not set.</summary>
    [Description("Orleans port for the other silos; else 11111")]
    public int? SiloPort { get; set; }

    /// <summary>Port for Orleans clients; 30000 when it is not set.</summary>
    [Description("Orleans port for clients; else 30000")]
    public int? GatewayPort { get; set; }

    /// <summary>Where health, metrics, dashboard and faults are served.</summary>
    [Description("listener of /healthz, /readyz, /metrics, /dashboard/, /faults/*")]
    public string OperationsUrl { get; set; } = "http://127.0.0.1:8081";

    /// <summary>File with the key of dashboard and faults; made when it does not exist. Empty: both answer 401.</summary>
    [Description("file with the key that the dashboard and the fault endpoints ask for; made, readable by its owner "
        + "only, when it does not exist")]
    public string OperationsKeyFile { get; set; } = "";

    /// <summary>
    /// How long a call to a grain may take before its caller gives up: 500 ms to 5 min. Longer than detection and repair of a lost silo, or
    /// a call that could have been repaired fails; short enough that a stuck store shows.
    /// </summary>
    [Description("how long a grain call may take before its caller gives up")]
    public TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Grains whose place in the cluster a silo remembers, so that a call need not ask for it: 100 to 10 million. Orleans sets aside room
    /// for all of them at the start.
    /// </summary>
    [Description("grains whose place in the cluster a silo remembers; memory is reserved at start")]
    public int RememberedPlaces { get; set; } = 1_000_000;

    /// <summary>How long a graceful shutdown may take before the process ends anyway: 1 s to 5 min.</summary>
    [Description("how long a graceful shutdown may take")]
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Fills in the defaults that can be derived.</summary>
    internal void FillIn()
    {
        SiloPort ??= 11111;
        GatewayPort ??= 30000;
        if (Name.Length == 0) Name = $"{Environment.MachineName.ToLowerInvariant()}-{SiloPort}";
        if (ClusterId.Length == 0) ClusterId = $"{ServiceId}-{Site}";
    }
}
