using System.Diagnostics.CodeAnalysis;
using System.Net;
using ActiveActive.Operations;
using Microsoft.Extensions.Options;

namespace ActiveActive.SiteLink;

/// <summary>Options of the site link: section <c>SiteLink</c>, completed by the host with its identity.</summary>
/// <remarks>Validated together at start-up; a broken rule names key, value and remedy.</remarks>
public sealed class SiteLinkOptions
{
    /// <summary>The local site. Set by the host; must match the certificate.</summary>
    public string Site { get; set; } = "";

    /// <summary>Silo name, unique in the installation, e.g. <c>a-1</c>. Set by the host. Spreads silos over a peer's endpoints.</summary>
    public string Name { get; set; } = "";

    /// <summary>The installation. Set by the host. A peer of another service id is refused, even with a good certificate.</summary>
    public string ServiceId { get; set; } = "";

    /// <summary>
    /// <c>https://host:port</c> to listen on; host is an IP address, <c>localhost</c> or <c>*</c>. Empty (default) switches the link off.
    /// </summary>
    public string ListenUrl { get; set; } = "";

    /// <summary>PEM file of this silo's certificate, followed by any intermediates.</summary>
    public string CertificateFile { get; set; } = "";

    /// <summary>PEM file of its private key, without a password.</summary>
    public string PrivateKeyFile { get; set; } = "";

    /// <summary>PEM file of the authorities (one or more) that peer certificates must chain to. Nothing else is trusted.</summary>
    public string AuthorityFile { get; set; } = "";

    /// <summary>The endpoints of each other site, <c>https://host:port</c>: its silos, or a load balancer in front of them.</summary>
    public IDictionary<string, IList<string>> Peers { get; } = new Dictionary<string, IList<string>>(StringComparer.Ordinal);

    /// <summary>Whether <see cref="ISiteLinkFaults"/> may be used. Default false. Set by the host from <c>Faults:Enabled</c>.</summary>
    public bool FaultsEnabled { get; set; }

    /// <summary>A lasting delay in each direction. Set by the host from <c>Faults:LinkDelay</c>.</summary>
    internal TimeSpan Distance { get; set; }

    /// <summary>Maximum payload in bytes: 1 KiB to 64 MiB, default 16 MiB. The lower of both ends applies.</summary>
    /// <remarks>Nothing is allocated by it. A payload is one message, which must cross within <see cref="KeepAliveTimeout"/>.</remarks>
    public int MaxPayloadBytes { get; set; } = 16 << 20;

    /// <summary>
    /// Maximum bytes of queued requests per message: 4 KiB to 4 MiB, default 128 KiB. Larger saves CPU under load; smaller keeps a short
    /// request from waiting behind many others.
    /// </summary>
    public int MaxBatchBytes { get; set; } = 128 << 10;

    /// <summary>Maximum calls in flight to one peer: 1 to 65,535, default 60,000. Further calls fail at once.</summary>
    /// <remarks>The stores of strong state have 4,096 of their own, and as many bytes again. So more than 61,440 counts as that.</remarks>
    public int MaxCallsInFlight { get; set; } = 60_000;

    /// <summary>
    /// Maximum bytes of unsent requests per peer: 1 MiB (or <see cref="MaxPayloadBytes"/>, if less) to 1 GiB, default 64 MiB. Further
    /// calls fail at once. A request that is larger by itself is taken while the queue is not full.
    /// </summary>
    public long MaxQueuedBytes { get; set; } = 64 << 20;

    /// <summary>
    /// Maximum concurrent calls this silo handles per connection: 1 to 65,535, default 60,000. More are rejected as overload.
    /// </summary>
    public int MaxCallsHandled { get; set; } = 60_000;

    /// <summary>Maximum streams to one peer, and per incoming connection: 1 to 1,000, default 64.</summary>
    public int MaxStreams { get; set; } = 64;

    /// <summary>
    /// How many bytes a stream's writer may run ahead: 1 MiB (or <see cref="MaxPayloadBytes"/>, if less) to 256 MiB, default 16 MiB. A
    /// larger payload waits until the queue is empty.
    /// </summary>
    public int StreamQueueBytes { get; set; } = 16 << 20;

