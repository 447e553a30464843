using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>
/// Killed launchers, with real servers because those are the hardest to stop. Uses the smallest worlds and runs alone, to spare the
/// machine.
/// </summary>
[Collection(AloneTests.Name)]
public sealed class LifecycleTests : IDisposable
{
    private static readonly TimeSpan EndsWithin = LastResort.Limit;
    private readonly string _folder = TestFolder.CreateForWorld();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <remarks>The second is killed during startup, once its servers are running.</remarks>
    [Fact]
    public async Task Launchers_AreKilled_LeaveNoProcessAndTheDataAreThereAgain()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        await KillWhileChildrenAreStoppedAsync();
        await using var second = Start();
        var left = await KillWithWardenAsync(second);

        await using var third = Start();
        await third.EventAsync("the start", e => (string?)e["event"] == "starting", EndsWithin);
        Assert.All(left, p => Assert.False(p.IsAlive, $"process {p.Pid} still runs"));
        using var access = await WorldAccess.OpenAsync(third);
        await KeptProducts.RequireAsync(access);
        Assert.Equal(0, await third.TerminateAsync());
        await third.NothingLeftAsync(TimeSpan.Zero);
    }

    /// <summary>Its warden ends all it has started.</summary>
    private async Task KillWhileChildrenAreStoppedAsync()
    {
        await using var first = Start();
        using var access = await WorldAccess.OpenAsync(first);
        await KeptProducts.WriteAsync(access);
        foreach (var name in (string[])["store-b", "a-1"])
            await access.Clients.InjectAsync(new FaultRequest { Kind = FaultKinds.Pause, Target = name, DurationSeconds = 600 }, default);
        first.Signal(PosixSignal.Kill);
        await first.ExitAsync(EndsWithin);
        await first.NothingLeftAsync(EndsWithin);
    }

    /// <summary>Nothing is left to stop its processes; the next launcher on the folder does that.</summary>
    private static async Task<IReadOnlyList<ProcessIdentity>> KillWithWardenAsync(LauncherProcess second)
    {
        await second.EventAsync("a silo to start", e => (string?)e["name"] == "a-1", EndsWithin);
        // A launcher that is stopped cannot replace the warden.
        second.Signal(PosixSignal.Stop);
        Posix.Signal((int)second.Starting!["warden"]!, PosixSignal.Kill);
        second.Signal(PosixSignal.Kill);
        await second.ExitAsync(EndsWithin);
        var left = second.Alive();
        Assert.NotEmpty(left);
        return left;
    }

    private LauncherProcess Start() =>
        LauncherProcess.Start(Path.Combine(_folder, "world"), "--silos", "1", "--profile", WorldOptions.Services);
}
