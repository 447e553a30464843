using System.Text.Json;
using ActiveActive.Store;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Remembers in the site's store which parts an export has written (O11). The sites change nothing during a pause, so a row of such a part
/// that differs later was written by somebody else.
/// </summary>
internal sealed class WrittenParts(ISiteNotes notes, SiloSettings settings)
{
    /// <summary>What is known of a part during a pause.</summary>
    /// <exception cref="StoreException">The store does not answer.</exception>
    public async Task<WrittenPart> ReadAsync(string kind, int part, long pause) =>
        await notes.ReadNoteAsync(KeyOf(kind, part), "") is { } note && WrittenPart.Decode(note) is var known && known.Pause == pause
            ? known : new(pause, IsWhole: false, []);

    public Task WriteAsync(string kind, int part, WrittenPart written) => notes.WriteNoteAsync(KeyOf(kind, part), "", written.Encode());

    private string KeyOf(string kind, int part) => FormattableString.Invariant($"{settings.Silo.ServiceId}/export/{kind}/{part}");
}

/// <summary>Stored: do not change names or types.</summary>
/// <param name="Pause">The revision of the pause.</param>
/// <param name="IsWhole">Whether the export has come to the part's end.</param>
/// <param name="Unwritten">The digests of the records that it has failed to write, or given up.</param>
internal sealed record WrittenPart(long Pause, bool IsWhole, SortedSet<ulong> Unwritten)
{
    /// <summary>A further one is later taken for somebody else's write, which loses nothing.</summary>
    public const int MostUnwritten = 10_000;

    /// <exception cref="JsonException">It is none.</exception>
    public static WrittenPart Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<WrittenPart>(bytes) is { Unwritten: not null } part ? part : throw new JsonException("it is no part.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);
}
