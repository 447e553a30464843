using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Chaos;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Terminal;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>Runs the plan of a command on worlds of its own, stops them whatever happens, and gives the exit code.</summary>
/// <param name="json">Whether events are reported as JSON.</param>
/// <param name="time">The clock.</param>
internal sealed class Exercise(bool json, TimeProvider time) : IDisposable
{
    private readonly Interrupts _interrupts = new(time);

    /// <summary>Reports the world's events.</summary>
    public IWorldReporter Reporter { get; } =
        json ? new JsonReporter(Console.Out, time) : new PlainReporter(Console.Out, Console.Error, time);

    /// <summary>Reports the plan's progress and verdicts.</summary>
    public ChaosVoice Voice { get; } = new(Console.Out, json, time);

    /// <summary>Cancelled by Ctrl-C.</summary>
    public CancellationToken Interrupted => _interrupts.First;

    /// <summary>Runs a plan. Failures and interruptions are reported, not thrown.</summary>
    /// <param name="name">Names the plan's temporary folder, which is removed if the plan holds.</param>
    /// <param name="data">A folder to use instead, which stays.</param>
    /// <param name="plan">Gets the folder. Returns what did not hold; null if everything did.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string name, string? data, Func<string, Task<string?>> plan)
    {
        var folder = data ?? TemporaryFolder(name);
        var failure = $"{name} did not finish";
        try
        {
            failure = await plan(folder);
        }
        catch (Exception error) when (error is WorldException or StepFailedException or ActiveActiveException)
        {
            Reporter.Failed(error.Message);
        }
        catch (OperationCanceledException) when (Interrupted.IsCancellationRequested)
        {
            Reporter.Failed("interrupted; nothing is left running.");
        }

        // The failure comes last, after what the world says while it stops.
        if (failure is not null) await Console.Error.WriteLineAsync($"localworld: {failure}; data and logs are in {folder}");
        else if (data is null) Directory.Delete(folder, recursive: true);
        return failure is null ? 0 : 1;
    }

    /// <summary>Runs a plan that ends with verdicts, and reports them.</summary>
    /// <returns>The exit code.</returns>
    public Task<int> JudgeAsync(string name, int seed, Func<string, Task<IReadOnlyList<CheckVerdict>>> plan) =>
        RunAsync(name, data: null, async folder =>
        {
            var verdicts = await plan(folder);
            var held = verdicts.All(verdict => verdict.Held);
            Voice.Verdicts(verdicts);
            Voice.Finish(held, seed, null);
            return held ? null : $"{name} with seed {seed} did not hold";
        });

    /// <summary>Starts a world, waits until it is ready, acts on it and stops it.</summary>
    /// <param name="options">World options.</param>
    /// <param name="act">What to do with it.</param>
    /// <param name="stopsGracefully">False kills its processes at once, which is fine if its data is not reused.</param>
    public async Task<T> OnWorldAsync<T>(WorldOptions options, Func<RunningWorld, Task<T>> act, bool stopsGracefully = false)
    {
        var world = await RunningWorld.StartAsync(options, Reporter, time, Interrupted);
        try
        {
            await world.WholeAsync(Interrupted);
            return await act(world);
        }
        finally
        {
            await UpCommand.StopAsync(world, Reporter, time, stopsGracefully ? _interrupts.Second : new CancellationToken(canceled: true));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _interrupts.Dispose();

    /// <summary>A folder that other users may enter, because a server of profile 'services' may run as one of them.</summary>
    private static string TemporaryFolder(string purpose)
    {
        var folder = Directory.CreateTempSubdirectory($"activeactive-{purpose}-").FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        return folder;
    }
}
