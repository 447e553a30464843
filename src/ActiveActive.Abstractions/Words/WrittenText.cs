using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ActiveActive;

/// <summary>The text of a file that somebody saved in an editor.</summary>
internal static class WrittenText
{
    private const int Shown = 20;

    /// <summary>Reads UTF-8, or UTF-16 with its mark in front.</summary>
    /// <remarks>
    /// An older encoding is not guessed: the same byte is another letter in each of them, and a tenant's name must not be.
    /// </remarks>
    /// <exception cref="NotUnicodeException">It is neither.</exception>
    public static string Read(byte[] bytes)
    {
        if (bytes is not ([0xff, 0xfe, ..] or [0xfe, 0xff, ..] or [0, 0, 0xfe, 0xff, ..]))
        {
            var read = new char[bytes.Length];
            if (Utf8.ToUtf16(bytes, read, out _, out var good, replaceInvalidSequences: false) != OperationStatus.Done)
            {
                var lines = new string(read, 0, good).Split('\n');
                var before = lines[^1].TrimStart();
                throw new NotUnicodeException(
                    lines.Length, $"{(before.Length == 0 ? "its first letter" : $"what follows '{before[Math.Max(0, before.Length - Shown)..]}'")} "
                        + "is not UTF-8. Save the file as UTF-8, not as ANSI.");
            }
        }

        using var reader = new StreamReader(new MemoryStream(bytes), Encoding.UTF8);
        return reader.ReadToEnd();
    }
}

/// <summary>A file is in an encoding that cannot be known.</summary>
/// <param name="line">Where that shows first, from 1.</param>
/// <param name="message">The place in that line, and the remedy.</param>
internal sealed class NotUnicodeException(int line, string message) : FormatException(message)
{
    public int Line => line;
}
