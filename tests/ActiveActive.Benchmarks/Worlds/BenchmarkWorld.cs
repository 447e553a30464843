using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.World;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>The local world as its users start it, with every process in it.</summary>
internal sealed class BenchmarkWorld : IDisposable
{
    private static readonly TimeSpan StartsWithin = TimeSpan.FromMinutes(6);

    private readonly Process _launcher;
    private readonly string _folder;

    private BenchmarkWorld(Process launcher, string folder, WorldDocument world, AdminClient admin)
    {
        (_launcher, _folder, Admin) = (launcher, folder, admin);
        Gateways = [.. world.Gateways.Select(g => new Uri(g.Endpoint))];
        (Home, Store) = (world.Gateways[0].Site, world.Stores[0].Endpoint);
        Stores = [.. world.Stores.Where(store => store.Name.StartsWith("store-", StringComparison.Ordinal))];
        HomeProcesses = [.. world.Silos.Concat(world.Gateways).Concat(world.Stores).Concat(world.Hubs).Where(p => p.Site == Home)
            .Select(p => p.Pid).OfType<int>()];
        Processes = [.. world.Silos.Concat(world.Gateways).Concat(world.Stores).Concat(world.Arbiters).Concat(world.Hubs)
            .Select(p => p.Pid).OfType<int>().Select(Process.GetProcessById)];
    }

    /// <summary>Where callers go: the gateway of <see cref="Home"/>.</summary>
    public Uri Gateway => Gateways[0];

    /// <summary>That of each site.</summary>
    public IReadOnlyList<Uri> Gateways { get; }

    public string Home { get; }

    /// <summary>Address of the first site's Redis.</summary>
    public string Store { get; }

    public IReadOnlyList<WorldProcess> Stores { get; }

    public AdminClient Admin { get; }

    /// <summary>Its data folder.</summary>
    public string Data => Path.Combine(_folder, "world");

    /// <summary>What does the work: silos, gateways, stores, arbiter and hubs.</summary>
    public IReadOnlyList<Process> Processes { get; }

    /// <summary>The pids of the silos, gateway, stores and hub of <see cref="Home"/>.</summary>
    public IReadOnlyList<int> HomeProcesses { get; }

    /// <summary>Starts one and waits until every silo takes part, every group has an owner, and nothing is left to be exchanged.</summary>
    public static Task<BenchmarkWorld> StartAsync(string profile, IReadOnlyList<string> siloSettings, params string[] options) =>
        StartAsync(profile, siloSettings, _ => Task.CompletedTask, options);

    /// <summary>The same for <c>--own-silos</c>, with a function that gets the data folder and starts them.</summary>
    public static async Task<BenchmarkWorld> StartAsync(
        string profile, IReadOnlyList<string> siloSettings, Func<string, Task> startSilos, params string[] options)
    {
        var program = Path.Combine(FolderOf("LocalWorld"), "LocalWorld.dll");
        var folder = Directory.CreateTempSubdirectory("benchmark-world-").FullName;
        // PostgreSQL runs as another user.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var data = Path.Combine(folder, "world");
        var launcher = Process.Start(
            new ProcessStartInfo("dotnet", [
                program, "--json", "--data", data, "--profile", profile, .. siloSettings.SelectMany(s => new[] { "--silo-setting", s }),
                .. options,
            ])
            { RedirectStandardOutput = true })!;
        try
        {
            await ReadyAsync(launcher);
            await startSilos(data);
            var world = JsonSerializer.Deserialize(
                await File.ReadAllTextAsync(Path.Combine(data, "world.json")), WorldJson.Default.WorldDocument)!;
            var admin = new AdminClient(
                [.. world.Gateways.Select(g => new Uri(g.OperationsUrl!))],
                (await File.ReadAllTextAsync(Path.Combine(data, "admin.key"))).Trim(), TimeSpan.FromSeconds(30));
            await WhenWholeAsync(admin, profile);
            // A site that starts slowly has its groups taken by another, and would stay without work.
            await admin.MoveBackAsync(groups: null, default);
            await WhenWholeAsync(admin, profile);
            var running = new BenchmarkWorld(launcher, folder, await admin.GetWorldAsync(default), admin);
            await running.ExchangedAsync();
            return running;
        }
        catch
        {
            End(launcher, folder);
            throw;
        }
    }

