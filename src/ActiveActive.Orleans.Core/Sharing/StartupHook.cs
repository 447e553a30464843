using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Replication;
using ActiveActive.Silo;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

/// <summary>
/// Gives <c>activeactive check</c> a silo's <see cref="SharingReport"/>. The runtime calls it only if <c>DOTNET_STARTUP_HOOKS</c> names
/// this assembly, and dictates its name.
/// </summary>
internal static class StartupHook
{
    /// <summary>Runs before <c>Main</c>.</summary>
    public static void Initialize() => CheckHook.Install(Check);

    private static object FactsOf(IServiceProvider services)
    {
        var (settings, configuration) = (services.GetRequiredService<SiloSettings>(), services.GetRequiredService<IConfiguration>());
        var cluster = services.GetRequiredService<IOptions<ClusterOptions>>().Value;
        var isNamed = !string.IsNullOrWhiteSpace(new SettingsView(configuration)["Silo:ServiceId"]);
        var replicates = services.GetRequiredService<SharedGrains>().Classes.Any(grain => ReplicatedParameters.Of(grain).Any());
        return new
        {
            ServiceId = isNamed ? settings.Silo.ServiceId : null,
            settings.Strong.Groups,
            NeedsHub = settings.Replication.Enabled && (replicates || settings.Streams.Hub.Length > 0),
            UsesEventHubs = settings.Streams.Hub.Length > 0,
            OverridesCluster = (cluster.ServiceId, cluster.ClusterId) != (settings.Silo.ServiceId, settings.Silo.ClusterId),
            HasConnections = WebStateReport.HasConnections(services),
            IsWorker = !services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IServer)),
        };
    }

    private static CheckResult? Check(IServiceProvider services)
    {
        try
        {
            if (services.GetService<SharingReport>() is not { } report) return null;
            ActivatorUtilities.CreateInstance<SharingCheck>(services).ValidateConfiguration();
            var result = CheckResult.Of([.. report.Read().Select(entry => (entry.Kind, entry.Name, entry.How, entry.Warning))]);
            return result with { Facts = () => FactsOf(services) };
        }
        catch (Exception error) when (error is OrleansConfigurationException or StrongStateSetupException)
        {
            return CheckResult.Failure(error.Message);
        }
    }
}
