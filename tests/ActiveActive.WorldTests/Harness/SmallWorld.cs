using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.WorldTests.Harness;

/// <summary>
/// A world of one silo a site, for what needs no more; it may be stopped and started again, and forgets grains that were emptied at once.
/// Its silos are those of an application that adds grains of its own to the shop.
/// </summary>
public class SmallWorld : IAsyncLifetime
{
    private readonly string _folder = TestFolder.CreateForWorld();
    private readonly string _program;
    private readonly string[] _settings;

    /// <summary>As the tests of worlds use it.</summary>
    public SmallWorld() : this("Ballots", "Replication:TombstoneAge=00:00:02")
    {
    }

    /// <summary>A world around other programs.</summary>
    /// <param name="program">Its silos.</param>
    /// <param name="settings">Settings of the silos.</param>
    private protected SmallWorld(string program, params string[] settings)
    {
        _program = program;
        _settings = ["--service-id", "shop", .. settings.SelectMany(setting => (string[])["--silo-setting", setting])];
    }

    /// <summary>Its gateways.</summary>
    protected virtual string Gateway => "Gateway";

    /// <summary>Their settings.</summary>
    protected virtual string[] GatewaySettings => [];

    internal LauncherProcess Launcher { get; private set; } = null!;

    internal WorldAccess Access { get; private set; } = null!;

    /// <inheritdoc/>
    public virtual async ValueTask InitializeAsync()
    {
        Launcher = LauncherProcess.Start(Path.Combine(_folder, "world"), [
            "--profile", WorldOptions.Embedded, "--silos", "1",
            "--silo-program", ProgramOf(_program), "--gateway-program", ProgramOf(Gateway), .. _settings, .. WorldFixture.Patience,
            .. GatewaySettings.SelectMany(setting => (string[])["--gateway-setting", setting]),
        ]);
        Access = await WorldAccess.OpenAsync(Launcher);
    }

    /// <summary>Stops it in good order, and starts it again on the same folder.</summary>
    internal async Task RestartAsync()
    {
        Assert.Equal(0, await Launcher.TerminateAsync());
        await Launcher.NothingLeftAsync(TimeSpan.Zero);
        await EndAsync();
        await InitializeAsync();
    }

    /// <inheritdoc/>
    public virtual async ValueTask DisposeAsync()
    {
        await EndAsync();
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private static string ProgramOf(string name) => Path.Combine(LauncherProcess.Built(name), $"{name}.dll");

    private async Task EndAsync()
    {
        Access?.Dispose();
        if (Launcher is not null) await Launcher.DisposeAsync();
    }
}
