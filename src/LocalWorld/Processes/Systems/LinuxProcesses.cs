using System.Diagnostics;
using System.Globalization;
using System.Runtime.Versioning;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>Sessions, signals and <c>/proc</c>. A small container has no <c>ps</c>.</summary>
[SupportedOSPlatform("linux")]
internal sealed class LinuxProcesses : IProcessControl
{
    private static readonly string? SessionTool = new[] { "/usr/bin/setsid", "/bin/setsid" }.FirstOrDefault(File.Exists);

    public ProcessStartInfo Detached(string fileName, IReadOnlyList<string> arguments) =>
        SessionTool is null ? new(fileName, arguments) : new(SessionTool, [fileName, .. arguments]);

    public bool Send(int pid, PosixSignal signal) => Posix.Signal(pid, signal);

    public IEnumerable<int> ChildrenOf(int pid) => Find("status", string.Create(CultureInfo.InvariantCulture, $"\nPPid:\t{pid}\n"));

    public IEnumerable<int> WithVariable(string variable) => Find("environ", $"{variable}\0");

    private static IEnumerable<int> Find(string file, string text)
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
            if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid) && Contains($"{folder}/{file}", text))
                yield return pid;
    }

    private static bool Contains(string file, string text)
    {
        try
        {
            return File.ReadAllText(file).Contains(text, StringComparison.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or is another user's.
            return false;
        }
    }
}
