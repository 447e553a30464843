using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Terminal;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>
/// What <c>demo</c>, <c>chaos</c> and <c>backup-drill</c> share: they start a world, act on it, and stop it whatever happens.
/// </summary>
/// <param name="json">Whether events are reported as JSON.</param>
/// <param name="time">The clock.</param>
internal sealed class Exercise(bool json, TimeProvider time) : IDisposable
{
    private readonly Interrupts _interrupts = new(time);

    /// <summary>Reports the world's events.</summary>
    public IWorldReporter Reporter { get; } =
        json ? new JsonReporter(Console.Out, time) : new PlainReporter(Console.Out, Console.Error, time);

    /// <summary>Cancelled by Ctrl-C.</summary>
    public CancellationToken Interrupted => _interrupts.First;

    /// <summary>Does the work. World failures and interruptions are reported, not thrown.</summary>
    /// <returns>False when it was interrupted.</returns>
    public async Task<bool> RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception error) when (error is WorldException or StepFailedException or ActiveActiveException)
        {
            Reporter.Failed(error.Message);
        }
        catch (OperationCanceledException) when (Interrupted.IsCancellationRequested)
        {
            Reporter.Failed("interrupted; nothing is left running.");
            return false;
        }

        return true;
    }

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
    public static string TemporaryFolder(string purpose)
    {
        var folder = Directory.CreateTempSubdirectory($"activeactive-{purpose}-").FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        return folder;
    }
}
