using Spectre.Console;

namespace ActiveActive.Client.Terminal;

internal static class UnbrokenLines
{
    /// <summary>Writes a line with a command to copy, which would not run if it were broken at the terminal's width.</summary>
    public static void WriteUnbroken(this IAnsiConsole console, string line) => console.Profile.Out.Writer.WriteLine(line);
}
