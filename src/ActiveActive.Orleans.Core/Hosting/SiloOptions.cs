using System.ComponentModel;

namespace ActiveActive.Silo;

/// <summary>Section <c>Silo</c>: who this silo is and where it listens.</summary>
public sealed class SiloOptions
{
    /// <summary>Id of the site. Required.</summary>
    [Description("site id, e.g. a")]
    public string Site { get; set; } = "";

    /// <summary>Unique in the installation; by default from machine and port. At most 150 characters, its column's width.</summary>
    [Description("silo name, unique in the installation, e.g. a-1; default: derived from the machine name and Silo:SiloPort")]
    public string Name { get; set; } = "";

    /// <summary>Constant for the life of the data: part of every store key. By default the application's in Orleans.</summary>
    [Description("part of every store key, so fixed for the life of the data; the same in both sites; default: Orleans' service id")]
    public string ServiceId { get; set; } = Orleans.Configuration.ClusterOptions.DefaultServiceId;

    /// <summary>This site's Orleans cluster; by default derived from <see cref="ServiceId"/> and <see cref="Site"/>.</summary>
    [Description("this site's Orleans cluster id; default: derived from Silo:ServiceId and Silo:Site")]
    public string ClusterId { get; set; } = "";

    /// <summary>IP address at which other silos and gateways reach the silo, and on which it listens.</summary>
    [Description("IP address that this silo listens on and advertises to other silos and gateways")]
    public string Address { get; set; } = "127.0.0.1";

    /// <summary>
    /// IP address to listen on if it differs from the advertised one, as behind a container's published ports: <c>0.0.0.0</c> means all
    /// addresses. Empty: <see cref="Address"/>.
    /// </summary>
    [Description("IP address to listen on instead, if Silo:Address belongs to a host in front; 0.0.0.0 for all")]
    public string ListenAddress { get; set; } = "";

    /// <summary>Port for the other silos; 11111 when it is not set.</summary>
    [Description("Orleans silo-to-silo port; default: 11111")]
    public int? SiloPort { get; set; }

    /// <summary>Port for Orleans clients; 30000 when it is not set.</summary>
    [Description("Orleans client port; default: 30000")]
    public int? GatewayPort { get; set; }

    /// <summary>Where health, metrics, dashboard and faults are served.</summary>
    [Description("listener for /healthz, /readyz, /metrics, /dashboard/, /faults/*")]
    public string OperationsUrl { get; set; } = "http://127.0.0.1:8081";

    /// <summary>File with the key for dashboard and faults; created if missing. Empty: both respond 401.</summary>
    [Description("file with the key for the dashboard and the fault endpoints; created with owner-only access if missing")]
    public string OperationsKeyFile { get; set; } = "";

    /// <summary>
    /// Timeout of a grain call: 500 ms to 5 min. Keep it longer than detecting and recovering from a lost silo takes, or recoverable calls
    /// fail; and short enough to expose a stuck store.
    /// </summary>
    [Description("timeout for a grain call; default: the application's in Orleans")]
    public TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Number of grain locations a silo caches to save lookups: 100 to 10 million. Orleans reserves memory for all of them at start.
    /// </summary>
    [Description("number of grain locations a silo caches; memory is reserved at start")]
    public int RememberedPlaces { get; set; } = 1_000_000;

    /// <summary>How long a graceful shutdown may take before the process ends anyway: 1 s to 5 min.</summary>
    [Description("timeout for a graceful shutdown; 2 min with Sharing:Default=Strong")]
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The cluster id of a site for which none is set. Gateways derive the same.</summary>
    internal string ClusterOf(string serviceId) => $"{serviceId}-{Site}";

    /// <summary>Fills in the defaults that can be derived.</summary>
    internal void FillIn()
    {
        SiloPort ??= 11111;
        GatewayPort ??= 30000;
        if (Name.Length == 0) Name = $"{Environment.MachineName.ToLowerInvariant()}-{SiloPort}";
        if (ClusterId.Length == 0) ClusterId = ClusterOf(ServiceId);
    }
}
