using System.Diagnostics.Metrics;
using ActiveActive.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>Exports the current certificates' expiry, and logs a new key or certificate that was rejected.</summary>
internal sealed partial class SecretsWatch(
    IEnumerable<WatchedCertificate> certificates, IMeterFactory meters, ILogger<SecretsWatch> logger) : IHostedService, IDisposable
{
    /// <summary>Adds the watch, and a certificate to it unless null.</summary>
    public static void Add(IServiceCollection services, string use, WatchedFiles<TlsCredentials>? files)
    {
        services.AddHostedService<SecretsWatch>();
        if (files is not null) services.AddSingleton(new WatchedCertificate(use, files));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        WatchedFiles.Refused += LogRefused;
        meters.Create("ActiveActive.Tls").CreateObservableGauge(
            "activeactive.tls.certificate.end", () => certificates.Select(End), "s",
            "When a certificate in force ends, or its authority if that is sooner, as seconds since 1970.");
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => WatchedFiles.Refused -= LogRefused;

    private static Measurement<long> End(WatchedCertificate certificate) =>
        new(certificate.Files.Current.NotAfter!.Value.ToUnixTimeSeconds(), new KeyValuePair<string, object?>("use", certificate.Use));

    [LoggerMessage(1, LogLevel.Warning,
        "A key or certificate file is no longer usable. If it held a named key, that key is revoked; anything "
        + "else stays in use. {Reason}")]
    private partial void LogRefused(string reason);
}

/// <param name="Use">What it is for, as the metric's label.</param>
/// <param name="Files">Its files.</param>
internal sealed record WatchedCertificate(string Use, WatchedFiles<TlsCredentials> Files);
