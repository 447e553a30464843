using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActiveActive.Store.InMemory;

/// <summary>The Redis protocol, RESP 2. Each byte of text or binary data is one character here, as scripts see it.</summary>
internal static class RedisProtocol
{
    private static readonly Encoding Bytes = Encoding.Latin1;

    /// <summary>Reads the next request; false if it is still incomplete.</summary>
    /// <exception cref="FormatException">It is not a request.</exception>
    public static bool TryRead(ref ReadOnlySequence<byte> received, out string[] request)
    {
        request = [];
        var reader = new SequenceReader<byte>(received);
        if (!TryReadNumber(ref reader, '*', out var parts)) return false;
        var read = new string[parts];
        for (var i = 0; i < parts; i++)
        {
            if (!TryReadNumber(ref reader, '$', out var length) || reader.Remaining < length + 2) return false;
            read[i] = Bytes.GetString(reader.UnreadSequence.Slice(0, length));
            reader.Advance(length + 2);
        }

        received = received.Slice(reader.Position);
        request = read;
        return true;
    }

    /// <summary>
    /// Writes an answer: null, a text, a number, a <see cref="RedisStatus"/>, a <see cref="RedisFailure"/>, or a list of these.
    /// </summary>
    public static void Write(IBufferWriter<byte> to, object? answer)
    {
        switch (answer)
        {
            case null:
                Line(to, "$-1");
                break;
            case string text:
                Line(to, string.Create(CultureInfo.InvariantCulture, $"${text.Length}"));
                Line(to, text);
                break;
            case long number:
                Line(to, string.Create(CultureInfo.InvariantCulture, $":{number}"));
                break;
            case RedisStatus status:
                Line(to, $"+{status.Text}");
                break;
            case RedisFailure failure:
                Line(to, $"-{failure.Text}");
                break;
            case IReadOnlyList<object?> list:
                Line(to, string.Create(CultureInfo.InvariantCulture, $"*{list.Count}"));
                foreach (var single in list) Write(to, single);
                break;
            default:
                throw new ArgumentException($"{answer.GetType()} has no form in the protocol.", nameof(answer));
        }
    }

    private static void Line(IBufferWriter<byte> to, string text)
    {
        var span = to.GetSpan(text.Length + 2);
        var written = Bytes.GetBytes(text, span);
        "\r\n"u8.CopyTo(span[written..]);
        to.Advance(written + 2);
    }

    private static bool TryReadNumber(ref SequenceReader<byte> reader, char mark, out int number)
    {
        number = 0;
        if (!reader.TryReadTo(out ReadOnlySequence<byte> line, "\r\n"u8)) return false;
        var text = Bytes.GetString(line);
        if (text.Length == 0 || text[0] != mark
            || !int.TryParse(text.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out number))
            throw new FormatException($"'{mark}' and a number were expected.");
        return true;
    }
}

/// <summary>A status reply.</summary>
internal sealed record RedisStatus(string Text)
{
    public static readonly RedisStatus Ok = new("OK");
}

/// <summary>An error reply, prefixed with its kind.</summary>
internal sealed record RedisFailure(string Text);

/// <summary>A command failed; the message is the reply.</summary>
internal sealed class RedisFailureException(string message) : Exception(message);
