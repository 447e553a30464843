using System.Diagnostics;
using System.Runtime.Versioning;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>The launcher's control of processes on Linux, and that for macOS with Linux's <c>ps</c> and <c>bash</c>.</summary>
[SupportedOSPlatform("linux")]
public sealed class ProcessControlTests
{
    public ProcessControlTests() => Tool.Require("ps", "procps");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Process_Detached_KeepsItsSettings_IsFoundWithItsChild_PausesAndStops(bool asOnLinux)
    {
        IProcessControl control = asOnLinux ? new LinuxProcesses() : new MacProcesses();
        var mark = $"Gateway__Peers__gateway-b.x={Guid.NewGuid():N}";
        var start = control.Detached("/bin/bash", ["-c", "sleep 600 & echo $!; wait"]);
        start.Environment[mark.Split('=')[0]] = mark.Split('=')[1];
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var child = int.Parse((await process.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken))!);
        try
        {
            Assert.Equal([child], control.ChildrenOf(process.Id));
            await Until.HoldsAsync("both to have the variable", () => Task.FromResult(
                control.WithVariable(mark).ToHashSet().SetEquals([process.Id, child]) ? null : "others have it"));
            control.Send(process.Id, PosixSignal.Stop);
            await Until.HoldsAsync("a pause", () => Task.FromResult(Until.IsStopped(process.Id) ? null : "it runs"));
            // Without a session of its own it gets the terminal's Ctrl-C, which would end it first.
            if (!asOnLinux) control.Send(process.Id, PosixSignal.Interrupt);
            control.Send(process.Id, PosixSignal.Terminate);
            control.Send(process.Id, PosixSignal.Continue);

            await Until.HoldsAsync("its end", () => Task.FromResult(process.HasExited ? null : "it runs"));
            Assert.Equal(128 + (int)PosixSignal.Terminate, process.ExitCode);
        }
        finally
        {
            control.Send(child, PosixSignal.Kill);
            process.Kill();
        }
    }

    [Fact]
    public void Signals_OnMacOs_HaveTheNumbersOfItsManual()
    {
        PosixSignal[] signals = [PosixSignal.Interrupt, PosixSignal.Terminate, PosixSignal.Stop, PosixSignal.Continue];

        Assert.Equal([2, 15, 17, 19], signals.Select(signal => Posix.NumberOf(signal, isLinux: false)));
    }
}
