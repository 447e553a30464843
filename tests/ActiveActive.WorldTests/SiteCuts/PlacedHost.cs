using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.WorldTests.Harness;
using ActiveActive.WorldTests.Networks;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>A silo or gateway at its site. All its runs share one log.</summary>
/// <param name="network">Where the site is a place.</param>
/// <param name="site">The site.</param>
/// <param name="name">Name of the process.</param>
/// <param name="program">Name of the project.</param>
/// <param name="settings">Its configuration.</param>
/// <param name="operations">Where it tells whether it is ready.</param>
/// <param name="logFile">Receives what it writes.</param>
internal sealed class PlacedHost(
    TestNetwork network, string site, string name, string program, IReadOnlyDictionary<string, string> settings, Uri operations,
    string logFile) : IAsyncDisposable
{
    private Arbitration.ChildProcess? _process;

    public string Site => site;

    public string Name => name;

    public string LogFile => logFile;

    /// <summary>Starts it; what was left of an earlier run is gone then.</summary>
    public async Task StartAsync()
    {
        await DisposeAsync();
        string[] command =
            [Path.Combine(LauncherProcess.Built(program), program + ".dll"), .. settings.Select(s => $"--{s.Key}={s.Value}")];
        _process = network.Start(site, DotnetHost.Path, command, logFile);
    }

    /// <summary>Kills it, as in a power failure, and restarts it, as a supervisor would.</summary>
    public async Task RestartAsync()
    {
        await _process!.KillAsync();
        await StartAsync();
    }

    /// <summary>Whether it has ended by itself.</summary>
    public bool HasEnded => _process is null or { HasExited: true };

    /// <summary>Suspends or resumes it.</summary>
    public void Pause(bool isPaused) => Posix.Signal(_process!.Pid, isPaused ? PosixSignal.Stop : PosixSignal.Continue);

    /// <summary>Restarts it if it has exited, as a supervisor would. Returns why it is not ready, or null.</summary>
    public async Task<string?> TroubleAsync(HttpClient http)
    {
        if (_process is not { HasExited: false })
        {
            var last = _process?.Tail;
            await StartAsync();
            return $"{name} had ended: {last}";
        }

        return await new HttpProbe(http, operations).CheckAsync(TestContext.Current.CancellationToken) is { } trouble
            ? $"{name}: {trouble}" : null;
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _process = null;
    }
}
