using Microsoft.Extensions.Options;

namespace ActiveActive.Traffic;

/// <summary>Configures the multi-cluster client.</summary>
public sealed class MultiClusterClientOptions
{
    private readonly List<ClusterRegistration> _clusters = [];

    /// <summary>The caller's own site. Required, and one of the clusters.</summary>
    public SiteId HomeSite { get; set; }

    /// <summary>The clusters, in the order added.</summary>
    public IReadOnlyList<ClusterRegistration> Clusters => _clusters;

    /// <summary>
    /// Whether calls follow the traffic policy that operators set for all gateways: rules, drains and shifts. Default false: they follow
    /// what this program sets through <see cref="ITrafficControl"/>. Requires silos with strong state, whose arbiter stores the policy.
    /// </summary>
    public bool FollowPolicy { get; set; }

    /// <summary>When sites count as up or down.</summary>
    public SiteHealthOptions Health { get; } = new();

    /// <summary>
    /// Timeout of one attempt, after which its outcome is unknown. Default 3 s; 100 ms to 5 min. A method's own <c>[ResponseTimeout]</c>
    /// takes precedence.
    /// </summary>
    /// <remarks>Unless it is set, a write or a call to strong state goes on until <see cref="CallTimeout"/> while its site keeps its
    /// connections. Orleans checks for timeouts once a second, so an attempt may take a second longer.</remarks>
    public TimeSpan AttemptTimeout
    {
        get;
        set
        {
            field = value;
            WaitsForSlowSilos = false;
        }
    } = TimeSpan.FromSeconds(3);

    /// <summary>Whether <see cref="AttemptTimeout"/> has not been set.</summary>
    internal bool WaitsForSlowSilos { get; private set; } = true;

    internal TimeSpan LongestAttempt => WaitsForSlowSilos ? CallTimeout : AttemptTimeout;

    /// <summary>
    /// Overall timeout of a call; it cuts the last attempt short. Default 30 s; at least <see cref="AttemptTimeout"/>, at most 10 min.
    /// </summary>
    /// <remarks>Must be one attempt longer than a cluster takes to evict a frozen silo (about 20 s), or idempotent calls give up
    /// just before they would succeed.</remarks>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum attempts per call, including those that found no site to send to. Default 10; 1 to 100.</summary>
    /// <remarks>With backoff (25 ms, doubling up to 800 ms, after every site was tried) ten attempts at one site take about 3 s: longer
    /// than a cluster needs to move the grains of a killed silo.</remarks>
    public int MaxAttempts { get; set; } = 10;

    /// <summary>Retry budget for all calls, as a fraction of the calls in the last ten seconds. Default 0.2; 0 to 10.</summary>
    public double RetryRatio { get; set; } = 0.2;

    /// <summary>Extra retries allowed per ten seconds beyond the ratio, for quiet periods. Default 500; 0 to 1,000,000.</summary>
    public int RetryReserve { get; set; } = 500;

    /// <summary>
    /// Maximum calls in flight to one site, accurate to about 3 %. Further calls go to the next site, or are shed with
    /// <see cref="OverloadedException"/> if there is none. Default 5,000; 1 to 1,000,000.
    /// </summary>
    public int MaxInFlightPerSite { get; set; } = 5000;

    /// <summary>
    /// CPU utilization of a site's machines above which some of its calls spill over to other sites. Default 0.9; 0.1 to 1, where 1 means
    /// never.
    /// </summary>
    public double BusyLimit { get; set; } = 0.9;

    /// <summary>How long a shed caller is asked to wait. Default 1 s; 0 to 1 h.</summary>
    public TimeSpan RetryAfter { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a client asks membership for gateways. Default 2 s; 500 ms to 5 min.</summary>
    /// <remarks>Orleans' own default of a minute keeps calls on a frozen gateway long after its cluster has recovered.</remarks>
    public TimeSpan GatewayRefreshPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether nobody has set the timeouts, so that those of silos with <c>Sharing:Default=Strong</c> apply.</summary>
    internal bool TakesTimeoutFromSilos { get; set; }

    /// <summary>Which calls to unchanged grains wait for an owner, and for room, until <see cref="CallTimeout"/>.</summary>
    internal Func<Orleans.Serialization.Invocation.IInvokable, bool>? MayWait { get; set; }

    /// <summary>Turns the failure of a call that was given up into the one that callers of its method expect.</summary>
    internal Func<Orleans.Serialization.Invocation.IInvokable, Exception, Exception>? Retell { get; set; }

    /// <summary>Told, in the caller's context, of an attempt that is known to have reached no grain and none of its filters.</summary>
    internal Action<Orleans.Serialization.Invocation.IInvokable>? OnRejected { get; set; }

    /// <summary>Adds a cluster.</summary>
    /// <param name="site">The site it serves; must be unique.</param>
    /// <param name="configure">Configures its Orleans client: clustering, cluster and service id.</param>
    public MultiClusterClientOptions AddCluster(SiteId site, Action<IClientBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        _clusters.Add(new ClusterRegistration(site, configure));
        return this;
    }
}

/// <summary>Validates the options together; a message carries name, value and remedy.</summary>
internal sealed class MultiClusterClientOptionsValidator : IValidateOptions<MultiClusterClientOptions>
{
    public ValidateOptionsResult Validate(string? name, MultiClusterClientOptions options)
    {
        var failures = new List<string>();
        var sites = options.Clusters.Select(c => c.Site).ToArray();
        if (sites.Length == 0) failures.Add("no cluster was added: call AddCluster for every site.");
        if (sites.Any(s => s.IsNone)) failures.Add("a cluster was added without a site id.");
        foreach (var twice in sites.GroupBy(s => s).Where(g => g.Count() > 1))
            failures.Add($"site '{twice.Key}' was added {twice.Count()} times: add each once.");
        if (!sites.Contains(options.HomeSite))
            failures.Add($"HomeSite is '{options.HomeSite}', which is none of the added sites ({string.Join(", ", sites)}).");

        Range(options.Health.ProbePeriod, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1), "Health.ProbePeriod");
        Range(options.Health.ProbeTimeout, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1), "Health.ProbeTimeout");
        Range(options.Health.FailuresToDown, 1, 1000, "Health.FailuresToDown");
        Range(options.Health.SuccessesToUp, 1, 1000, "Health.SuccessesToUp");
        Range(options.AttemptTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5), "AttemptTimeout");
        Range(options.CallTimeout, options.AttemptTimeout, TimeSpan.FromMinutes(10), "CallTimeout (not below AttemptTimeout)");
        Range(options.MaxAttempts, 1, 100, "MaxAttempts");
        Range(options.RetryRatio, 0, 10, "RetryRatio");
        Range(options.RetryReserve, 0, 1_000_000, "RetryReserve");
        Range(options.MaxInFlightPerSite, 1, 1_000_000, "MaxInFlightPerSite");
        Range(options.BusyLimit, 0.1, 1, "BusyLimit");
        Range(options.RetryAfter, TimeSpan.Zero, TimeSpan.FromHours(1), "RetryAfter");
        Range(options.GatewayRefreshPeriod, TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(5), "GatewayRefreshPeriod");
        return failures.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(failures);

        void Range<T>(T value, T least, T most, string what) where T : IComparable<T>
        {
            if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0) failures.Add($"{what} is {value}; set it from {least} to {most}.");
        }
    }
}
