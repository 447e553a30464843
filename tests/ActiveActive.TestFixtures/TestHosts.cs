using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActiveActive.Testing;
using OpenTelemetry.Metrics;
using Orleans.Configuration;
using Orleans.Serialization.TypeSystem;

namespace ActiveActive.Tests;

/// <summary>Keeps every silo of this process, however its test builds it, from slowing down the other tests.</summary>
/// <remarks>Orleans collects the whole heap as it builds a silo. So each test pays for what all hosts hold, running or leaked.</remarks>
public sealed class TestHosts : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private readonly IDisposable _subscription;
    private readonly ConditionalWeakTable<object, object?> _meterScopesOfSilos = [];

    /// <summary>Each host would otherwise search all assemblies for the same names.</summary>
    private readonly TypeResolver _types = new CachedTypeResolver();

    public TestHosts() => _subscription = DiagnosticListener.AllListeners.Subscribe(this);

    public void OnNext(DiagnosticListener value)
    {
        // Each host has a listener of its own, and ends the subscription when it is built.
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilding", Value: IHostBuilder builder }) builder.ConfigureServices(Lighten);
        if (value is { Key: "HostBuilt", Value: IHost { Services: var services } }
            && services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(Orleans.Runtime.Silo)))
            _meterScopesOfSilos.Add(services.GetRequiredService<IMeterFactory>(), null);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _subscription.Dispose();

    /// <summary>The default sets 18 MB aside.</summary>
    private static void Shrink(GrainDirectoryOptions options)
    {
        if (options.CacheSize == GrainDirectoryOptions.DEFAULT_CACHE_SIZE) options.CacheSize = 10_000;
    }

    private void Lighten(IServiceCollection services)
    {
        if (Has<TypeResolver>()) services.AddSingleton(_types);
        if (Has<MeterProvider>()) services.ConfigureOpenTelemetryMeterProvider(DropOtherSilos);
        if (!Has<Orleans.Runtime.Silo>()) return;
        services.PostConfigure<GrainDirectoryOptions>(Shrink);
        // Each silo sees the grains of all tests. Those of the refusals turn this off again.
        services.Configure<SharingOptions>(sharing => sharing.OnlyWarns = true);
        // A TestSite has to end its own, as it does for users.
        if (!services.Any(service => service.ImplementationInstance is TestClock)) services.AddHostedService<FailedStart>();

        bool Has<T>() => services.Any(service => service.ServiceType == typeof(T));
    }

    /// <summary>An exporter listens to the whole process, and would set 10 MB aside for each silo in it.</summary>
    private void DropOtherSilos(IServiceProvider services, MeterProviderBuilder meters)
    {
        var own = services.GetRequiredService<IMeterFactory>();
        meters.AddView(instrument => instrument.Meter.Scope is { } scope && scope != own && _meterScopesOfSilos.TryGetValue(scope, out _)
            ? MetricStreamConfiguration.Drop : null);
    }
}
