using System.Diagnostics;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

/// <summary>
/// The part of <c>activeactive check</c> that runs in the application: once its host is built, writes the <see cref="SharingReport"/> to a
/// file and ends the process. The runtime calls it only if <c>DOTNET_STARTUP_HOOKS</c> names this assembly, and dictates its name.
/// </summary>
/// <remarks>Tools of other releases rely on the variables, the exit codes and the names of the facts.</remarks>
internal sealed class StartupHook(string file) : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const int Failed = 1;
    private const int HasWarnings = 2;

    /// <summary>Where <c>activeactive deploy</c> wants the facts that it writes a deployment from; null in any other run.</summary>
    public static string? FactsFile => Environment.GetEnvironmentVariable("ACTIVEACTIVE_FACTS_FILE");

    /// <summary>Runs before <c>Main</c>.</summary>
    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable("ACTIVEACTIVE_CHECK_FILE") is not { } path) return;
        Environment.SetEnvironmentVariable("DOTNET_STARTUP_HOOKS", null); // programs that the application runs lack this assembly
        DiagnosticListener.AllListeners.Subscribe(new StartupHook(path));
    }

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: "HostBuilt", Value: IHost host }) return;
        var code = Failed;
        try
        {
            (var lines, code) = Check(host.Services);
            if (code != Failed && FactsFile is { } facts) File.WriteAllText(facts, FactsOf(host.Services));
            File.WriteAllLines(file, lines);
        }
        catch (Exception error)
        {
            Console.Error.WriteLine(error);
        }

        // The application could catch an exception, and go on.
        Environment.Exit(code);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static string FactsOf(IServiceProvider services)
    {
        var (settings, configuration) = (services.GetRequiredService<SiloSettings>(), services.GetRequiredService<IConfiguration>());
        var cluster = services.GetRequiredService<IOptions<ClusterOptions>>().Value;
        var isNamed = !string.IsNullOrWhiteSpace(new SettingsView(configuration)["Silo:ServiceId"]);
        var replicates = services.GetRequiredService<SharedGrains>().Classes.Any(grain => ReplicatedParameters.Of(grain).Any());
        return JsonSerializer.Serialize(new
        {
            ServiceId = isNamed ? settings.Silo.ServiceId : null,
            settings.Strong.Groups,
            NeedsHub = settings.Replication.Enabled && (replicates || settings.Streams.Hub.Length > 0),
            UsesEventHubs = settings.Streams.Hub.Length > 0,
            OverridesCluster = (cluster.ServiceId, cluster.ClusterId) != (settings.Silo.ServiceId, settings.Silo.ClusterId),
        });
    }

    private static (string[] Lines, int Code) Check(IServiceProvider services)
    {
        try
        {
            if (services.GetService<SharingReport>() is not { } report)
                return (["the first host that the application builds is no silo: call builder.AddActiveActiveSilo() on it."], Failed);
            ActivatorUtilities.CreateInstance<SharingCheck>(services).ValidateConfiguration();
            var entries = report.Read();
            string[] warnings = [.. entries.Where(e => e.Warning is not null).Select(e => $"warning: {e.Kind} {e.Name}: {e.Warning}")];
            var total = warnings.Length switch { 0 => "No warnings.", 1 => "1 warning.", var count => $"{count} warnings." };
            return ([.. entries.Select(e => $"{e.Kind,-9} {e.Name}: {e.How}"), "", .. warnings, total], warnings is [] ? 0 : HasWarnings);
        }
        catch (Exception error) when (error is OrleansConfigurationException or StrongStateSetupException)
        {
            return ([error.Message], Failed);
        }
    }
}
