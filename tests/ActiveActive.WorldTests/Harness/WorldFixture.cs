using System.Net.Http.Json;
using ActiveActive.LocalWorld.Demo;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.WorldTests.Harness;

/// <summary>A world that the tests of one profile share, so that its start is paid for once. A test leaves it as it found it.</summary>
public abstract class WorldFixture(string profile) : IAsyncLifetime
{
    /// <summary>How long gateways wait for an answer before they say that the outcome is not known.</summary>
    internal static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);

    /// <summary>On a busy machine, a slow read must not go to the other site.</summary>
    internal static readonly string[] Patience = ["--gateway-setting", $"Gateway:AttemptTimeout={AttemptTimeout:c}"];

    private readonly string _folder = TestFolder.CreateForWorld();
    private LauncherProcess? _launcher;
    private WorldAccess? _access;

    /// <summary>The profile.</summary>
    public string Profile => profile;

    /// <summary>Why no test of this profile can run here; null when they can.</summary>
    public string? Missing { get; } = profile == WorldOptions.Services ? MissingServices() : null;

    internal LauncherProcess Launcher => _launcher!;

    /// <summary>The world; skips the test when this machine cannot run it.</summary>
    internal WorldAccess Access
    {
        get
        {
            Require();
            return _access!;
        }
    }

    /// <summary>Skips the test when this machine cannot run the profile.</summary>
    public void Require()
    {
        if (Missing is not null) Assert.Skip(Missing);
    }

    /// <summary>A tour of a few steps.</summary>
    internal async Task TourAsync(params IDemoStep[] steps)
    {
        using var told = new StringWriter();
        var results = await new Tour(Access.Clients, new TourVoice(told, json: false), TimeProvider.System)
            .RunAsync(steps, TestContext.Current.CancellationToken);
        TestContext.Current.TestOutputHelper?.WriteLine(told.ToString());
        Assert.All(results, r => Assert.True(r.Failure is null, $"{r.Step.Title}: {r.Failure}"));
        Assert.Equal(steps.Length, results.Count);
    }

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        if (Missing is not null) return;
        _launcher = LauncherProcess.Start(Path.Combine(_folder, "world"), ["--profile", profile, .. Patience]);
        _access = await WorldAccess.OpenAsync(_launcher);
    }

    /// <summary>
    /// Makes the world what it was at its start, whatever an earlier test left: no fault is active, every gateway writes in every site,
    /// nothing is missing, and each site owns its groups.
    /// </summary>
    /// <remarks>With the first call of a kind each process compiles what it needs, which on a busy machine takes longer than a call may:
    /// that has happened here.</remarks>
    internal async Task RestoreAsync()
    {
        if (Missing is not null) return;
        await Access.HealAsync();
        foreach (var gateway in Access.Addresses.Gateways.Values)
            foreach (var site in Access.Addresses.Sites) await RestoredAsync(gateway, site);
        await Until.HoldsAsync("the world to be whole", async () => await Access.MissingAsync() ?? await MoveGroupsBackAsync(), Troubles);
    }

    /// <summary>With failover off, groups stay where a fault has driven them.</summary>
    /// <returns>Null if none was away.</returns>
    private async Task<string?> MoveGroupsBackAsync()
    {
        var stop = TestContext.Current.CancellationToken;
        var away = (await Access.Admin.GetOwnershipAsync(stop)).Groups.Count(g => g.Owner != g.PreferredSite);
        if (away == 0) return null;
        await Access.Admin.MoveBackAsync(null, stop);
        return $"{away} groups were not with their preferred site";
    }

    private Task RestoredAsync(string gateway, string site) => Until.HoldsAsync($"{gateway} to write in site {site}", async () =>
    {
        using var put = new HttpRequestMessage(
            HttpMethod.Put, $"{gateway}/shop/products/restored-{site}")
        {
            Content = JsonContent.Create(
                new { name = "Cup", priceCents = 900 })
        };
        put.Headers.Add("Prefer-Site", site);
        using var answer = await Access.Http.SendAsync(put);
        var from = answer.Headers.TryGetValues("Site", out var values) ? values.Single() : "";
        return answer.IsSuccessStatusCode && from == site
            ? null : $"{answer.StatusCode} from site '{from}': {await answer.Content.ReadAsStringAsync()}";
    });

    /// <summary>
    /// The last warnings that each process of the world has logged: its folder is gone when somebody reads of the failure.
    /// </summary>
    internal string Troubles()
    {
        const int Last = 3;
        const int Width = 240;
        var troubles = from file in Directory.GetFiles(Path.Combine(_folder, "world", "logs"), "*.log").Order(StringComparer.Ordinal)
                       from line in File.ReadLines(file).Where(
                           l => l.Contains(" warn: ", StringComparison.Ordinal) || l.Contains(" fail: ", StringComparison.Ordinal))
                           .TakeLast(Last)
                       select $"\n{Path.GetFileNameWithoutExtension(file)}: {line[..Math.Min(line.Length, Width)]}";
        return string.Concat(troubles);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _access?.Dispose();
        if (_launcher is not null) await _launcher.DisposeAsync();
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null)
            Directory.Delete(_folder, recursive: true); // else whoever asked for it reads the logs
        GC.SuppressFinalize(this);
    }

    /// <summary>Why the services profile cannot run on this machine; null when it can.</summary>
    internal static string? MissingServices()
    {
        var missing = new List<string>();
        if (InstalledProgram.Find("redis-server") is null) missing.Add("redis-server");
        if (PostgresBinaries.Installed().Count == 0) missing.Add("postgresql");
        if (InstalledProgram.Find("etcd") is null) missing.Add("etcd-server");
        return missing.Count == 0 ? null : $"needs real servers: apt-get install {string.Join(' ', missing)}";
    }
}
