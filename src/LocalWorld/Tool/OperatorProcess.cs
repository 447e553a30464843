using System.Diagnostics;
using System.IO.Pipes;
using ActiveActive.Client.Commands;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>The program <c>Operator</c>, which the tool brings along. It needs other library versions, so it is a process.</summary>
internal static class OperatorProcess
{
    private const int Interrupted = 130;

    /// <summary>Asks it for its commands, so that a new one needs no entry here.</summary>
    /// <exception cref="WorldException">It is missing, or does not run.</exception>
    public static async Task<ListedCommand[]> ListAsync()
    {
        var start = Describe([ListedCommand.ListArgument]);
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var lines = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? [.. lines.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(ListedCommand.Parse)]
            : throw new WorldException($"'{start.ArgumentList[0]}' does not list its commands: install or build the tool again.");
    }

    /// <summary>Runs a command line on this terminal. The first Ctrl-C stops it gracefully; the second kills it.</summary>
    /// <returns>Its exit code.</returns>
    /// <exception cref="WorldException">It is missing.</exception>
    public static async Task<int> RunAsync(IEnumerable<string> args)
    {
        using var interrupts = new Interrupts(TimeProvider.System);
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        using var process = Process.Start(Describe([ListedCommand.RunArgument, pipe.GetClientHandleAsString(), .. args]))!;
        pipe.DisposeLocalCopyOfClientHandle();
        using var gracefully = interrupts.First.Register(pipe.Dispose);
        try
        {
            await process.WaitForExitAsync(interrupts.Second);
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            return Interrupted;
        }
    }

    private static ProcessStartInfo Describe(string[] args) =>
        new(DotnetHost.Path, [HostProgramFile.Find("Operator", null, "a build of src/Operator"), .. args]);
}
