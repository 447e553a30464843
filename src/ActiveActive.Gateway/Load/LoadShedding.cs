using System.Diagnostics.Metrics;
using System.Threading.RateLimiting;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Http.Features;

namespace ActiveActive.Gateway.Load;

/// <summary>
/// Sheds early (T5): a limit on concurrent requests, plus a bounded FIFO queue. A request beyond both gets a 429 before any work is done
/// for it.
/// </summary>
/// <remarks>Health, readiness and metrics are never shed: a busy gateway is not a dead one. ASP.NET Core's own middleware has a timer that
/// wakes the process ten times a second, even after the host has stopped.</remarks>
internal sealed class LoadShedding : IDisposable
{
    private const int RetryAfterSeconds = 1;
    private readonly Problem _refusal;
    private readonly ConcurrencyLimiter _limiter;
    private readonly int _queued;

    public LoadShedding(string listener, int concurrent, int queued, IMeterFactory meters)
    {
        _refusal = ProblemMap.Of(
            ErrorSlugs.Overloaded,
            $"The gateway has {concurrent} requests in progress and {queued} queued (Gateway:MaxConcurrentRequests, "
            + "Gateway:MaxQueuedRequests).") with
        {
            RetryAfterSeconds = RetryAfterSeconds,
            IsOfGatewayLimit = true,
        };
        _queued = queued;
        _limiter = new ConcurrencyLimiter(new ConcurrencyLimiterOptions
        {
            PermitLimit = concurrent,
            QueueLimit = queued,
            QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
        });
        // Named by OpenTelemetry's conventions. The tag keeps the listeners of one process apart.
        var tag = new KeyValuePair<string, object?>("aspnetcore.rate_limiting.policy", listener);
        var meter = meters.Create("Microsoft.AspNetCore.RateLimiting");
        meter.CreateObservableUpDownCounter(
            "aspnetcore.rate_limiting.active_request_leases",
            () => new Measurement<long>(concurrent - _limiter.GetStatistics()!.CurrentAvailablePermits, tag), "{request}",
            "Requests in progress");
        meter.CreateObservableUpDownCounter(
            "aspnetcore.rate_limiting.queued_requests",
            () => new Measurement<long>(_limiter.GetStatistics()!.CurrentQueuedCount, tag), "{request}", "Queued requests");
        meter.CreateObservableCounter(
            "aspnetcore.rate_limiting.requests", () => Results(tag), "{request}", "Requests admitted and rejected");
    }

    /// <summary>Lets a request in, or refuses it.</summary>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<IsShed>() is not { } shed)
        {
            await next(context);
            return;
        }

        // The sender of a stream may be waiting for an answer.
        var isStream = shed.MayLeaveEarly && context.Request.ContentLength is not <= JsonBody.MaxBytes;
        var hasBody = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;
        if (hasBody && !isStream && !IsFull()) await ArriveAsync(context);
        var lease = await _limiter.AcquireAsync(1, context.RequestAborted);
        using IDisposable place = shed.MayLeaveEarly ? new Place(lease) : lease;
        if (place is Place early) context.Features.Set(early);
        await (lease.IsAcquired ? next(context) : _refusal.WriteAsync(context));
    }

    /// <inheritdoc/>
    public void Dispose() => _limiter.Dispose();

    /// <summary>Whether a request would be rejected now; if so, no work is done for it.</summary>
    private bool IsFull() => _limiter.GetStatistics() is { CurrentAvailablePermits: 0 } now && now.CurrentQueuedCount >= _queued;

    /// <summary>Waits for the body without consuming it, so that a slow sender does not hold a permit.</summary>
    private static async Task ArriveAsync(HttpContext context)
    {
        var body = context.Request.BodyReader;
        while (true)
        {
            var arrived = await body.ReadAsync(context.RequestAborted);
            body.AdvanceTo(arrived.Buffer.Start, arrived.Buffer.End);
            // The rest of a larger body is not received until this part is consumed.
            if (arrived.IsCompleted || arrived.Buffer.Length >= JsonBody.MaxBytes) return;
        }
    }

    private IEnumerable<Measurement<long>> Results(KeyValuePair<string, object?> tag)
    {
        var now = _limiter.GetStatistics()!;
        yield return new(now.TotalSuccessfulLeases, tag, new("aspnetcore.rate_limiting.result", "acquired"));
        yield return new(now.TotalFailedLeases, tag, new("aspnetcore.rate_limiting.result", "endpoint_limiter"));
    }

    /// <summary>Marks an endpoint whose requests may be refused.</summary>
    internal sealed record IsShed
    {
        /// <summary>Whether its requests get their <see cref="Place"/> as a feature, to give it up before they end.</summary>
        public bool MayLeaveEarly { get; init; }
    }

    /// <summary>A request's place among those in progress. It may be disposed often, and concurrently.</summary>
    internal sealed class Place(RateLimitLease lease) : IDisposable
    {
        private RateLimitLease? _lease = lease;

        /// <inheritdoc/>
        public void Dispose() => Interlocked.Exchange(ref _lease, null)?.Dispose();
    }
}

/// <summary>How a listener gets its <see cref="LoadShedding"/>.</summary>
internal static class LoadSheddingHosting
{
    /// <summary>Registers it.</summary>
    public static void AddLoadShedding(this IServiceCollection services, string listener, int concurrent, int queued) =>
        services.AddSingleton(s => new LoadShedding(listener, concurrent, queued, s.GetRequiredService<IMeterFactory>()));

    /// <summary>Applies it to each request to an endpoint marked <see cref="Shed"/>.</summary>
    public static void UseLoadShedding(this WebApplication app)
    {
        var shedding = app.Services.GetRequiredService<LoadShedding>();
        app.Use(shedding.InvokeAsync);
    }

    /// <summary>Requests to it may be refused.</summary>
    public static void Shed(this IEndpointConventionBuilder endpoints) =>
        endpoints.Add(endpoint => endpoint.Metadata.Add(new LoadShedding.IsShed()));
}
