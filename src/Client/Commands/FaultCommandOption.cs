using System.CommandLine;
using ActiveActive.Client.World;
using ActiveActive.Drills.Nemesis;

namespace ActiveActive.Client.Commands;

/// <summary><c>--fault-command</c>: the program on this machine that begins and ends a drill's faults.</summary>
internal sealed class FaultCommandOption : Option<string?>
{
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public FaultCommandOption() : base("--fault-command")
    {
        Description = "program on this machine that injects the faults; called as PROGRAM begin|end KIND TARGET SECONDS";
        HelpName = "PROGRAM";
    }

    /// <summary>How long an interrupted command may take to exit. One with this option first ends its faults.</summary>
    public static TimeSpan TimeToExit(ParseResult parsed) =>
        parsed.CommandResult.Command.Options.OfType<FaultCommandOption>().Any(option => parsed.GetValue(option) is not null)
            ? 5 * FaultProgram.Patience : TimeSpan.FromSeconds(2);

    /// <summary>The program; null if none is given.</summary>
    /// <exception cref="UsageException">It cannot be run.</exception>
    public FaultProgram? Read(ParseResult parsed)
    {
        if (parsed.GetValue(this) is not { } file) return null;
        if (!File.Exists(file)) throw new UsageException($"--fault-command: there is no file '{file}'. Give a path, without arguments.");
        return OperatingSystem.IsWindows() || (File.GetUnixFileMode(file) & Executable) != 0
            ? new(Path.GetFullPath(file), TimeProvider.System)
            : throw new UsageException($"--fault-command: '{file}' is not executable: run 'chmod +x' on it.");
    }
}
