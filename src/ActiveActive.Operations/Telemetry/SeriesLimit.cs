using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace ActiveActive.Operations;

/// <summary>Bounds the series of the meters that we add. The application's meters and views stay as they are.</summary>
internal static class SeriesLimit
{
    /// <summary>
    /// Cardinality limit of an instrument, e.g. grain types by site; the rest is counted together as <c>otel_metric_overflow</c>. Memory
    /// for it is reserved per instrument at start: with the default of 2,000 a silo would be 40 MB larger.
    /// </summary>
    private const int MostSeries = 500;

    [ThreadStatic]
    private static bool _isAsking;

    /// <param name="built">The builder that the provider is being made from.</param>
    public static void AddTo(MeterProviderBuilder built) => built.AddView(instrument =>
        !_isAsking && IsOurs(instrument.Meter.Name) && HasNoOtherView(built, instrument)
            ? new MetricStreamConfiguration { CardinalityLimit = MostSeries }
            : null);

    private static bool IsOurs(string meter) =>
        meter is "Microsoft.Orleans" or "System.Runtime" || meter.StartsWith("ActiveActive.", StringComparison.Ordinal);

    /// <summary>Each matching view makes a stream, so ours would double a renamed instrument and bring back a dropped one.</summary>
    private static bool HasNoOtherView(MeterProviderBuilder built, Instrument instrument)
    {
        _isAsking = true;
        try
        {
            return SdkState.ViewsOf(built)?.All(view => view(instrument) is null) == true;
        }
        finally
        {
            _isAsking = false;
        }
    }
}
