using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Trace;

namespace ActiveActive.Operations;

/// <summary>Exports spans over OTLP unless the application does. It may set that up after us, so this is decided at the start.</summary>
internal sealed partial class DefaultExporter(IServiceProvider services, ILogger<DefaultExporter> logger) : IHostedService
{
    private TracerProviderBuilder? _built;

    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(DefaultExporter))) return;
        services.AddSingleton<DefaultExporter>();
        services.AddHostedService(provider => provider.GetRequiredService<DefaultExporter>());
        services.ConfigureOpenTelemetryTracerProvider((provider, traces) => provider.GetRequiredService<DefaultExporter>()._built = traces);
        // Only AddOtlpExporter registers the factories that read its options from the host's configuration.
        foreach (var service in new ServiceCollection().ConfigureOpenTelemetryTracerProvider(traces => traces.AddOtlpExporter()))
            if (service.ServiceType.IsConstructedGenericType && service.ServiceType.GetGenericTypeDefinition() == typeof(IOptionsFactory<>))
                services.TryAdd(service);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var traces = services.GetRequiredService<TracerProvider>();
        if (_built is null) return Task.CompletedTask; // OTEL_SDK_DISABLED
        var hasOwn = SdkState.HasOtlpExporter(_built);
        if (hasOwn is null) LogUnknown(logger);
        if (hasOwn != true) traces.AddProcessor(Create());
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private BaseProcessor<Activity> Create()
    {
        var options = services.GetRequiredService<IOptionsFactory<OtlpExporterOptions>>().Create(Options.DefaultName);
        var (exporter, batch) = (new OtlpTraceExporter(options), options.BatchExportProcessorOptions);
        return options.ExportProcessorType == ExportProcessorType.Simple
            ? new SimpleActivityExportProcessor(exporter)
            : new BatchActivityExportProcessor(
                exporter, batch.MaxQueueSize, batch.ScheduledDelayMilliseconds, batch.ExporterTimeoutMilliseconds,
                batch.MaxExportBatchSize);
    }

    [LoggerMessage(1, LogLevel.Warning,
        "This version of OpenTelemetry does not show whether the application exports traces, so an exporter is added. If spans arrive "
        + "twice, set OTEL_TRACES_EXPORTER=none")]
    private static partial void LogUnknown(ILogger logger);
}
