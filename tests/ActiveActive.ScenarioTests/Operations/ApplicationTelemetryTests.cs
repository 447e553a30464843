using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace ActiveActive.Tests.Operations;

/// <summary>Telemetry belongs to the application: what it sets up holds, and the libraries fill in only what it leaves out.</summary>
public sealed class ApplicationTelemetryTests
{
    private const string Own = "own";
    private static readonly ActivitySource Source = new(Own);

    [Theory]
    [InlineData("silo")]
    [InlineData("gateway")]
    [InlineData("client")]
    public Task Application_WithServiceDefaultsOrItsOwnExporters_SendsEverythingOnce(string role) =>
        OwnProcess.RunAsync(SendsEverythingOnceAsync, role);

    [Fact]
    public Task Application_WithoutAnExporterOfTraces_GetsOurs() => OwnProcess.RunAsync(GetsOursAsync);

    [Fact]
    public Task Application_WithItsOwnNameSamplerOrViews_KeepsThem() => OwnProcess.RunAsync(KeepsItsOwnAsync);

    /// <summary>Service defaults add retries to every client of the factory, and a retry could apply a call twice.</summary>
    [Fact]
    public void Libraries_TakeNoHttpClientFromTheApplicationsFactory()
    {
        var libraries = Directory.GetFiles(AppContext.BaseDirectory, "ActiveActive.*.dll")
            .Select(System.Reflection.Assembly.LoadFrom).Where(library => library != typeof(OwnProcess).Assembly).ToArray();

        Assert.Contains(typeof(OperationsTelemetry).Assembly, libraries);
        Assert.DoesNotContain(libraries, library => library.GetReferencedAssemblies()
            .Any(used => used.Name is "Microsoft.Extensions.Http" or "Grpc.Net.ClientFactory"));
    }

    private static async Task SendsEverythingOnceAsync(string role)
    {
        foreach (var own in new Action<WebApplicationBuilder>[] { AddExporters, AddServiceDefaults })
            foreach (var steps in new[] { new[] { own, Library(role) }, [Library(role), own] })
            {
                using var sink = await RunAsync(["OTEL_SERVICE_NAME=ballots"], steps);

                foreach (var signal in new[] { sink.Spans, sink.Metrics, sink.Logs })
                {
                    var resource = Assert.Single(signal, item => item.Name == Own).Resource;
                    Assert.Equal(("ballots", null), (resource["service.name"], resource.GetValueOrDefault("service.namespace")));
                }

                Assert.Single(sink.Spans, span => span.Name == "library");
                Assert.Single(sink.Metrics, metric => metric.Name == "library");
                Assert.DoesNotContain(sink.Spans, span => span.Name.StartsWith("IGrainTimerInvoker", StringComparison.Ordinal));
            }
    }

    private static async Task GetsOursAsync(string _)
    {
        using var alone = await RunAsync([], Library("host"));
        var resource = Assert.Single(alone.Spans, span => span.Name == "library").Resource;
        Assert.Equal(
            ["host", "activeactive", "a-1"], [resource["service.name"], resource["service.namespace"], resource["service.instance.id"]]);

        using var metrics = await RunAsync(
            [], Library("host"), app => app.Services.AddOpenTelemetry().WithMetrics(meters => meters.AddOtlpExporter()));
        Assert.Single(metrics.Spans, span => span.Name == "library");
        Assert.Single(metrics.Metrics, metric => metric.Name == "library");

        using var other = new OtlpSink();
        using var unused = await RunAsync([], Library("host"), app => app.Services.Configure<OpenTelemetry.Exporter.OtlpExporterOptions>(
            options => options.Endpoint = new Uri($"{other.Url}/v1/traces")));
        Assert.Single(other.Spans, span => span.Name == "library");

        using var off = await RunAsync(["OTEL_TRACES_EXPORTER=none"], Library("host"));
        Assert.Empty(off.Spans);
    }

    private static async Task KeepsItsOwnAsync(string _)
    {
        Action<WebApplicationBuilder> named = app => app.Services.AddOpenTelemetry().UseOtlpExporter()
            .ConfigureResource(resource => resource.AddService("ballots", serviceInstanceId: "seven"))
            .WithTracing(traces => traces.AddSource(Own).SetSampler(new OnlyOwn()))
            .WithMetrics(meters => meters.AddMeter(Own).AddView("library", MetricStreamConfiguration.Drop).AddView(Own, "renamed"));
        foreach (var steps in new[] { new[] { named, Library("host") }, [Library("host"), named] })
        {
            using var sink = await RunAsync([], steps);

            var span = Assert.Single(sink.Spans);
            Assert.Equal([Own, "ballots", "seven"], [span.Name, span.Resource["service.name"], span.Resource["service.instance.id"]]);
            Assert.Equal(["renamed"], sink.Metrics.Select(metric => metric.Name).Where(name => name is Own or "renamed" or "library"));
        }

        // Its collector is named in code, and not by the variable.
        using var own = new OtlpSink();
        using var unused = await RunAsync(["OTEL_EXPORTER_OTLP_ENDPOINT="], Library("host"), app => app.Services.AddOpenTelemetry()
            .WithTracing(traces => traces.AddOtlpExporter(options => options.Endpoint = new Uri($"{own.Url}/v1/traces"))));
        Assert.Single(own.Spans, span => span.Name == "library");
    }

