using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Aspire.Hosting;

namespace ActiveActive.Planning;

/// <summary>Says what runs in two sites.</summary>
internal interface ILauncher
{
    /// <summary>Prepares the folder of two sites, and says what to run in them.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="sites">Their ids.</param>
    /// <param name="silosPerSite">Silos of each site.</param>
    /// <param name="serviceId">Service id of the application; null for the default.</param>
    /// <param name="store">The launcher's <c>--store</c>; null for the default.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A <see cref="PlannedWorld"/> as JSON.</returns>
    /// <exception cref="DistributedApplicationException">Planning failed; the message says why.</exception>
    Task<string> PlanAsync(
        string folder, IReadOnlyList<string> sites, int silosPerSite, string? serviceId, string? store,
        CancellationToken cancellationToken);
}

/// <summary>
/// The launcher of local worlds, a separate program. It reserves the folder and ports while the app host runs, and stops leftover processes
/// however the app host exits.
/// </summary>
/// <param name="appHost">The app host, into which a package writes the launcher's location.</param>
internal sealed class Launcher(Assembly? appHost) : ILauncher, IDisposable
{
    /// <summary>Assembly metadata key, and the name of the file that replaces the metadata in a checkout.</summary>
    private const string Place = "ActiveActive.Launcher";

    private readonly List<Process> _running = [];

    /// <inheritdoc/>
    public async Task<string> PlanAsync(
        string folder, IReadOnlyList<string> sites, int silosPerSite, string? serviceId, string? store, CancellationToken cancellationToken)
    {
        var process = Start(folder, sites, silosPerSite, serviceId, store);
        lock (_running) _running.Add(process);
        var trouble = process.StandardError.ReadToEndAsync(cancellationToken);
        if (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } plan) return plan;
        // The launcher's message names its own folder option.
        const string Ours = nameof(ActiveActiveBuilderExtensions.WithDataFolder);
        var reason = (await trouble).Trim().Replace("--data", Ours, StringComparison.Ordinal);
        throw new DistributedApplicationException($"The sites cannot be started: {reason}");
    }

    /// <summary>Signals that the app host is exiting. The launcher stays until the processes exit; no need to wait for it.</summary>
    public void Dispose()
    {
        lock (_running)
            foreach (var process in _running)
            {
                process.StandardInput.Close();
                process.Dispose();
            }
    }

    private Process Start(string folder, IReadOnlyList<string> sites, int silosPerSite, string? serviceId, string? store)
    {
        var silos = silosPerSite.ToString(CultureInfo.InvariantCulture);
        var start = new ProcessStartInfo(
            "dotnet",
            [
                Find(), "plan", "--data", folder, "--sites", string.Join(',', sites), "--silos", silos,
                .. serviceId is null ? (string[])[] : ["--service-id", serviceId],
                .. store is null ? (string[])[] : ["--store", store],
            ])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception error)
        {
            throw new DistributedApplicationException($"The program 'dotnet' cannot be started: {error.Message}", error);
        }
    }

    private string Find()
    {
        var program = new[] { appHost, Assembly.GetEntryAssembly() }.OfType<Assembly>()
            .SelectMany(assembly => assembly.GetCustomAttributes<AssemblyMetadataAttribute>())
            .FirstOrDefault(metadata => metadata.Key == Place)?.Value;
        var file = Path.Combine(AppContext.BaseDirectory, Place);
        if (program is null && File.Exists(file)) program = File.ReadAllText(file).Trim();
        return File.Exists(program) ? program : throw new DistributedApplicationException(
            $"The local world launcher is missing{(program is null ? "" : $" at '{program}'")}: restore the package ActiveActive.Aspire, "
            + "or build the checkout that the app host refers to.");
    }
}
