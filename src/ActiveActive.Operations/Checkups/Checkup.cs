using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>
/// What a silo or gateway knows to be wrong with itself. It reads the instruments that the alerts read, so <c>client doctor</c> sees what
/// they see, with no Prometheus. Thread-safe.
/// </summary>
internal sealed partial class Checkup : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly MeterListener _listener = new();
    private readonly ConcernLog _log = new();
    private readonly IEnumerable<IConcernSource> _sources;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _origin;

    /// <summary>Guards the log. Counters take it wherever they count, so no instrument is read under it.</summary>
    private readonly Lock _gate = new();

    /// <summary>Guards what follows, for one reading of all observable instruments.</summary>
    private readonly Lock _reading = new();
    private readonly List<(Watch Watch, string Subject, double Value)> _read = [];
    private Dictionary<(EventWatch Watch, string Subject), double>? _totals;

    public Checkup(IMeterFactory meters, IEnumerable<IConcernSource> sources, TimeProvider time, ILogger<Checkup> logger)
    {
        _sources = sources;
        _time = time;
        _logger = logger;
        _origin = time.GetTimestamp();
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            // A meter without a scope belongs to the whole process; one of another scope, to another host in it.
            if ((instrument.Meter.Scope is null || instrument.Meter.Scope == meters)
                && Watches.ByInstrument.TryGetValue(instrument.Name, out var watch)) listener.EnableMeasurementEvents(instrument, watch);
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, watch) => Take(instrument, value, tags, (Watch)watch!));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, watch) => Take(instrument, value, tags, (Watch)watch!));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, watch) => Take(instrument, value, tags, (Watch)watch!));
        _listener.Start();
    }

    /// <summary>The first of its certificates to end, as of the last reading; null if it has none.</summary>
    public CertificateEnd? FirstCertificate { get; private set; }

    private TimeSpan Now => _time.GetElapsedTime(_origin);

    /// <summary>Registers it, once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddMetrics().TryAddSingleton<Checkup>();
        services.TryAddSingleton<ILimitLog, LimitLog>();
        services.AddHostedService(provider =>
        {
            provider.GetRequiredService<ILimitLog>(); // its series must exist before they first rise
            return provider.GetRequiredService<Checkup>();
        });
    }

    /// <summary>Counts an event that no instrument does.</summary>
    public void Count(EventWatch watch, string subject, string? detail)
    {
        lock (_gate) _log.Count(watch, subject, 1, detail, Now);
    }

    /// <summary>The concerns, as of now.</summary>
    public Concern[] Read()
    {
        Observe();
        Concern[] told = [.. _sources.SelectMany(source => source.Read())];
        lock (_gate) return [.. told, .. _log.Read(Now)];
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _listener.Dispose();
        base.Dispose();
    }

    /// <summary>Reads also while nobody asks: since when, and how often, cannot be found out afterwards.</summary>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new Periodic(Period, _time) { RunsAtOnce = true, OnError = LogFailed }.RunAsync(() => Read(), stoppingToken);

    private void Observe()
    {
        lock (_reading)
        {
            _read.Clear();
            try
            {
                _listener.RecordObservableInstruments();
            }
            catch (AggregateException error)
            {
                LogFailed(error); // the other instruments have been read
            }

            FirstCertificate = _read.Where(r => r.Watch is LevelWatch { IsDate: true })
                .Select(r => new CertificateEnd(r.Subject is "" ? "site link" : r.Subject, _time.GetUtcNow().AddDays(r.Value)))
                .MinBy(certificate => certificate.At);
            var totals = _read.Where(r => r.Watch is EventWatch).GroupBy(r => ((EventWatch)r.Watch, r.Subject), r => r.Value)
                .ToDictionary(same => same.Key, same => same.Sum());
            // What was counted before the first reading has no known time.
            _totals ??= totals;
            lock (_gate)
            {
                foreach (var ((watch, subject), total) in totals)
                    if (total - _totals.GetValueOrDefault((watch, subject)) is > 0 and var more)
                        _log.Count(watch, subject, (long)more, null, Now);
                _log.Measure(_read.Where(r => r.Watch is LevelWatch).Select(r => ((LevelWatch)r.Watch, r.Subject, r.Value)), Now);
            }

            foreach (var (key, total) in totals.ToArray()) _totals[key] = total;
        }
    }

    private void Take(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, Watch watch)
    {
        var subject = "";
        foreach (var tag in tags)
            if (tag.Key == watch.By) subject = tag.Value?.ToString() ?? "";
        if (watch.Only?.Invoke(subject) == false) return;
        if (watch is LevelWatch { IsDate: true }) value = (DateTimeOffset.FromUnixTimeSeconds((long)value) - _time.GetUtcNow()).TotalDays;
        // An observable instrument calls back only from Observe.
        if (instrument.IsObservable) _read.Add((watch, subject, value));
        else if (watch is EventWatch events)
            lock (_gate) _log.Count(events, subject, (long)value, null, Now);
    }

    [LoggerMessage(1, LogLevel.Debug, "a part of this process could not be checked")]
    private partial void LogFailed(Exception error);
}

/// <summary>A part of a process that knows its concerns in words, such as the last error of a connection.</summary>
internal interface IConcernSource
{
    /// <summary>Its concerns now, from memory. Called every few seconds, from any thread.</summary>
    IEnumerable<Concern> Read();
}
