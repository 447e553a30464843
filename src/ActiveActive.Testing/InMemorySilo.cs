using System.Diagnostics.Metrics;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Silo.Import;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;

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
    /// <param name="startGrace">See <see cref="StrongStateOptions.StartGrace"/>.</param>
    public static void AddTo(SiloHostBuilder host, SiloSettings settings, TimeProvider time, TimeSpan startGrace)
    {
        host.AddSilo(settings, time);
        host.Services.ConfigureOpenTelemetryMeterProvider(KeepOwnMetrics);
        host.Services.Configure<StrongStateOptions>(strong => strong.StartGrace = startGrace);
    }

    /// <summary>Completes once a silo's store has all that it may be missing from another site.</summary>
    public static async Task WhenCompleteAsync(IServiceProvider silo, SiteId other, CancellationToken cancellationToken)
    {
        var store = silo.GetService<StoreConnection>()?.Store;
        for (var partition = 0; partition < store?.Keys.Count; partition++)
            while ((await store.Inbox.ReadAsync(partition, other, cancellationToken).ConfigureAwait(false)).NeedsState)
                await Task.Delay(TestSites.Pause, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Completes once a silo knows the other sites' storage providers and imports.</summary>
    public static async Task WhenInformedAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        while (!silo.GetRequiredService<PeerInventories>().AreKnown || !silo.GetRequiredService<PeerImports>().AreKnown)
            await Task.Delay(TestSites.Pause, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Completes once a silo has seen all that run.</summary>
    public static async Task WhenAcquaintedAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        var engine = silo.GetRequiredService<IOwnership>();
        while (!engine.Format.IsKnown)
            await Task.WhenAll(engine.Locator.RefreshAsync(), Task.Delay(TestSites.Pause, cancellationToken)).ConfigureAwait(false);
    }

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
