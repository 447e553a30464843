using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace ActiveActive.Operations;

/// <summary>Health checks and metrics of a process.</summary>
public static class OperationsTelemetry
{
    /// <summary>Names the collector of traces, e.g. <c>http://collector:4317</c>.</summary>
    public const string CollectorKey = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>
    /// Cardinality limit of an instrument, e.g. grain types by site; the rest is counted together as <c>otel_metric_overflow</c>. Memory
    /// for it is reserved per instrument at start: with the default of 2,000 a silo would be 40 MB larger.
    /// </summary>
    private const int MostSeries = 500;

    /// <summary>
    /// Registers what <see cref="OperationsEndpoints.MapOperations"/> serves: health checks, runtime and Orleans metrics.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="role">What the process is, e.g. <c>silo</c>; the <c>service.name</c> of its metrics.</param>
    /// <param name="instance">Unique name of the process, e.g. <c>a-1</c>.</param>
    /// <param name="metrics">Adds the host's own meters and instrumentations.</param>
    /// <returns>For the host's own health checks.</returns>
    public static IHealthChecksBuilder AddOperations(
        this IServiceCollection services, string role, string instance, Action<MeterProviderBuilder>? metrics = null)
    {
        services.AddOpenTelemetry()
            .ConfigureResource(r => r.AddService(role, serviceNamespace: "activeactive", serviceInstanceId: instance))
            .WithMetrics(m =>
            {
                m.AddView(static _ => new MetricStreamConfiguration { CardinalityLimit = MostSeries });
                m.AddMeter("Microsoft.Orleans", "ActiveActive.*").AddRuntimeInstrumentation().AddPrometheusExporter();
                metrics?.Invoke(m);
            });
        return services.AddHealthChecks();
    }

    /// <summary>
    /// Sends traces to the collector that <see cref="CollectorKey"/> names; does nothing without it. Everything else is set by the
    /// variables of the OpenTelemetry specification, e.g. <c>OTEL_TRACES_SAMPLER</c>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configuration">The host's configuration.</param>
    public static IServiceCollection AddTraces(this IServiceCollection services, IConfiguration configuration)
    {
        if (AreTraced(configuration))
            services.AddOpenTelemetry().WithTracing(
                traces => traces.AddSource("Microsoft.AspNetCore", "Microsoft.Orleans.*", "ActiveActive.*").AddOtlpExporter());
        return services;
    }

    /// <summary>Whether traces are sent: only then do calls carry correlation ids, which has a cost.</summary>
    public static bool AreTraced(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return !string.IsNullOrWhiteSpace(configuration[CollectorKey]);
    }
}
