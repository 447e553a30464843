using ActiveActive.LocalWorld.Processes;
using ActiveActive.Operator;
using ActiveActive.WorldTests.Harness;
using ActiveActive.WorldTests.Postgres;
using ActiveActive.WorldTests.Stores;
using ActiveActive.WorldTests.Versions;

namespace ActiveActive.WorldTests.Backup;

/// <summary>
/// A team moves a site to another kind of store as <c>docs/reference/postgresql.md</c> says, while callers of both sites work.
/// </summary>
[Collection(AloneTests.Name)]
public sealed class MovingSiteTests : IAsyncDisposable
{
    private readonly string _folder = TestFolder.CreateForWorld();
    private readonly List<Arbitration.ChildProcess> _silos = [];

    [Fact]
    public async Task Site_MovesToPostgresAndBackUnderLoad_FailsNoCallAndLosesNothing()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        await using TestStore postgres = new PostgresProcess(), redis = new RedisProcess();
        await Task.WhenAll(postgres.StartAsync(), redis.StartAsync());
        await using var world = LauncherProcess.Start(
            $"{_folder}/world",
            ["--profile", "services", "--silos", "1", "--own-silos", "--gateway-setting", "Gateway:BusyLimit=1", .. WorldFixture.Patience]);
        await world.ReadyAsync();
        Start(world, "b-1");
        Start(world, "a-1");
        using var access = await WorldAccess.OpenAsync(world);
        await InSyncAsync(access);
        using var enough = new CancellationTokenSource();
        await using var a = RollingUpdateTests.Shoppers(access, "a", "b");
        await using var b = RollingUpdateTests.Shoppers(access, "b", "a");
        await Task.WhenAll(a.PrepareAsync(enough.Token), b.PrepareAsync(enough.Token));
        var shopping = Task.WhenAll(a.RunAsync(enough.Token), b.RunAsync(enough.Token));

        try
        {
            await RollingUpdateTests.AnsweredAsync([a, b]);
            await MoveAsync(world, access, access.World.Stores[0].Endpoint, postgres.ConnectionString);
            await RollingUpdateTests.AnsweredAsync([a, b]);
            await MoveAsync(world, access, postgres.ConnectionString, redis.ConnectionString);
            await RollingUpdateTests.AnsweredAsync([a, b]);
        }
        finally
        {
            await enough.CancelAsync();
        }

        foreach (var summary in await shopping) RollingUpdateTests.Judge(summary);
        await ClientAsync(world, "verify", "--wait", "120");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var silo in _silos) await silo.DisposeAsync();
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
    }

    private static async Task ClientAsync(LauncherProcess world, params string[] command)
    {
        var (code, text) = await world.ClientAsync(command);
        Assert.True(code == 0, text);
    }

    private static Task InSyncAsync(WorldAccess access) => Until.HoldsAsync("both stores to have everything", () =>
        new LocalWorld.Chaos.StoreLoss(
            access.Admin, access.Addresses.Sites.ToDictionary(site => site, _ => new SemaphoreSlim(0)), 0, TimeProvider.System)
            .MissingAsync(TestContext.Current.CancellationToken));

    private async Task MoveAsync(LauncherProcess world, WorldAccess access, string from, string to)
    {
        await ClientAsync(world, "drain", "a");
        await ClientAsync(world, "ownership", "move", "b", "--all");
        Posix.Signal(_silos[^1].Pid, PosixSignal.Terminate);
        await Until.TrueAsync("the silo to stop", () => _silos[^1].HasExited);
        using var told = new StringWriter();
        string[] command = ["move-store", "--world", world.Data, "--site", "a", "--store", $"a={from}", "--to", "$NEW"];
        Assert.True(await OperatorProgram.RunAsync(command, told, told, name => name == "NEW" ? to : null, default) == 0, told.ToString());
        Start(world, "a-1", $"ActiveActive__Store__ConnectionString={to}");
        await InSyncAsync(access);
        // An idle group names the old store until its holder next asks for it.
        await ClientAsync(world, "verify", "--wait", "180");
        await ClientAsync(world, "undrain", "a");
        await ClientAsync(world, "ownership", "move", "a", "--all");
    }

    private void Start(LauncherProcess world, string silo, params string[] settings) => _silos.Add(Arbitration.ChildProcess.Start(
        "env",
        [.. File.ReadLines($"{world.Data}/silos/{silo}.env"), .. settings, DotnetHost.Path, $"{LauncherProcess.Built("Silo")}/Silo.dll"],
        $"{_folder}/{silo}.log"));
}
