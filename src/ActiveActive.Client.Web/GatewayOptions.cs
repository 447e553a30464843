using System.ComponentModel;

namespace ActiveActive.Gateway.Hosting;

/// <summary>Section <c>Gateway</c>: this gateway's identity, listeners and concurrency limits.</summary>
public sealed class GatewayOptions
{
    /// <summary>Id of the local site. Required.</summary>
    [Description("id of this gateway's site, e.g. a")]
    public string Site { get; set; } = "";

    /// <summary>Name of the gateway, unique in the installation. Required.</summary>
    [Description("name of this gateway, unique in the installation, e.g. gateway-a")]
    public string Name { get; set; } = "";

    /// <summary>Constant for the life of the data; the same as in the silos. By default <c>Orleans:ServiceId</c>.</summary>
    [Description("constant for the life of the data; the same as in the silos; default: Orleans' service id")]
    public string ServiceId { get; set; } = Orleans.Configuration.ClusterOptions.DefaultServiceId;

    /// <summary>Listener of the HTTP contract.</summary>
    [Description("listener of the HTTP contract")]
    public string PublicUrl { get; set; } = "http://127.0.0.1:8080";

    /// <summary>PEM certificate of an <c>https</c> <see cref="PublicUrl"/>; empty for the one in section <c>Tls</c>.</summary>
    [Description("PEM file of the certificate presented to callers; by default Tls:CertificateFile")]
    public string PublicCertificateFile { get; set; } = "";

    /// <summary>Its private key; empty when it is in the same file.</summary>
    [Description("PEM file of its private key, unless that is in the same file")]
    public string PublicPrivateKeyFile { get; set; } = "";

    /// <summary>Whether the public listener serves <c>/metrics</c>, too. The admin listener always does.</summary>
    [Description("serve /metrics on the public listener too, as earlier releases did")]
    public bool PublicMetrics { get; set; }

    /// <summary>Listener of the admin endpoints and the console.</summary>
    [Description("listener of the admin endpoints and the console; keep it on loopback or a private network")]
    public string AdminUrl { get; set; } = "http://127.0.0.1:8090";

    /// <summary>Listener of the dashboard of this site's cluster; empty switches it off.</summary>
    [Description("listener of this site's Orleans dashboard; empty disables it")]
    public string DashboardUrl { get; set; } = "";

    /// <summary>File with the admin key; created if missing. Required: the admin listener never works without a key.</summary>
    [Description("file with the admin key; created if missing, readable only by its owner")]
    public string AdminKeyFile { get; set; } = "";

    /// <summary>Folder for the traffic policy and the audit log. Required.</summary>
    [Description("folder for the traffic policy and the audit log")]
    public string DataFolder { get; set; } = "";

    /// <summary>The other gateways' admin listeners, under any names; the traffic policy is exchanged with them.</summary>
    [Description("admin listeners of the other gateways, one key each, e.g. Gateway:Peers:gateway-b=http://10.0.0.2:8090")]
    public Dictionary<string, string> Peers { get; set; } = [];

    /// <summary>
    /// The application's web servers by site, separated by commas. A gateway forwards to them what none of its own routes takes.
    /// </summary>
    [Description("the application's web servers by site, e.g. Gateway:Application:a=https://silo-a-1:8080,https://silo-a-2:8080")]
    public Dictionary<string, string> Application { get; set; } = [];

    /// <summary>Concurrent requests; 1 to 100,000. A higher value absorbs bursts, but lets a slow site tie up more memory.</summary>
    [Description("maximum concurrent requests; more are queued")]
    public int MaxConcurrentRequests { get; set; } = 1024;

    /// <summary>Requests queued beyond the concurrent ones; 0 to 100,000. Further requests get a 429.</summary>
    [Description("maximum queued requests; more get a 429")]
    public int MaxQueuedRequests { get; set; } = 1024;

    /// <summary>Open connections of each listener; 1 to 100,000.</summary>
    [Description("maximum open connections per listener")]
    public int MaxConnections { get; set; } = 10_000;

    /// <summary>
    /// Timeout of one attempt of a grain call, after which its outcome is unknown; 100 ms to 5 min. Reads and idempotent calls are then
    /// retried. With the default, writes and calls to strong state wait for a slow silo until <see cref="CallTimeout"/>.
    /// </summary>
    [Description("how long one attempt of a grain call may take before its outcome counts as unknown")]
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Timeout of a grain call across all attempts; from <see cref="AttemptTimeout"/> to 5 min. Keep it longer than detecting and
    /// recovering from a lost silo takes, or recoverable calls fail.
    /// </summary>
    [Description("how long a grain call may take, including retries")]
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Probe timeout; 50 ms to 60 s. A few consecutive timeouts mark the site down. A lower value detects a frozen site sooner, but
    /// mistakes a busy site for a frozen one.
    /// </summary>
    [Description("how long a site may take to answer a health probe")]
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// CPU utilization of a site's machines above which some of its calls spill over to other sites; 0.1 to 1, where 1 means never. If the
    /// sites share machines, moving calls frees nothing.
    /// </summary>
    [Description("how busy a site's machines may be before some of its calls spill over to other sites; 1: never")]
    public double BusyLimit { get; set; } = 0.9;

    /// <summary>
    /// How long a stopping gateway keeps serving after it reports not ready; 0 to 5 min. Set it longer than load balancers need to notice.
    /// </summary>
    [Description("how long a stopping gateway reports 'not ready' but keeps serving, so that load balancers notice")]
    public TimeSpan LeaveTime { get; set; }

    /// <summary>Name of a cookie that carries the session for browsers, which do not echo headers; empty for none.</summary>
    [Description("name of a cookie that carries the session for browsers; empty for none")]
    public string SessionCookie { get; set; } = "";

    /// <summary>Networks of the proxies whose <c>X-Forwarded-For</c> is trusted, separated by commas.</summary>
    [Description("networks of trusted proxies, e.g. 10.0.0.0/8: their X-Forwarded-For gives the caller's address")]
    public string TrustedProxies { get; set; } = "";

    /// <summary>File with the public keys (JWKS) of the issuer of callers' tokens; empty: no claims are known.</summary>
    [Description("file with the public keys (JWKS) of callers' tokens, for traffic rules about claims and tenants")]
    public string TokenKeysFile { get; set; } = "";

    /// <summary>The audience that tokens must have; empty: any.</summary>
    [Description("required audience of callers' tokens; empty accepts any")]
    public string TokenAudience { get; set; } = "";

    /// <summary>How long a graceful shutdown waits for requests in flight; 1 s to 5 min.</summary>
    [Description("how long a graceful shutdown waits for requests in progress")]
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(30);
}
