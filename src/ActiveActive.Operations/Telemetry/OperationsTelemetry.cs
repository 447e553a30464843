using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace ActiveActive.Operations;

/// <summary>Health checks, metrics and traces of a process (<c>docs/reference/telemetry.md</c>).</summary>
public static class OperationsTelemetry
{
    /// <summary>Names the collector of traces, e.g. <c>http://collector:4317</c>.</summary>
    public const string CollectorKey = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>
    /// Registers what <see cref="OperationsEndpoints.MapOperations"/> serves: health checks, runtime and Orleans metrics.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="role">What the process is, e.g. <c>silo</c>; its <c>service.name</c>, unless it has another.</param>
    /// <param name="instance">Unique name of the process, e.g. <c>a-1</c>.</param>
    /// <param name="metrics">Adds the host's own meters and instrumentations.</param>
    /// <returns>For the host's own health checks.</returns>
    public static IHealthChecksBuilder AddOperations(
        this IServiceCollection services, string role, string instance, Action<MeterProviderBuilder>? metrics = null)
    {
        services.ConfigureOpenTelemetryMeterProvider((_, meters) => SeriesLimit.AddTo(meters));
        services.AddOpenTelemetry()
            .ConfigureResource(r => r.AddDetector(new DefaultResource(r, role, instance)))
            .WithMetrics(m =>
            {
                m.AddMeter("Microsoft.Orleans", "ActiveActive.*").AddRuntimeInstrumentation().AddPrometheusExporter();
                metrics?.Invoke(m);
            });
        return services.AddHealthChecks();
    }

    /// <summary>
    /// Adds the sources of Orleans and of these libraries to the application's traces. If <see cref="CollectorKey"/> names a collector and
    /// the application has no OTLP exporter for traces when it starts, one is added; <c>OTEL_TRACES_EXPORTER=none</c> prevents that.
    /// Everything else is set by the application, or by the variables of the OpenTelemetry specification, e.g. <c>OTEL_TRACES_SAMPLER</c>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configuration">The host's configuration.</param>
    public static IServiceCollection AddTraces(this IServiceCollection services, IConfiguration configuration)
    {
        AddSources(services);
        UntracedRequests.AddForProbes(services);
        if (!AreTraced(configuration)) return services;
        services.AddOpenTelemetry().WithTracing(traces => traces.AddSource("Microsoft.AspNetCore"));
        if (!"none".Equals(configuration["OTEL_TRACES_EXPORTER"], StringComparison.OrdinalIgnoreCase)) DefaultExporter.AddTo(services);
        return services;
    }

    /// <summary>Whether traces are sent: only then do calls carry correlation ids, which has a cost.</summary>
    public static bool AreTraced(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return !string.IsNullOrWhiteSpace(configuration[CollectorKey]);
    }

    /// <summary>Adds sources and meters to the application's telemetry. Costs nothing if it has none.</summary>
    internal static void AddSources(IServiceCollection services) => services
        .ConfigureOpenTelemetryTracerProvider(
            (_, traces) => traces.AddSource("Microsoft.Orleans.*", "ActiveActive.*").AddProcessor(new BackgroundSpans()))
        .ConfigureOpenTelemetryMeterProvider((_, meters) => meters.AddMeter("Microsoft.Orleans", "ActiveActive.*"));
}
