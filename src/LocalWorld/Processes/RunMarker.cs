using System.Globalization;
using System.Text;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>
/// An environment variable that every child of one run carries and passes on to its own children. It finds a child started just before its
/// launcher died, which is not yet in the ledger.
/// </summary>
internal static class RunMarker
{
    /// <summary>Name of the variable.</summary>
    public const string Variable = "ACTIVEACTIVE_WORLD_RUN";

    /// <summary>Every other live process that carries a run's marker and that we may inspect.</summary>
    public static IEnumerable<ProcessIdentity> Find(string runId)
    {
        var wanted = Encoding.UTF8.GetBytes($"{Variable}={runId}\0");
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) || pid == Environment.ProcessId)
                continue;
            if (ProcessIdentity.Of(pid) is { } identity && Carries(folder, wanted)) yield return identity;
        }
    }

    private static bool Carries(string folder, byte[] wanted)
    {
        try
        {
            return File.ReadAllBytes(Path.Combine(folder, "environ")).AsSpan().IndexOf(wanted) >= 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}

/// <summary>
/// Identifies a process within one boot. A pid alone is reused; a pid plus its start time, in clock ticks since boot, is not.
/// </summary>
/// <param name="Pid">Process id.</param>
/// <param name="StartTicks">Field 22 of <c>/proc/{pid}/stat</c>. Survives <c>exec</c>, so it still identifies the process
/// afterwards.</param>
internal readonly record struct ProcessIdentity(int Pid, ulong StartTicks)
{
    private const int StartTicksAfterName = 19;

    /// <summary>The process that has this pid now; null if there is none, or only a zombie.</summary>
    public static ProcessIdentity? Of(int pid)
    {
        string stat;
        try
        {
            stat = File.ReadAllText($"/proc/{pid.ToString(CultureInfo.InvariantCulture)}/stat");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        return Parse(pid, stat);
    }

    /// <summary>True while it is alive, even if stopped.</summary>
    public bool IsAlive => Of(Pid) == this;

    /// <summary>Sends a signal, unless the process is gone or its pid has been reused.</summary>
    /// <returns>True when it was delivered.</returns>
    public bool Signal(PosixSignal signal) => IsAlive && Posix.Signal(Pid, signal);

    /// <summary>The processes that it has started and that still run.</summary>
    public IReadOnlyList<ProcessIdentity> Children()
    {
        var parent = string.Create(CultureInfo.InvariantCulture, $"PPid:\t{Pid}");
        var children = new List<ProcessIdentity>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
                    && Of(pid) is { } child && File.ReadLines($"{folder}/status").Contains(parent)) children.Add(child);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // It has ended meanwhile.
            }
        }

        return children;
    }

    /// <summary>Where debuggers and <c>dotnet-trace</c> reach it, if it runs on .NET: two pipes and a socket.</summary>
    internal IEnumerable<string> RuntimeFiles
    {
        get
        {
            var life = string.Create(CultureInfo.InvariantCulture, $"{Pid}-{StartTicks}");
            return ((string[])[$"clr-debug-pipe-{life}-in", $"clr-debug-pipe-{life}-out", $"dotnet-diagnostic-{life}-socket"])
                .Select(name => Path.Combine(Path.GetTempPath(), name));
        }
    }

    /// <summary>Deletes the runtime files that a killed process left behind.</summary>
    public void RemoveRuntimeFiles()
    {
        foreach (var file in RuntimeFiles)
        {
            try
            {
                File.Delete(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Another user's file. It is empty, and its name is not reused before the next boot.
            }
        }
    }

    /// <summary>The program name may contain spaces and parentheses: the fields after the last parenthesis are regular.</summary>
    internal static ProcessIdentity? Parse(int pid, string stat)
    {
        var fields = stat[(stat.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length <= StartTicksAfterName || fields[0] is "Z" or "X") return null;
        return ulong.TryParse(fields[StartTicksAfterName], CultureInfo.InvariantCulture, out var ticks)
            ? new ProcessIdentity(pid, ticks) : null;
    }
}
