using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>Windows has no signals. Each process gets a hidden console of its own, and Ctrl-C there asks it to stop.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsProcesses : IProcessControl
{
    private const string CommandName = "ctrl-c";
    private const uint CtrlCEvent = 0;
    private const uint MaySuspendAndResume = 0x0800;

    /// <summary>A process can press Ctrl-C only in its own console. The launcher needs its terminal, so a helper process does it.</summary>
    public static Command CreateCommand()
    {
        var target = new Argument<uint>("pid");
        var command = new Command(CommandName, "Press Ctrl-C in a process's console (started by the launcher).") { target };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            _ = FreeConsole();
            var isSent = AttachConsole(parsed.GetValue(target)) && SetConsoleCtrlHandler(0, add: true)
                && GenerateConsoleCtrlEvent(CtrlCEvent, 0);
            return isSent ? 0 : 1;
        });
        return command;
    }

    public ProcessStartInfo Detached(string fileName, IReadOnlyList<string> arguments)
    {
        // A launcher that was started with Ctrl-C turned off would pass that on, and no child could be stopped gracefully.
        _ = SetConsoleCtrlHandler(0, add: false);
        return new(fileName, arguments) { CreateNoWindow = true };
    }

    public bool Send(int pid, PosixSignal signal)
    {
        using var process = OpenProcess(MaySuspendAndResume, inherit: false, (uint)pid);
        return !process.IsInvalid && signal switch
        {
            PosixSignal.Stop => NtSuspendProcess(process) == 0,
            PosixSignal.Continue => NtResumeProcess(process) == 0,
            _ => PressCtrlC(pid),
        };
    }

    /// <remarks>Only PostgreSQL has children that a pause must include, and the launcher does not run it on Windows.</remarks>
    public IEnumerable<int> ChildrenOf(int pid) => [];

    /// <remarks>Windows does not tell. The ledger has the launcher's children, and Aspire ends its own.</remarks>
    public IEnumerable<int> WithVariable(string variable) => [];

    private bool PressCtrlC(int pid)
    {
        string[] arguments = [typeof(WindowsProcesses).Assembly.Location, CommandName, pid.ToString(CultureInfo.InvariantCulture)];
        using var presser = Process.Start(Detached(DotnetHost.Path, arguments));
        return presser is not null;
    }

    [LibraryImport("kernel32.dll")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FreeConsole();

    [LibraryImport("kernel32.dll")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool AttachConsole(uint pid);

    /// <remarks>Adding no handler makes this process, and those that it starts, ignore Ctrl-C.</remarks>
    [LibraryImport("kernel32.dll")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetConsoleCtrlHandler(nint handler, [MarshalAs(UnmanagedType.Bool)] bool add);

    [LibraryImport("kernel32.dll")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GenerateConsoleCtrlEvent(uint ctrlEvent, uint processGroup);

    [LibraryImport("kernel32.dll")]
    private static partial SafeProcessHandle OpenProcess(uint access, [MarshalAs(UnmanagedType.Bool)] bool inherit, uint pid);

    [LibraryImport("ntdll.dll")]
    private static partial int NtSuspendProcess(SafeProcessHandle process);

    [LibraryImport("ntdll.dll")]
    private static partial int NtResumeProcess(SafeProcessHandle process);
}
