using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Ports;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.Operations;
using ActiveActive.SiteLink;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>
/// A world that is not running yet: its folder and ports are reserved, keys and certificates exist, and its processes are planned.
/// </summary>
internal sealed class PreparedWorld : IDisposable
{
    private PreparedWorld(WorldPlan plan, OperationsKey key, IReadOnlyList<ProcessSpec> processes) =>
        (Plan, Key, Processes) = (plan, key, processes);

    /// <summary>What is constant during the run.</summary>
    public WorldPlan Plan { get; }

    /// <summary>The key of its operating endpoints.</summary>
    public OperationsKey Key { get; }

    /// <summary>The processes to run.</summary>
    public IReadOnlyList<ProcessSpec> Processes { get; }

    /// <summary>Prepares one.</summary>
    /// <exception cref="WorldException">It cannot be prepared; the message says what is unusable. Nothing is held.</exception>
    public static async Task<PreparedWorld> OpenAsync(
        WorldOptions options, HttpClient http, TimeProvider time, CancellationToken cancellationToken)
    {
        if (OperatingSystem.IsWindows()) RefuseUnixServers(options);
        var folder = await WorldFolder.OpenAsync(options.Data, options.FolderPatience, time);
        PortBlock? ports = null;
        try
        {
            if (options.ServiceId.Length == 0) options = options with { ServiceId = folder.ServiceId ?? await ServiceIdOfAsync(options) };
            folder.Require(options.ServiceId);
            ports = PortBlock.Reserve(options.Port, folder.Path);
            var plan = new WorldPlan(options, folder, ports, Guid.NewGuid().ToString("N")[..12]);
            var key = ReadKey(folder);
            EnsureCertificates(plan, time);
            return new PreparedWorld(plan, key, await WorldRoles.PlanAsync(WorldRoles.Of(options.Profile, http), plan, cancellationToken));
        }
        catch
        {
            ports?.Dispose();
            folder.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Plan.Ports.Dispose();
        Plan.Folder.Dispose();
    }

    /// <exception cref="WorldException">An option asks for an installed server.</exception>
    internal static void RefuseUnixServers(WorldOptions options)
    {
        var option = options.Profile == WorldOptions.Services ? "--profile services"
            : options.Store.Contains("postgres", StringComparison.Ordinal) ? "--store postgres"
            : options.Hub == HubKinds.Redis ? "--hub redis"
            : null;
        if (option is not null)
            throw new WorldException($"{option} runs installed servers, which the launcher cannot on Windows: leave it out, or use WSL.");
    }

    /// <summary>The id that the silos' program has by itself. One that cannot be asked and has another refuses to start.</summary>
    private static async Task<string> ServiceIdOfAsync(WorldOptions options)
    {
        const string OfOrleans = Orleans.Configuration.ClusterOptions.DefaultServiceId;
        if (options.OwnSilos || options.OnlyPlanned) return OfOrleans;
        if (options.SiloProgram is not { } program) return WorldOptions.Shop;
        string[] settings = [.. options.SiloSettings.Select(setting => $"{setting.Key}={setting.Value}")];
        return (await CheckCommand.ExamineAsync(program, settings, environment: null, options.StartWithin)).Facts?.ServiceId ?? OfOrleans;
    }

    private static void EnsureCertificates(WorldPlan plan, TimeProvider time)
    {
        var files = SiteLinkCertificateFiles.Ensure(
            plan.Folder.Certificates, plan.Sites.Select(s => SiteId.Parse(s.Site)), ["127.0.0.1", "localhost"], time);
        foreach (var site in plan.Sites) site.Certificates = files[SiteId.Parse(site.Site)];
    }

    private static OperationsKey ReadKey(WorldFolder folder)
    {
        try
        {
            return OperationsKeyFile.FollowOrCreate(folder.KeyFile);
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new WorldException($"the key file cannot be used: {error.Message}");
        }
    }
}
