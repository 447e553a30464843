using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.Operations;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Gives the user's web applications what <c>dotnet run</c> would: their settings, their static files and an address.</summary>
internal static class OwnPrograms
{
    /// <summary>Above the longest default of <c>Silo:ShutdownTimeout</c>: all its grains may have to save.</summary>
    public static readonly TimeSpan SiloStop = TimeSpan.FromSeconds(130);

    /// <summary>Call it after all roles have taken their ports, so that those are the same with any program.</summary>
    public static ProcessSpec Complete(ProcessSpec process, WorldPlan plan)
    {
        var program = process.Role switch
        {
            ProcessRole.Silo when !plan.Options.OwnSilos => plan.Options.SiloProgram,
            ProcessRole.Gateway => plan.Options.GatewayProgram,
            _ => null,
        };
        var given = process.Role == ProcessRole.Silo ? plan.Options.SiloSettings : plan.Options.GatewaySettings;
        var isOwn = program is not null || (plan.Options.OnlyPlanned && process.Role is ProcessRole.Silo or ProcessRole.Gateway)
            || (plan.Options.OwnSilos && process.Role == ProcessRole.Silo);
        if (isOwn && PrefixedSettings.AreReadBy(program))
            process = process with { Environment = PrefixedSettings.Of(process.Environment, given) };
        if (isOwn) process = process with { Environment = WithWebKeys(process.Environment, plan.Folder) };
        if (program is null) return process;
        var settings = FilesOf(Path.GetFullPath(program), Environment.CurrentDirectory);
        // Without a prefix it wins over an address in appsettings.json, which the silos cannot share.
        if (process.Role == ProcessRole.Silo) settings["URLS"] = TakeAddress(plan, process.Site);
        foreach (var (key, value) in process.Environment) settings[key] = value;
        return process with { Environment = settings, StopWithin = process.Role == ProcessRole.Silo ? SiloStop : process.StopWithin };
    }

    /// <summary>The variables that lead a program to its files. Without them it looks in the folder it is started from.</summary>
    internal static Dictionary<string, string> FilesOf(string program, string startedFrom)
    {
        var settings = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var folder = Path.GetDirectoryName(program)!;
        // A project's folder also has the files that a build does not copy. Only a published wwwroot has more.
        var isInProject = File.Exists(Path.Combine(startedFrom, Path.GetFileNameWithoutExtension(program) + ".csproj"));
        if (Directory.Exists(Path.Combine(folder, "wwwroot")) || (!isInProject && File.Exists(Path.Combine(folder, "appsettings.json"))))
            settings["ASPNETCORE_CONTENTROOT"] = settings["DOTNET_CONTENTROOT"] = folder; // a worker reads only the second
        var assets = Path.ChangeExtension(program, "staticwebassets.runtime.json");
        if (File.Exists(assets)) settings["ASPNETCORE_STATICWEBASSETS"] = assets;
        return settings;
    }

    /// <summary>Adds the secret of the key ring. Aspire's front ends take it from their gateway's settings.</summary>
    public static Dictionary<string, string> WithWebKeys(IReadOnlyDictionary<string, string> settings, WorldFolder folder)
    {
        OperationsKeyFile.ReadOrCreate(folder.WebKeysFile);
        var all = new Dictionary<string, string>(settings, StringComparer.OrdinalIgnoreCase);
        all.TryAdd("WebKeys__SecretFile", folder.WebKeysFile);
        return all;
    }

    /// <summary>Only a site's first silo gets a known port: the block has too few for all.</summary>
    private static string TakeAddress(WorldPlan plan, string siteName)
    {
        var site = plan.Sites.First(site => site.Site == siteName);
        if (site.ApplicationUrl is not null || plan.Ports.TryTake() is not { } port) return "http://127.0.0.1:0";
        site.ApplicationUrl = new Uri($"http://127.0.0.1:{port}");
        return site.ApplicationUrl.Origin();
    }
}
