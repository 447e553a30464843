using System.Diagnostics.Metrics;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Orleans.Hosting;

namespace ActiveActive.Testing;

/// <summary>What every silo of a test has, whoever builds its host.</summary>
internal static class InMemorySilo
{
    /// <summary>The settings that the test has not given. The silo would warn that a default is overridden with the prefix.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> DefaultsFor(IConfiguration given, string name, bool isLikeProduction)
    {
        var defaults = new Dictionary<string, string?>(isLikeProduction ? [] : LongTimeouts(given))
        {
            ["Silo:Name"] = name,
            ["Silo:OperationsUrl"] = "http://127.0.0.1:0",
            // The default sets 18 MB aside in each silo.
            ["Silo:RememberedPlaces"] = "10000",
        };
        return defaults.Where(one => string.IsNullOrWhiteSpace(given[$"ActiveActive:{one.Key}"]));
    }

    /// <param name="host">The silo's.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="time">Its clock.</param>
    /// <param name="startGrace">See <see cref="TestHostAccess.SetStartGrace"/>.</param>
    public static void AddTo(SiloHostBuilder host, SiloSettings settings, TimeProvider time, TimeSpan startGrace)
    {
        host.AddSilo(settings, time);
        host.Services.ConfigureOpenTelemetryMeterProvider(KeepOwnMetrics);
        TestHostAccess.SetStartGrace(host.Services, startGrace);
    }

    /// <summary>Lets a silo start with warnings. It sees all grains and test doubles of a suite, and has providers for some.</summary>
    public static ISiloBuilder OnlyWarn(this ISiloBuilder silo) => silo.Configure<SharingOptions>(sharing => sharing.OnlyWarns = true);

    /// <summary>A silo that is merely slow on a busy machine must not count as dead. The others must stay below that of a call.</summary>
    private static Dictionary<string, string?> LongTimeouts(IConfiguration given)
    {
        const string OfCalls = "Silo:ResponseTimeout";
        var written = given[$"ActiveActive:{OfCalls}"] is { Length: > 0 } prefixed ? prefixed : given[OfCalls] ?? "00:01:00";

        // The silo reports what is wrong with it.
        var call = Duration.TryParse(written, out var duration) ? duration : new SiloOptions().ResponseTimeout;
        var third = $"{TimeSpan.FromSeconds(Math.Clamp(call.TotalSeconds / 3, 0.2, 20))}";
        return new() { [OfCalls] = $"{call}", ["Membership:ProbeTimeout"] = third, ["Store:CommandTimeout"] = third };
    }

    /// <summary>Otherwise each silo of the process would record what all others measure.</summary>
    private static void KeepOwnMetrics(IServiceProvider services, MeterProviderBuilder meters)
    {
        var own = services.GetRequiredService<IMeterFactory>();
        meters.AddView(instrument => instrument.Meter.Scope is { } scope && scope != own ? MetricStreamConfiguration.Drop : null);
    }
}
