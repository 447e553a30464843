using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Replication;
using ActiveActive.Silo;
using Microsoft.AspNetCore.Hosting.Server;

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
        var settings = services.GetRequiredService<SiloSettings>();
        var replicates = services.GetRequiredService<SharedGrains>().Classes.Any(grain => ReplicatedParameters.Of(grain).Any());
        return new
        {
            settings.Silo.ServiceId,
            settings.Strong.Groups,
            NeedsHub = settings.Replication.Enabled && (replicates || settings.Streams.Hub.Length > 0),
            UsesEventHubs = settings.Streams.Hub.Length > 0,
            HasConnections = WebStateReport.HasConnections(services),
            IsWorker = !services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IServer)),
        };
    }

    private static CheckResult? Check(IServiceProvider services)
    {
        try
        {
            if (services.GetService<SharingReport>() is not { } report) return null;
            var start = services.GetRequiredService<StartCheck>();
            if (start.FindErrors(isInSite: true).ToArray() is [_, ..] errors)
                return CheckResult.Failure(string.Join(Environment.NewLine, errors.Concat(start.FindWarnings())));
            var id = new SharingEntry(
                "id", services.GetRequiredService<SiloSettings>().Silo.ServiceId, "the service id, by which providers find your data");
            var result = CheckResult.Of([.. report.Entries.Prepend(id).Select(one => (one.Kind, one.Name, one.How, one.Warning))]);
            return result with { Facts = () => FactsOf(services) };
        }
        catch (Exception error) when (error is OrleansConfigurationException or StrongStateSetupException)
        {
            return CheckResult.Failure(error.Message);
        }
    }
}
