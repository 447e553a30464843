using System.Text;

namespace ActiveActive.Client.Terminal;

/// <summary>All output of the command-line tools passes through this, so no text from others reaches a terminal as a command.</summary>
internal sealed class VisibleWriter(TextWriter output) : TextWriter(output.FormatProvider)
{
    public override Encoding Encoding => output.Encoding;

    /// <summary>For text that goes to a terminal beside escape sequences of our own.</summary>
    public static string Show(string text) => VisibleText.Of(text);

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => output.Write(Show(value ?? ""));

    public override void WriteLine(string? value) => output.WriteLine(Show(value ?? ""));

    public override void WriteLine() => output.WriteLine();

    public override void Flush() => output.Flush();
}
