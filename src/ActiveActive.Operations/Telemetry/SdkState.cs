using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Reflection;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace ActiveActive.Operations;

/// <summary>
/// Reads what the application has told OpenTelemetry's builders, which has no public API. A version that keeps it elsewhere yields null.
/// </summary>
internal static class SdkState
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Whether spans go to an OTLP exporter, be it by <c>UseOtlpExporter</c>, <c>AddOtlpExporter</c> or a processor.</summary>
    public static bool? HasOtlpExporter(TracerProviderBuilder built) =>
        built.GetType().GetProperty("Processors", Any)?.GetValue(built) is IEnumerable<BaseProcessor<Activity>> processors
        && typeof(BaseExportProcessor<Activity>).GetField("exporter", Any) is { } exporter
            ? processors.OfType<BaseExportProcessor<Activity>>().Any(processor => exporter.GetValue(processor) is OtlpTraceExporter)
            : null;

    /// <summary>All views.</summary>
    public static IEnumerable<Func<Instrument, MetricStreamConfiguration?>>? ViewsOf(MeterProviderBuilder built) =>
        built.GetType().GetProperty("ViewConfigs", Any)?.GetValue(built) as IEnumerable<Func<Instrument, MetricStreamConfiguration?>>;
}