    /// <summary>
    /// Completes when the other site has everything that was written: until then its work is on the account of whoever wrote.
    /// </summary>
    public async Task ExchangedAsync()
    {
        var asked = DateTimeOffset.UtcNow;
        while ((await Admin.GetReplicationAsync(default)).Sites.Any(
            s => s.Report is not { LostIfDied: { Total: 0, IsComplete: true } } report || report.At < asked)) await Task.Delay(100);
    }

    /// <summary>Where a program is that was built together with this one.</summary>
    public static string FolderOf(string program)
    {
        var own = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        return Path.Combine(own.Parent!.Parent!.FullName, program, own.Name);
    }

    /// <summary>With <c>--own-silos</c>: the files with each silo's settings, those of site a first.</summary>
    public static IEnumerable<string> SiloFiles(string data) =>
        Directory.GetFiles(Path.Combine(data, "silos"), "*.env").Order(StringComparer.Ordinal);

    /// <summary>An application with the settings of such a file.</summary>
    public static WebApplicationBuilder SiloBuilder(string file)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddInMemoryCollection(File.ReadLines(file).Select(line => line.Split('=', 2))
            .ToDictionary(pair => pair[0].Replace("__", ":", StringComparison.Ordinal), string? (pair) => pair[1]));
        builder.Services.Configure<SharingOptions>(OnlyWarn);
        return builder;
    }

    /// <summary>A silo in this process sees the grains of all benchmarks, and has providers for its own.</summary>
    public static void OnlyWarn(SharingOptions sharing) => sharing.OnlyWarns = true;

    /// <summary>A new client of <see cref="Gateway"/>.</summary>
    public HttpClient NewCaller() => new(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { BaseAddress = Gateway };

    public void Dispose()
    {
        Admin.Dispose();
        foreach (var process in Processes) process.Dispose();
        End(_launcher, _folder);
    }

    private static async Task ReadyAsync(Process launcher)
    {
        while (await launcher.StandardOutput.ReadLineAsync() is { } line)
        {
            var said = JsonNode.Parse(line)!;
            if ((string?)said["event"] == "failed") throw new InvalidOperationException((string?)said["message"]);
            if ((string?)said["event"] != "ready") continue;
            _ = launcher.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
            return;
        }

        throw new InvalidOperationException("the world ended before it was ready");
    }

    private static async Task WhenWholeAsync(AdminClient admin, string profile)
    {
        for (var began = Stopwatch.GetTimestamp(); !await IsWholeAsync(admin); await Task.Delay(500))
            if (Stopwatch.GetElapsedTime(began) > StartsWithin)
                throw new InvalidOperationException($"the world of profile {profile} did not become whole");
    }

    private static async Task<bool> IsWholeAsync(AdminClient admin)
    {
        var (ownership, world) = (await admin.GetOwnershipAsync(default), await admin.GetWorldAsync(default));
        var near = world.Sites.Count - (ownership.Far is null ? 0 : 1);
        return ownership.Groups.Count > 0 && ownership.Groups.All(g => g.IsLive && g.InSync.Count == near)
            && ownership.Far is null or { BehindMs: not null } && world.Silos.All(s => s.Status == WorldStatus.Up);
    }

    private static void End(Process launcher, string folder)
    {
        using (var end = Process.Start("kill", ["-TERM", $"{launcher.Id}"])) end.WaitForExit();
        launcher.WaitForExit();
        launcher.Dispose();
        Directory.Delete(folder, recursive: true);
    }
}
