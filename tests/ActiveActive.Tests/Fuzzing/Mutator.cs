using System.Text;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>Makes inputs that are almost right: noise would fail at a decoder's first check. A seed always gives the same ones.</summary>
internal sealed class Mutator(byte[][] samples, int seed)
{
    /// <summary>Numbers at the edges of their types: in both byte orders, and in seven bits a byte.</summary>
    private static readonly byte[][] Numbers =
    [
        .. ("00 01 7f 80 ff 0000 ffff 00000000 ffffffff ffffff7f 7fffffff 00000080 80000000 00001000 00100000 ffffffffffffff7f "
            + "7fffffffffffffff 0000000000000080 ffffffffffffffff 808040 ffffffff07 ffffffff0f ffffffffffffffffff01")
        .Split(' ').Select(Convert.FromHexString),
    ];

    /// <summary>Delimiters, escapes, and characters that only look like digits, letters or blanks.</summary>
    private static readonly byte[][] Words = FuzzTarget.Utf8(
        " ", "\n", ",", ";", ":", "=", "/", ".", "-", "+", "@", "%", "[", "]", "%ff", "\\ud800", "\\u0000", "\u0663", "\u212a", "\u00a0",
        "\ud83d\ude00", "0", "65536", "99999999999999999999", new string('a', 300));

    private static readonly byte[][] JsonValues = FuzzTarget.Utf8(
        "null", "null", "true", "0", "-1", "0.5", "1e999", "2147483647", "9223372036854775807", "-9223372036854775808", "\"\"", "\"a\"",
        "\"NaN\"", "\"Infinity\"", "\"\\ud800\"", "\"9999-12-31T23:59:59Z\"", "[]", "[null]", "{}", "{\"a\":null}", "{\"\\ud800\":\"a\"}",
        new string('[', 70) + new string(']', 70));

    private readonly Random _random = new(seed);

    /// <summary>A sample with one change, or with a few.</summary>
    public byte[] Next()
    {
        var bytes = Any(samples);
        var isJson = bytes.AsSpan().IndexOf("{\""u8) >= 0 || bytes is [(byte)'{', ..];
        do bytes = isJson && _random.Next(3) > 0 ? ChangeJson(bytes) : ChangeBytes(bytes);
        while (_random.Next(5) < 2);
        return bytes;
    }

    private byte[] ChangeBytes(byte[] bytes)
    {
        if (bytes.Length == 0) return Any(Numbers);
        var (at, number) = (_random.Next(bytes.Length), Any(Numbers));
        return _random.Next(10) switch
        {
            0 => Replace(bytes, at, 1, [(byte)(bytes[at] ^ (1 << _random.Next(8)))]),
            1 => Replace(bytes, at, 1, [(byte)_random.Next(256)]),
            2 => Replace(bytes, at, 1, [(byte)(bytes[at] + _random.Next(-2, 3))]),
            3 or 4 => Replace(bytes, at, number.Length, number),
            5 => Replace(bytes, at, 1, number),
            6 => Replace(bytes, at + _random.Next(2), _random.Next(2), Any(Words)),
            7 => Replace(bytes, at, _random.Next(1, 9), []),
            8 => Replace(bytes, at + _random.Next(2), 0, PieceOf(Any(samples))),
            _ => bytes[..at],
        };
    }

    /// <summary>Replaces, drops or repeats a value or a member. Mostly it stays JSON, and so reaches the code behind the parser.</summary>
    private byte[] ChangeJson(byte[] bytes)
    {
        var text = Encoding.Latin1.GetString(bytes);
        var replaces = _random.Next(3) > 0;
        var from = _random.Next(text.Length);
        var start = from + text.AsSpan(from).IndexOfAny(replaces ? ":[" : "{,") + 1;
        var end = start;
        for (var depth = 0; end < text.Length && (depth > 0 || text[end] is not (',' or ']' or '}')); end++)
            depth += text[end] is '[' or '{' ? 1 : text[end] is ']' or '}' ? -1 : 0;
        if (replaces) return Replace(bytes, start, end - start, Any(JsonValues));
        if (_random.Next(4) == 0) return Replace(bytes, start, 0, [.. bytes[start..end], (byte)',']);
        return Replace(bytes, start > 0 && text[start - 1] == ',' ? start - 1 : start, end - start + 1, []);
    }

    private byte[] PieceOf(byte[] bytes)
    {
        var start = _random.Next(bytes.Length);
        return bytes[start.._random.Next(start, bytes.Length + 1)];
    }

    private byte[] Any(byte[][] choices) => choices[_random.Next(choices.Length)];

    private static byte[] Replace(byte[] bytes, int at, int count, byte[] by) =>
        [.. bytes.AsSpan(0, at), .. by, .. bytes.AsSpan(Math.Min(at + count, bytes.Length))];
}