    /// <summary>How long one attempt to connect may take, certificates included: 100 ms to 60 s, default 3 s.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Time between pings, which also measure the round trip: 100 ms to 60 s, default 1 s.</summary>
    public TimeSpan KeepAliveInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A connection is replaced after this long with a ping unanswered and no other traffic received: longer than
    /// <see cref="KeepAliveInterval"/>, at most 5 min, default 3 s. Its calls in flight get 15 s more.
    /// </summary>
    public TimeSpan KeepAliveTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Initial backoff after all of a peer's endpoints have failed; doubles up to <see cref="ReconnectMaxDelay"/>. 10 ms to 60 s, default
    /// 100 ms.
    /// </summary>
    public TimeSpan ReconnectMinDelay { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum backoff: at least <see cref="ReconnectMinDelay"/>, at most 5 min, default 2 s.</summary>
    public TimeSpan ReconnectMaxDelay { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a replaced connection may finish its calls before it is closed: 0 to 5 min, default 10 s.</summary>
    public TimeSpan DrainTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a stop waits for the other sites, given that phase's share of its time.</summary>
    internal TimeSpan DrainWithin(TimeSpan share) => share < DrainTimeout ? share : DrainTimeout;

    /// <summary>Whether a request may join what is queued. One that exceeds the queue by itself could otherwise never be sent.</summary>
    internal bool AdmitsToQueue(long queuedBytes, int requestBytes) =>
        requestBytes > MaxQueuedBytes ? queuedBytes < MaxQueuedBytes : queuedBytes + requestBytes <= MaxQueuedBytes;
}

/// <summary>Where the link listens, read from <c>https://host:port</c>.</summary>
/// <param name="Address">Null for <c>localhost</c>: both loopback addresses.</param>
/// <param name="Port">0 lets the system choose (tests).</param>
internal sealed record ListenAddress(IPAddress? Address, int Port)
{
    private const string Prefix = "https://";

    public static bool TryParse(string text, [NotNullWhen(true)] out ListenAddress? listen)
    {
        listen = null;
        if (!text.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)) return false;
        var rest = text[Prefix.Length..].TrimEnd('/');
        var colon = rest.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(rest[(colon + 1)..], out var port)) return false;
        var host = rest[..colon];
        if (host == "localhost" && port != 0) listen = new(null, port);
        else if (host is "*" or "+") listen = new(IPAddress.IPv6Any, port);
        else if (IPAddress.TryParse(host.Trim('[', ']'), out var address)) listen = new(address, port);
        return listen is not null;
    }
}

