using System.ComponentModel;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Threading.RateLimiting;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Callers;

/// <summary>Stops one caller or address from monopolizing the gateway. Counted per gateway, for routes that call grains.</summary>
internal sealed class Quotas : IDisposable
{
    private readonly QuotaOptions _options;
    private readonly PartitionedRateLimiter<string>? _callers;
    private readonly PartitionedRateLimiter<string>? _addresses;
    private readonly Counter<long> _refused;

    public Quotas(QuotaOptions options, IMeterFactory meters)
    {
        _options = options;
        (_callers, _addresses) = (Create(options.PerCaller), Create(options.PerAddress));
        _refused = meters.Create("ActiveActive.Callers").CreateCounter<long>(
            "activeactive.callers.over_quota", null, "Requests beyond a quota.");
    }

    public Task ByCallerAsync(HttpContext context, RequestDelegate next) =>
        Spend(context, next, _callers!, "caller", context.User.Subject());

    public Task ByAddressAsync(HttpContext context, RequestDelegate next) =>
        Spend(context, next, _addresses!, "address", context.Connection.RemoteIpAddress is { } address ? NetworkOf(address) : null);

    public void Dispose()
    {
        _callers?.Dispose();
        _addresses?.Dispose();
    }

    /// <summary>A caller with one IPv6 address has the whole /64.</summary>
    private static string NetworkOf(IPAddress address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? Convert.ToHexString(address.GetAddressBytes(), 0, 8) : address.MapToIPv4().ToString();

    /// <summary>Null if there is no quota: a limiter has a timer, which also evicts idle callers.</summary>
    private PartitionedRateLimiter<string>? Create(int limit) => limit == 0 ? null : PartitionedRateLimiter.Create<string, string>(
        who => RateLimitPartition.GetFixedWindowLimiter(who, _ => new() { PermitLimit = limit, Window = _options.Period }));

    private Task Spend(HttpContext context, RequestDelegate next, PartitionedRateLimiter<string> limiter, string kind, string? who)
    {
        if (who is null || context.GetEndpoint()?.Metadata.GetMetadata<LoadShedding.IsShed>() is null) return next(context);
        using var lease = limiter.AttemptAcquire(who);
        if (lease.IsAcquired) return next(context);
        _refused.Add(1, new KeyValuePair<string, object?>("quota", kind));
        var refusal = ProblemMap.Of(ErrorSlugs.Overloaded, $"This {kind} has used up its quota of requests.");
        return (refusal with { RetryAfterSeconds = (int)Math.Ceiling(_options.Period.TotalSeconds), IsOfGatewayLimit = true })
            .WriteAsync(context);
    }
}

/// <summary>Section <c>Callers:Quota</c>.</summary>
internal sealed class QuotaOptions
{
    [Description("requests per subject or key in a period; 0: unlimited")]
    public int PerCaller { get; set; }

    [Description("requests per address in a period; 0: unlimited. Behind a proxy it needs Gateway:TrustedProxies")]
    public int PerAddress { get; set; }

    [Description("the period of both quotas")]
    public TimeSpan Period { get; set; } = TimeSpan.FromSeconds(1);

    public void Validate(ConfigurationProblems problems)
    {
        problems.Require(PerCaller >= 0, "Callers:Quota:PerCaller", PerCaller, "a number of requests, or 0 for no quota.");
        problems.Require(PerAddress >= 0, "Callers:Quota:PerAddress", PerAddress, "a number of requests, or 0 for no quota.");
        ClusterSettings.ValidateDuration("Callers:Quota:Period", Period, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), problems);
    }
}
