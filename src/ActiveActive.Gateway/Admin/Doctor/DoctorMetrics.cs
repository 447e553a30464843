using System.Diagnostics.Metrics;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>Exports the doctor's answer. A collection sets off the examination that the next one reads. Thread-safe.</summary>
internal sealed class DoctorMetrics(DoctorReader doctor, IMeterFactory meters, TimeProvider time) : IHostedService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>Longer than the usual intervals of collection.</summary>
    private static readonly TimeSpan Trusted = TimeSpan.FromSeconds(150);

    private readonly Lock _gate = new();
    private Task<DoctorDocument>? _examining;
    private DoctorDocument? _last;
    private long _askedAt;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var meter = meters.Create("ActiveActive.Doctor");
        meter.CreateObservableGauge(
            "activeactive.doctor.loss_safe", ObserveSites, null,
            "1 if the application would go on by itself without this site, 0 if not, and -1 if that is unknown.");
        meter.CreateObservableGauge(
            "activeactive.doctor.certificate.end", () => Seconds(Read()?.FirstCertificate?.At), "s",
            "When the first certificate of any silo, gateway or member of the arbiter ends, as seconds since 1970.");
        meter.CreateObservableGauge(
            "activeactive.doctor.backup.time",
            () => Seconds(Read()?.Backup is { IsKnown: true } backup ? backup.Last ?? DateTimeOffset.UnixEpoch : null), "s",
            "When the last good backup began, as seconds since 1970; 0 if there is none.");
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static Measurement<long>[] Seconds(DateTimeOffset? at) => at is { } known ? [new(known.ToUnixTimeSeconds())] : [];

    private IEnumerable<Measurement<int>> ObserveSites()
    {
        var found = Read();
        var isFresh = time.GetUtcNow() - found?.At < Trusted;
        return (found?.Sites ?? []).Select(site => new Measurement<int>(
            (int)(isFresh ? site.Loss : LossSafety.Unknown), new KeyValuePair<string, object?>("activeactive.site", site.Site)));
    }

    private DoctorDocument? Read()
    {
        lock (_gate)
        {
            if (_examining is { IsCompletedSuccessfully: true }) _last = _examining.Result;
            if (_examining is not null && (!_examining.IsCompleted || time.GetElapsedTime(_askedAt) < Period)) return _last;
            _askedAt = time.GetTimestamp();
            using (ExecutionContext.SuppressFlow())
                _examining = Task.Run(() => doctor.ReadAsync(CancellationToken.None));
            _examining.Ignore();
            return _last;
        }
    }
}
