using System.Diagnostics.Metrics;

namespace ActiveActive.Tests;

/// <summary>Reads one host's metrics. An exporter would collect the whole process, where other tests' hosts use the same names.</summary>
internal static class Measured
{
    /// <summary>Asks a gauge or a counter that is read on demand: its values by those of their tags, joined by commas.</summary>
    public static IReadOnlyDictionary<string, long> Read(IServiceProvider host, string instrument)
    {
        var (values, meters) = (new Dictionary<string, long>(StringComparer.Ordinal), host.GetRequiredService<IMeterFactory>());
        using var listener = new MeterListener
        {
            InstrumentPublished = (published, listener) =>
            {
                if (ReferenceEquals(published.Meter.Scope, meters) && published.Name == instrument)
                    listener.EnableMeasurementEvents(published);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => values[KeyOf(tags)] = value);
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => values[KeyOf(tags)] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    private static string KeyOf(ReadOnlySpan<KeyValuePair<string, object?>> tags) => string.Join(',', tags.ToArray().Select(t => t.Value));
}
