using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.Client.Commands;

/// <summary>
/// Output for a user of the tool, who has no <c>client</c> or <c>operator</c> to type: advice that names their commands is given in the
/// tool's spelling. It is done here because much of that advice comes from gateways and silos, of any release.
/// </summary>
internal sealed partial class ToolSpelling(TextWriter output) : TextWriter(output.FormatProvider)
{
    /// <summary>What the user types.</summary>
    public const string Tool = "activeactive";

    /// <summary>The tool's name for <c>operator repair</c>; its <c>repair</c> is the client's.</summary>
    public const string RepairArbiter = "repair-arbiter";

    public override Encoding Encoding => output.Encoding;

    /// <summary>Applies it to this process's standard output and error.</summary>
    public static void UseOnConsole()
    {
        Console.SetOut(new ToolSpelling(Console.Out));
        Console.SetError(new ToolSpelling(Console.Error));
    }

    /// <summary>The same, if a command line has <see cref="ListedCommand.SpellArgument"/>.</summary>
    /// <returns>The rest of it.</returns>
    public static string[] UseIfAsked(string[] args)
    {
        if (args.Contains(ListedCommand.SpellArgument)) UseOnConsole();
        return Array.FindAll(args, argument => argument != ListedCommand.SpellArgument);
    }

    /// <summary>A text in the tool's spelling. JSON is data, and stays as it is.</summary>
    public static string Of(string text) =>
        text is ['{' or '[', ..] ? text : Advice().Replace(OperatorRepair().Replace(text, $"operator {RepairArbiter}"), Tool);

    public override void Write(char value) => output.Write(value);

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => output.Write(Of(value ?? ""));

    public override void WriteLine(string? value) => output.WriteLine(Of(value ?? ""));

    public override void WriteLine() => output.WriteLine();

    public override void Flush() => output.Flush();

    [GeneratedRegex(@"(?<=')operator repair(?![\w-])")]
    private static partial Regex OperatorRepair();

    /// <summary>Without quotes, only before the commands that advice names so: "client" and "operator" are ordinary words too.</summary>
    [GeneratedRegex(@"(?<=')(client|operator)(?= [a-z-])|(?<=\(|: )operator(?= far )|dotnet run -c Release --project src/LocalWorld(?=')"
        + @"|(?<=\(|: |with |see )client"
        + @"(?= (drill|failover|heal|outbox|ownership|repair|replication|sites|start|traffic|undrain|verify)\b)")]
    private static partial Regex Advice();
}
