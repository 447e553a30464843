using System.Diagnostics;
using System.Globalization;
using System.Runtime.Versioning;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>macOS has neither <c>/proc</c> nor <c>setsid</c>. Linux has their stand-ins too, so tests run this there.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class MacProcesses : IProcessControl
{
    /// <remarks>
    /// An ignored signal stays ignored across <c>exec</c>, and .NET respects that. The shell is bash, because others drop variables whose
    /// names have a dot or a dash, as settings do.
    /// </remarks>
    public ProcessStartInfo Detached(string fileName, IReadOnlyList<string> arguments) =>
        new("/bin/bash", ["-c", "trap '' INT HUP QUIT; exec \"$0\" \"$@\"", fileName, .. arguments]);

    public bool Send(int pid, PosixSignal signal) => Posix.Signal(pid, signal);

    public IEnumerable<int> ChildrenOf(int pid) => Find("ax", "ppid=", pid.ToString(CultureInfo.InvariantCulture));

    /// <remarks>The option <c>e</c> appends the environment to the command.</remarks>
    public IEnumerable<int> WithVariable(string variable) => Find("axeww", "command=", variable);

    /// <summary>The processes that have a word in a column of <c>ps</c>.</summary>
    private static int[] Find(string options, string column, string word)
    {
        var start = new ProcessStartInfo("/bin/ps", [options, "-o", "pid=", "-o", column]) { RedirectStandardOutput = true };
        using var ps = Process.Start(start)!;
        var found = new List<int>();
        while (ps.StandardOutput.ReadLine() is { } line)
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var first, .. var rest] && rest.Contains(word)
                && int.TryParse(first, CultureInfo.InvariantCulture, out var pid)) found.Add(pid);
        ps.WaitForExit();
        return [.. found];
    }
}
