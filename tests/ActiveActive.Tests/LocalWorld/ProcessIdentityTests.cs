using System.Diagnostics;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.Tests.LocalWorld;

public sealed class ProcessIdentityTests
{
    [Fact]
    public void Process_OtherStartTimeUnderTheSamePid_IsNotTheSameAndIsNotSignalled()
    {
        var ourselves = ProcessIdentity.Of(Environment.ProcessId)!.Value;
        var predecessor = ourselves with { Started = ourselves.Started.AddSeconds(-1) };

        Assert.True(ourselves.IsAlive);
        Assert.False(predecessor.IsAlive);
        Assert.False(predecessor.Signal(PosixSignal.Kill));
    }

    [Fact]
    public async Task Process_HasEndedButIsNotReaped_IsNoProcess()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no zombies.");
        // The shell becomes a program that never waits for the shell's child.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "sleep 600 & echo $!; exec sleep 600"]) { RedirectStandardOutput = true };
        using var parent = Process.Start(start)!;
        var printed = await parent.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);
        var child = ProcessIdentity.Of(int.Parse(printed!))!.Value;

        Assert.True(child.Signal(PosixSignal.Kill));

        await Until.HoldsAsync("the child to count as ended", () => Task.FromResult(child.IsAlive ? "it is alive" : null));
        parent.Kill();
    }

    /// <summary>Else they would stay after a process that was killed, and nobody would see it.</summary>
    [Fact]
    public void RuntimeFiles_OfAProcessOnDotnet_AreThoseItHas()
    {
        var ourselves = ProcessIdentity.Of(Environment.ProcessId)!.Value;

        Assert.InRange(ourselves.RuntimeFiles.Count(), OperatingSystem.IsWindows() ? 0 : 3, int.MaxValue);
    }
}
