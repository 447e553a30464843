using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>The few system calls of Linux and macOS that .NET does not wrap.</summary>
[UnsupportedOSPlatform("windows")]
internal static partial class Posix
{
    /// <summary>True when the signal was delivered; false when there is no such process or it is not ours.</summary>
    public static bool Signal(int pid, PosixSignal signal) => Kill(pid, NumberOf(signal, OperatingSystem.IsLinux())) == 0;

    /// <summary>macOS has BSD's numbers, where Linux's for pause and resume mean the opposite.</summary>
    internal static int NumberOf(PosixSignal signal, bool isLinux) => signal switch
    {
        PosixSignal.Stop when !isLinux => 17,
        PosixSignal.Continue when !isLinux => 19,
        _ => (int)signal,
    };

    /// <summary>Gives a file or folder to another user.</summary>
    /// <exception cref="IOException">Refused.</exception>
    public static void ChangeOwner(string path, uint user, uint group)
    {
        if (Chown(path, user, group) != 0)
            throw new IOException($"{path} cannot be given to user {user}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Chown(string path, uint user, uint group);
}
