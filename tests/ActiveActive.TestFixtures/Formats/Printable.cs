using System.Globalization;
using System.Text;

namespace ActiveActive.Tests.Formats;

/// <summary>
/// Bytes as text that people can read and compare: printable ASCII as it is, every other byte and the backslash as <c>\xNN</c>.
/// </summary>
internal static class Printable
{
    private const int LineLength = 140;

    /// <summary>In one line.</summary>
    public static string Write(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        foreach (var b in bytes) Append(text, b);
        return text.ToString();
    }

    /// <summary>In lines: broken where the bytes have a line end, and where they would become too long.</summary>
    public static string WriteLines(ReadOnlySpan<byte> bytes)
    {
        var (text, line) = (new StringBuilder(bytes.Length), 0);
        foreach (var b in bytes)
        {
            var before = text.Length;
            Append(text, b);
            line += text.Length - before;
            if (b != '\n' && (line < LineLength || b == ' ')) continue;
            text.Append('\n');
            line = 0;
        }

        return line == 0 ? text.ToString() : text.Append('\n').ToString();
    }

    /// <summary>Reads either form.</summary>
    public static byte[] Read(string text)
    {
        var bytes = new List<byte>(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] is '\n' or '\r') continue;
            var escaped = text[at] == '\\';
            bytes.Add(escaped ? byte.Parse(text.AsSpan(at + 2, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture) : (byte)text[at]);
            if (escaped) at += 3;
        }

        return [.. bytes];
    }

    private static void Append(StringBuilder text, byte b)
    {
        if (b is >= 0x20 and < 0x7f and not (byte)'\\') text.Append((char)b);
        else text.Append(CultureInfo.InvariantCulture, $"\\x{b:x2}");
    }
}
