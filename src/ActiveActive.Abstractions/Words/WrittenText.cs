using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ActiveActive;

/// <summary>The text of a file that somebody saved in an editor.</summary>
internal static class WrittenText
{
    private const int Shown = 20;

    /// <summary>Decodes UTF-8, or UTF-16 with a byte order mark.</summary>
    /// <remarks>
    /// Legacy encodings are not guessed: each maps the same byte to a different letter, which would corrupt a tenant's name.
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
                    lines.Length,
                    $"{(before.Length == 0 ? "its first letter" : $"what follows '{before[Math.Max(0, before.Length - Shown)..]}'")} "
                    + "is not UTF-8. Save the file as UTF-8, not as ANSI.");
            }
        }

        using var reader = new StreamReader(new MemoryStream(bytes), Encoding.UTF8);
        return reader.ReadToEnd();
    }
}

/// <summary>A file's encoding cannot be determined.</summary>
/// <param name="line">The first affected line, from 1.</param>
/// <param name="message">The place in that line, and the remedy.</param>
internal sealed class NotUnicodeException(int line, string message) : FormatException(message)
{
    public int Line => line;
}
