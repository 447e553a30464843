using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// When operations were applied whose writes were lost with a damaged state. Ring and archive still have them, but their retries must be
/// applied again (S5). Immutable.
/// </summary>
/// <param name="spans">One for each loss, in ms of Unix time; the end is exclusive.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LostOperations((long From, long To)[] spans)
{
    public static LostOperations None { get; } = new([]);

    /// <summary>Reads what <see cref="Encode"/> wrote, and skips what is damaged.</summary>
    public static LostOperations Decode(ReadOnlySpan<char> text)
    {
        List<(long, long)> read = [];
        foreach (var range in text.Split(' '))
        {
            var span = text[range];
            if (span.IndexOf('-') is > 0 and var dash && TryTime(span[..dash], out var start) && TryTime(span[(dash + 1)..], out var end))
                read.Add((start, end));
        }

        return new([.. read]);
    }

    public string Encode() =>
        string.Join(' ', spans.Select(span => string.Create(CultureInfo.InvariantCulture, $"{span.From}-{span.To}")));

    /// <summary>Adds a loss, and leaves out those whose operations had expired by then.</summary>
    internal LostOperations With(long from, long to) =>
        new([.. spans.Where(span => from - span.To <= OperationMemory.Retention.TotalMilliseconds).Append((from, to)).Order()]);

    internal bool Contains(long at) => FirstOutside(at) != at;

    /// <summary>The time to note for a new operation: under a clock that is behind, it must not pass for a lost one.</summary>
    internal long FirstOutside(long at)
    {
        foreach (var (from, to) in spans)
            if (at >= from && at < to) at = to;
        return at;
    }

    private static bool TryTime(ReadOnlySpan<char> text, out long time) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out time);
}
