using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>Identifies a process. A pid alone is reused; a pid plus its start time is not.</summary>
/// <param name="Pid">Process id.</param>
/// <param name="Started">When it was started, in UTC. It survives <c>exec</c>.</param>
internal readonly record struct ProcessIdentity(int Pid, DateTime Started)
{
    /// <summary>On Linux each reader works out a start time from its own estimate of the boot time.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    /// <summary>True while it is alive, even if paused.</summary>
    public bool IsAlive => Of(Pid) is { } now && (now.Started - Started).Duration() < Tolerance;

    /// <summary>Where debuggers and <c>dotnet-trace</c> reach it on Linux and macOS, if it runs on .NET: two pipes and a socket.</summary>
    internal IEnumerable<string> RuntimeFiles
    {
        get
        {
            var pid = Pid.ToString(CultureInfo.InvariantCulture);
            string[] patterns = [$"clr-debug-pipe-{pid}-*", $"dotnet-diagnostic-{pid}-*-socket"];
            return Directory.Exists(Path.GetTempPath()) ? patterns.SelectMany(name => Directory.GetFiles(Path.GetTempPath(), name)) : [];
        }
    }

    /// <summary>The process that has this pid now; null if there is none, or only a zombie.</summary>
    public static ProcessIdentity? Of(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            // A zombie has no memory. In a container without an init process, it stays one for good.
            return process.VirtualMemorySize64 > 0 && !process.HasExited ? new(pid, process.StartTime.ToUniversalTime()) : null;
        }
        catch (Exception error) when (IsGone(error))
        {
            return null;
        }
    }

    /// <summary>Those of the processes that still run.</summary>
    public static IEnumerable<ProcessIdentity> OfAll(IEnumerable<int> pids) => pids.Select(Of).OfType<ProcessIdentity>();

    /// <summary>Sends a signal, unless the process is gone or its pid has been reused.</summary>
    /// <returns>True when it was delivered.</returns>
    public bool Signal(PosixSignal signal) =>
        signal == PosixSignal.Kill ? Kill(entireProcessTree: false) : IsAlive && IProcessControl.Current.Send(Pid, signal);

    /// <summary>Kills it, also if it is paused.</summary>
    /// <returns>False if it was gone, or is not ours.</returns>
    public bool Kill(bool entireProcessTree)
    {
        try
        {
            if (!IsAlive) return false;
            using var process = Process.GetProcessById(Pid);
            process.Kill(entireProcessTree);
            return true;
        }
        catch (Exception error) when (IsGone(error) || error is AggregateException)
        {
            return false;
        }
    }

    /// <summary>The processes that it has started and that still run.</summary>
    public IReadOnlyList<ProcessIdentity> Children() => [.. OfAll(IProcessControl.Current.ChildrenOf(Pid))];

    /// <summary>Deletes the runtime files that a killed process left behind.</summary>
    public void RemoveRuntimeFiles()
    {
        try
        {
            foreach (var file in RuntimeFiles) File.Delete(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // They are another user's, and empty.
        }
    }

    private static bool IsGone(Exception error) => error is ArgumentException or InvalidOperationException or Win32Exception;
}
