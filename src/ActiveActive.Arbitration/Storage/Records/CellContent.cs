using System.Buffers;
using System.Text.Json;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>What can be told of a cell without the application's classes. Pure.</summary>
internal static class CellContent
{
    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 900 };

    /// <summary>What operators call the kind of data that a cell has.</summary>
    public static string KindOf(StoredCell cell) => GrainTypeIn(cell.Name) switch
    {
        "" when cell.Name.StartsWith("aa.reminders", StringComparison.Ordinal) => StrongKinds.Reminders,
        "aa.stream" or "aa.streams" or "aa.queue-turn" => StrongKinds.Streams,
        "aa.outbox" or "aa.outbox-group" => StrongKinds.Outboxes,
        "aa.transactions" => StrongKinds.Transactions,
        _ when cell.State.Span is [LogHead.Format or LogPage.Format, ..] || cell.Name.EndsWith("#snapshot", StringComparison.Ordinal) =>
            StrongKinds.Journals,
        _ => StrongKinds.States,
    };

    /// <summary>Whether stored bytes are in one of our forms. Those of an application's own codec are not.</summary>
    public static bool IsWellFormed(ReadOnlyMemory<byte> stored)
    {
        try
        {
            var value = Envelope.Open(PreparedState.TryDecode(stored)?.After ?? stored).State;
            using var json = TryParse(value);
            return json is not null || EntriesIn(value) is not null
                || value.Span is [StorageForms.Format, not StorageForms.OrleansJson, ..];
        }
        catch (FormatException)
        {
            return false;
        }
    }

    /// <summary>A state that is stored as JSON; else null.</summary>
    public static JsonDocument? TryParse(ReadOnlyMemory<byte> value)
    {
        try
        {
            return JsonDocument.Parse(
                value.Span switch
                {
                    [StateCodec.Format, _, _, ..] => value[StateCodec.HeaderBytes..],
                    [StorageForms.Format, StorageForms.OrleansJson, ..] => value[2..],
                    _ => value,
                },
                Deep);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>A part of a journal, a stream or an outbox's queue as JSON; anything else as it is.</summary>
    public static ReadOnlyMemory<byte> Readable(ReadOnlyMemory<byte> value)
    {
        if (EntriesIn(value) is not { } page) return value;
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        json.WriteNumber("from", page.Start);
        json.WriteStartArray("entries");
        foreach (var entry in page.Entries)
        {
            using var document = TryParse(entry);
            if (document is null) json.WriteBase64StringValue(entry.Span);
            else document.WriteTo(json);
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    private static ReadOnlySpan<char> GrainTypeIn(string name) => name.AsSpan(0, Math.Max(0, name.IndexOf('/', StringComparison.Ordinal)));

    private static LogPage? EntriesIn(ReadOnlyMemory<byte> value)
    {
        try
        {
            return value.Span switch
            {
                [LogHead.Format, ..] => LogHead.Decode(value).Tail,
                [LogPage.Format, ..] => LogPage.Decode(value),
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
