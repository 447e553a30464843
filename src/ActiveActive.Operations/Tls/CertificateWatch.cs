using System.Diagnostics.Metrics;
using ActiveActive.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>Exports when the certificates in force end, and logs a replacement that was refused.</summary>
internal sealed partial class CertificateWatch(
    IEnumerable<WatchedCertificate> certificates, IMeterFactory meters, ILogger<CertificateWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>Watches one more; nothing when it is null.</summary>
    public static void Add(IServiceCollection services, string use, WatchedFiles<TlsCredentials>? files)
    {
        if (files is not null) services.AddSingleton(new WatchedCertificate(use, files)).AddHostedService<CertificateWatch>();
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        meters.Create("ActiveActive.Tls").CreateObservableGauge(
            "activeactive.tls.certificate.end", () => certificates.Select(End), "s",
            "When a certificate in force ends, or its authority if that is sooner, as seconds since 1970.");
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period);
        await using var stopping = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            foreach (var (use, files) in certificates)
                if (files.Current.NotAfter is { } end && files.Problem is { } problem) LogRefused(use, end, problem);
    }

    private static Measurement<long> End(WatchedCertificate certificate) =>
        new(certificate.Files.Current.NotAfter!.Value.ToUnixTimeSeconds(), new KeyValuePair<string, object?>("use", certificate.Use));

    [LoggerMessage(1, LogLevel.Error, "The new files of the {Use} certificate are refused; the old one stays until {End:u}: {Reason}")]
    private partial void LogRefused(string use, DateTimeOffset end, string reason);
}

/// <param name="Use">What it is for, as the metric's label.</param>
/// <param name="Files">Its files.</param>
internal sealed record WatchedCertificate(string Use, WatchedFiles<TlsCredentials> Files);
