using System.Net.Sockets;
using System.Text.Json.Nodes;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Tests.Deployment;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Alerts;

/// <summary>
/// A world whose own Prometheus and Alertmanager have <see cref="HurriedAlerts"/>. Its limits are so small that they can be reached.
/// </summary>
internal sealed class WatchedWorld : IAsyncDisposable
{
    private static readonly string[] Settings =
    [
        "Replication:MaxDirtyGrains=2", "Replication:MaxParked=2", "Replication:ConflictsPerGrain=1", "Replication:TombstoneAge=00:00:01",
        "Replication:ComparePeriod=00:00:05", "Strong:MaxTransactionStates=5",
    ];

    private readonly string _folder = TestFolder.CreateForWorld();
    private AlertInbox? _inbox;
    private LauncherProcess? _launcher;
    private WorldAccess? _access;

    public WorldAccess Access => _access!;

    /// <summary>The world's folder.</summary>
    public string Data => _launcher!.Data;

    public static async Task<WatchedWorld> StartAsync()
    {
        var world = new WatchedWorld();
        try
        {
            world._inbox = await AlertInbox.StartAsync();
            HurriedAlerts.Write(Path.Combine(world._folder, "alerts"), world._inbox.Address);
            world._launcher = LauncherProcess.Start(
                Path.Combine(world._folder, "world"),
                [
                    "--profile", WorldOptions.Services, "--silos", "1", "--alerts", Path.Combine(world._folder, "alerts"),
                    .. Settings.SelectMany(s => new[] { "--silo-setting", s }),
                ]);
            world._access = await WorldAccess.OpenAsync(world._launcher);
            await world._launcher.EventAsync(
                "somebody to watch", e => (string?)e["name"] == "prometheus" && (string?)e["status"] == WorldStatus.Up, LastResort.Limit);
            return world;
        }
        catch
        {
            await world.DisposeAsync();
            throw;
        }
    }

    /// <summary>Keeps a fault going until every expected receiver has been alerted, and the doctor has seen it.</summary>
    public async Task SufferAsync(Trouble trouble)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var making = trouble.MakeAsync(this, enough.Token);
        var found = new HashSet<string>(StringComparer.Ordinal);
        await Until.HoldsAsync($"alerts of trouble '{trouble.Name}'", async () =>
        {
            if (making.IsFaulted) await making;
            if (!trouble.Findings.All(found.Contains)) found.UnionWith(await AskDoctorAsync());
            var untold = trouble.Alerts.Where(a => !_inbox!.Told.ContainsKey((HurriedAlerts.Receivers[a], a))).ToArray();
            if (untold.Length > 0) return $"untold are {string.Join(", ", untold)}; told was {string.Join(", ", _inbox!.Told.Keys)}";
            return trouble.Findings.All(found.Contains) ? null
                : $"the doctor lacks {string.Join(", ", trouble.Findings.Except(found))}; it found {string.Join(", ", found)}";
        });
        await enough.CancelAsync();
        await making.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Calls a site repeatedly, ignoring the results.</summary>
    /// <param name="callers">So many at once.</param>
    /// <param name="site">Whose gateway is called.</param>
    /// <param name="call">Path and body of a call, by its number.</param>
    /// <param name="stop">Ends it.</param>
    public Task CallAsync(
        int callers, string site, Func<int, (HttpMethod Method, string Path, JsonObject Body)> call, CancellationToken stop)
    {
        var number = 0;
        return Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (!stop.IsCancellationRequested)
            {
                var (method, path, body) = call(Interlocked.Increment(ref number));
                try
                {
                    await WriteAsync(site, method, path, body);
                }
                catch (Exception error) when (error is HttpRequestException or SocketException)
                {
                    // The gateway may be what is broken.
                }

                await Task.Delay(10, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }));
    }

    /// <summary>Makes one call, ignoring the result. It has no idempotency key, so nothing may retry it.</summary>
    public async Task WriteAsync(string site, HttpMethod method, string path, JsonObject body)
    {
        using var request = new HttpRequestMessage(method, Access.Addresses.Gateways[site] + path)
        {
            Content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json"),
        };
        request.Headers.Add("Prefer-Site", site);
        using var answer = await Access.Http.SendAsync(request);
    }

    public async ValueTask DisposeAsync()
    {
        _access?.Dispose();
        if (_launcher is not null) await _launcher.DisposeAsync();
        if (_inbox is not null) await _inbox.DisposeAsync();
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The kinds of its findings and notes.</summary>
    private async Task<IEnumerable<string>> AskDoctorAsync()
    {
        using var answer = await Access.SendAsync(HttpMethod.Get, $"{Access.Addresses.Admins["a"]}/admin/doctor", withKey: true);
        var found = JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
        return found["findings"]!.AsArray().Concat(found["notes"]!.AsArray()).SelectMany(f => f!["kinds"]!.AsArray().GetValues<string>());
    }
}

/// <summary>Something that goes wrong in a world.</summary>
/// <param name="Name">What.</param>
/// <param name="MakeAsync">Makes it, and goes on making it until it is told to stop.</param>
/// <param name="Alerts">What has to be told of it.</param>
internal sealed record Trouble(string Name, Func<WatchedWorld, CancellationToken, Task> MakeAsync, params string[] Alerts)
{
    /// <summary>What <c>client doctor</c> has to name.</summary>
    public string[] Findings { get; init; } = [];
}