/// <summary>Validates <see cref="SiteLinkOptions"/>, including rules that span several values.</summary>
internal sealed class SiteLinkOptionsValidator : IValidateOptions<SiteLinkOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, SiteLinkOptions options)
    {
        var problems = new List<string>();
        if (options.ListenUrl.Length == 0)
        {
            if (options.Peers.Count > 0)
                problems.Add(
                    "SiteLink:ListenUrl is empty but SiteLink:Peers has entries: set it to https://host:port of this silo's "
                    + "end, or remove the peers.");
        }
        else
        {
            Identity(options, problems);
            Files(options, problems);
            Addresses(options, problems);
        }

        Limits(options, problems);
        Times(options, problems);
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static void Identity(SiteLinkOptions options, List<string> problems)
    {
        if (!SiteId.TryParse(options.Site, out _))
            problems.Add(
                $"the site link's own site is '{options.Site}': the host must set it to 1 to {SiteId.MaxLength} characters of a-z, 0-9 "
                + $"and '-', beginning with a letter.");
        foreach (var (what, value) in new[] { ("name", options.Name), ("service id", options.ServiceId) })
            if (value.Length is 0 or > 100 || !value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
                problems.Add(
                    $"the site link's {what} is '{value}': the host must set it to 1 to 100 ASCII letters, digits, '-', '_' or '.'.");
    }

    private static void Files(SiteLinkOptions options, List<string> problems)
    {
        foreach (var (key, path, what) in new[]
                 {
                     ("CertificateFile", options.CertificateFile, "this silo's certificate"),
                     ("PrivateKeyFile", options.PrivateKeyFile, "this silo's private key"),
                     ("AuthorityFile", options.AuthorityFile, "the CA that both sites trust"),
                 })
        {
            if (path.Length == 0)
                problems.Add($"SiteLink:{key} is empty: name the PEM file of {what}, or empty SiteLink:ListenUrl to disable the link.");
            else if (!File.Exists(path))
                problems.Add(
                    $"SiteLink:{key} is '{Secrets.Show(key, path)}', which does not exist (working directory "
                    + $"{Environment.CurrentDirectory}): name the PEM file of {what}.");
        }
    }

    private static void Addresses(SiteLinkOptions options, List<string> problems)
    {
        if (!ListenAddress.TryParse(options.ListenUrl, out _))
            problems.Add(
                $"SiteLink:ListenUrl is '{Secrets.Mask(options.ListenUrl)}': use https://host:port with an IP address, 'localhost' or "
                + $"'*' as host and no path.");
        foreach (var (site, endpoints) in options.Peers)
        {
            if (!SiteId.TryParse(site, out _))
                problems.Add(
                    $"SiteLink:Peers:{site} is not a site id: use 1 to {SiteId.MaxLength} characters of a-z, 0-9 and '-', "
                    + $"beginning with a letter.");
            else if (site == options.Site) problems.Add($"SiteLink:Peers:{site} is this silo's own site: list only the other sites.");
            if (endpoints.Count is 0 or > 64) problems.Add($"SiteLink:Peers:{site} has {endpoints.Count} endpoints: give 1 to 64.");
            for (var i = 0; i < endpoints.Count; i++)
                if (!IsEndpoint(endpoints[i]))
                    problems.Add($"SiteLink:Peers:{site}:{i} is '{Secrets.Mask(endpoints[i])}': use https://host:port without a path.");
        }
    }

    private static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme == Uri.UriSchemeHttps && uri.PathAndQuery == "/"
        && uri.UserInfo.Length == 0
        && uri.Port is > 0 and <= IPEndPoint.MaxPort;

    private static void Limits(SiteLinkOptions options, List<string> problems)
    {
        Range(problems, nameof(options.MaxPayloadBytes), options.MaxPayloadBytes, 1 << 10, 64 << 20);
        Range(problems, nameof(options.MaxBatchBytes), options.MaxBatchBytes, 4 << 10, 4 << 20);
        Range(problems, nameof(options.MaxCallsInFlight), options.MaxCallsInFlight, 1, ushort.MaxValue);
        Range(problems, nameof(options.MaxCallsHandled), options.MaxCallsHandled, 1, ushort.MaxValue);
        Range(problems, nameof(options.MaxStreams), options.MaxStreams, 1, 1000);
        var leastQueue = Math.Min(options.MaxPayloadBytes, 1 << 20);
        Range(problems, nameof(options.MaxQueuedBytes), options.MaxQueuedBytes, leastQueue, 1L << 30);
        Range(problems, nameof(options.StreamQueueBytes), options.StreamQueueBytes, leastQueue, 256 << 20);
    }

    private static void Times(SiteLinkOptions options, List<string> problems)
    {
        Range(problems, nameof(options.ConnectTimeout), options.ConnectTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));
        Range(problems, nameof(options.KeepAliveInterval), options.KeepAliveInterval, TimeSpan.FromMilliseconds(100),
            TimeSpan.FromMinutes(1));
        Range(problems, nameof(options.KeepAliveTimeout), options.KeepAliveTimeout, TimeSpan.FromMilliseconds(200),
            TimeSpan.FromMinutes(5));
        Range(problems, nameof(options.ReconnectMinDelay), options.ReconnectMinDelay, TimeSpan.FromMilliseconds(10),
            TimeSpan.FromMinutes(1));
        Range(problems, nameof(options.ReconnectMaxDelay), options.ReconnectMaxDelay, options.ReconnectMinDelay, TimeSpan.FromMinutes(5),
            " (at least SiteLink:ReconnectMinDelay)");
        Range(problems, nameof(options.DrainTimeout), options.DrainTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(5));
        if (options.KeepAliveTimeout <= options.KeepAliveInterval)
            problems.Add(
                $"SiteLink:KeepAliveTimeout is {options.KeepAliveTimeout} and SiteLink:KeepAliveInterval is {options.KeepAliveInterval}: "
                + "the timeout must be longer, ideally twice as long, or a healthy peer is dropped between pings.");
    }

    private static void Range<T>(List<string> problems, string key, T value, T least, T most, string note = "") where T : IComparable<T>
    {
        if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0)
            problems.Add($"SiteLink:{key} is {value}: use {least}{note} to {most}.");
    }
}
