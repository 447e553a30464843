using System.Runtime.InteropServices;

namespace ActiveActive;

/// <summary>
/// Times leases. On Linux the system's timestamps stand still while the machine is suspended, so a silo that resumes would trust a lease
/// that has ended for everybody else. This clock counts that time too (<c>CLOCK_BOOTTIME</c>), as the timestamps of Windows do.
/// </summary>
internal sealed partial class LeaseClock : TimeProvider
{
    private const int BootTime = 7;

    private static readonly TimeProvider Machine = OperatingSystem.IsLinux() && ReadClock(BootTime, out _) == 0 ? new LeaseClock() : System;

    public override long TimestampFrequency => 1_000_000_000;

    /// <summary>The clock for leases, in a process that has this one. Their timestamps cannot be compared.</summary>
    public static TimeProvider For(TimeProvider time) => time == System ? Machine : time;

    public override long GetTimestamp()
    {
        _ = ReadClock(BootTime, out var now);
        return (now.Seconds * TimestampFrequency) + now.Nanoseconds;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, out TimeSpec now);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
