using System.Text.Json;
using ActiveActive.Store;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Remembers in the site's store which records an export has failed to write, or given up (O11). Reading back leaves those out.
/// </summary>
internal sealed class WrittenParts(ISiteNotes notes, SiloSettings settings)
{
    /// <summary>What is known of a part during a pause.</summary>
    /// <exception cref="StoreException">The store does not answer.</exception>
    public async Task<WrittenPart> ReadAsync(ExportPart part) =>
        WrittenPart.During(part.Pause, await notes.ReadNoteAsync(KeyOf(part), "")) ?? new(part.Pause, IsWhole: false, []);

    public Task WriteAsync(ExportPart part, WrittenPart written) => notes.WriteNoteAsync(KeyOf(part), "", written.Encode());

    private string KeyOf(ExportPart part) => FormattableString.Invariant($"{settings.Silo.ServiceId}/export/{part.Kind}/{part.Number}");
}

/// <summary>What is left of a part, or a page of its <see cref="SurveyedRows"/>. Stored: do not change names or types.</summary>
/// <param name="Pause">The revision of the pause.</param>
/// <param name="IsWhole">Whether it is a survey's last page.</param>
/// <param name="Unwritten">The digests of what it has not written.</param>
internal sealed record WrittenPart(long Pause, bool IsWhole, SortedSet<ulong> Unwritten)
{
    /// <summary>A further one fails when it is read back, which loses nothing.</summary>
    public const int MostUnwritten = 10_000;

    /// <returns>Null if there is no note, or it is of another pause.</returns>
    public static WrittenPart? During(long pause, byte[]? note) =>
        note is not null && Decode(note) is var part && part.Pause == pause ? part : null;

    /// <exception cref="JsonException">It is none.</exception>
    public static WrittenPart Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<WrittenPart>(bytes) is { Unwritten: not null } part ? part : throw new JsonException("it is no part.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);
}