    /// <summary>The telemetry and the health check of Aspire's template.</summary>
    private static void AddServiceDefaults(WebApplicationBuilder app)
    {
        app.Logging.AddOpenTelemetry(logs => logs.IncludeFormattedMessage = logs.IncludeScopes = true);
        app.Services.AddOpenTelemetry()
            .WithMetrics(meters => meters.AddMeter(Own, "System.Net.Http").AddAspNetCoreInstrumentation().AddRuntimeInstrumentation())
            .WithTracing(traces => traces.AddSource(Own, "System.Net.Http").AddAspNetCoreInstrumentation());
        app.Services.AddOpenTelemetry().UseOtlpExporter();
        app.Services.AddHealthChecks().AddCheck("self", () => HealthCheckResult.Healthy(), ["live"]);
    }

    private static void AddExporters(WebApplicationBuilder app) => app.Services.AddOpenTelemetry()
        .WithTracing(traces => traces.AddSource(Own).AddOtlpExporter())
        .WithMetrics(meters => meters.AddMeter(Own).AddOtlpExporter())
        .WithLogging(logs => logs.AddOtlpExporter());

    private static Action<WebApplicationBuilder> Library(string role) => role switch
    {
        "silo" => app => app.AddActiveActiveSilo().UseOrleans(silo => silo.AddActivityPropagation()),
        "gateway" => AddGateway,
        "client" => app => app.Services.AddActiveActiveClient(
            new ConfigurationBuilder()
                .AddCommandLine(["Gateway:Site=a", "Clusters:a=", "Gateway:AttemptTimeout=100ms", "Gateway:CallTimeout=100ms"]).Build(),
            (_, client) => client.UseStaticClustering(Array.Empty<IPEndPoint>())),
        _ => app => app.Services.AddTraces(app.Configuration).AddOperations(role, "a-1"),
    };

    private static void AddGateway(WebApplicationBuilder app)
    {
        var folder = TestFolder.Create();
        app.Configuration.AddCommandLine(
        [
            "Gateway:Site=a", "Gateway:Name=gateway-a", "Clusters:a=", "Gateway:PublicUrl=http://127.0.0.1:0", "Gateway:LeaveTime=0s",
            "Gateway:AdminUrl=http://127.0.0.1:0", $"Gateway:AdminKeyFile={folder}/key", $"Gateway:DataFolder={folder}",
            "Gateway:AttemptTimeout=100ms", "Gateway:CallTimeout=100ms", // its start waits that long for a site
        ]);
        app.AddActiveActiveGateway((_, client) => client.UseStaticClustering(Array.Empty<IPEndPoint>()));
    }

    /// <summary>Starts an application, has it and the library report one thing of each kind, and ends it.</summary>
    private static async Task<OtlpSink> RunAsync(string[] settings, params Action<WebApplicationBuilder>[] steps)
    {
        var sink = new OtlpSink();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddInMemoryCollection(sink.Settings)
            .AddCommandLine(["urls=http://127.0.0.1:0", "Silo:OperationsUrl=http://127.0.0.1:0", .. settings]);
        builder.Logging.ClearProviders();
        foreach (var step in steps) step(builder);
        builder.Services.Configure<SharingOptions>(sharing => sharing.OnlyWarns = true).AddHealthChecks();
        await using var app = builder.Build();
        var isGateway = builder.Configuration["Gateway:Name"] is not null;
        if (isGateway) app.MapActiveActiveGateway();
        app.MapHealthChecks("/alive", new HealthCheckOptions { Predicate = check => check.Tags.Contains("live") });
        await app.StartAsync();
        using var http = new HttpClient { Timeout = LastResort.Limit };
        var ownUrl = isGateway ? app.Urls.First() : app.Urls.Last(); // a silo's first is Silo:OperationsUrl
        Assert.Equal("Healthy", await http.GetStringAsync($"{ownUrl}/alive"));

        using var library = new ActivitySource("ActiveActive.Test");
        using var ownMeter = new Meter(Own);
        using var libraryMeter = new Meter("ActiveActive.Test");
        Source.StartActivity(Own)?.Dispose();
        library.StartActivity("library")?.Dispose();
        ownMeter.CreateCounter<int>(Own).Add(1);
        libraryMeter.CreateCounter<int>("library").Add(1);
        app.Logger.Log(LogLevel.Warning, default, Own, null, (text, _) => text);
        // Not left to disposal, which waits only five seconds.
        app.Services.GetService<TracerProvider>()?.ForceFlush();
        app.Services.GetService<LoggerProvider>()?.ForceFlush();
        app.Services.GetService<MeterProvider>()?.Shutdown();
        await app.StopAsync();
        return sink;
    }

    private sealed class OnlyOwn : Sampler
    {
        public override SamplingResult ShouldSample(in SamplingParameters samplingParameters) => new(samplingParameters.Name == Own);
    }
}
