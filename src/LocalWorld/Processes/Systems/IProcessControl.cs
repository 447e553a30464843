using System.Diagnostics;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>The control of processes for which .NET has no portable way. Everything else is the same on all systems.</summary>
internal interface IProcessControl
{
    /// <summary>That of the system that we run on.</summary>
    static IProcessControl Current { get; } =
        OperatingSystem.IsWindows() ? new WindowsProcesses()
        : OperatingSystem.IsLinux() ? new LinuxProcesses()
        : new MacProcesses();

    /// <summary>A start that keeps the terminal's Ctrl-C from the process. Its pid is the program's own.</summary>
    ProcessStartInfo Detached(string fileName, IReadOnlyList<string> arguments);

    /// <summary>Asks a process to stop, pauses it or resumes it.</summary>
    /// <returns>False if there is no such process, or it is not ours.</returns>
    bool Send(int pid, PosixSignal signal);

    /// <summary>The processes that one has started.</summary>
    IEnumerable<int> ChildrenOf(int pid);

    /// <summary>The processes that have a variable in their environment, as far as the system tells.</summary>
    /// <param name="variable">As <c>NAME=VALUE</c>.</param>
    IEnumerable<int> WithVariable(string variable);
}

/// <summary>What can be done to a process, named after the signals and with their numbers on Linux.</summary>
internal enum PosixSignal
{
    Interrupt = 2,
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}
