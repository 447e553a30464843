using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>What a backup holds of a group.</summary>
/// <remarks>
/// <para>A record with a name is a cell, with the fields of its hash. In format 1 the last of a name wins.</para>
/// <para>A reading in format 2 starts with a beginning, which voids all earlier records of the group. Then come cells and batches of
/// results, then every entry after the beginning's position, then the end.</para>
/// </remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public static class StrongRecords
{
    internal static BackupRecord Beginning(int group, long place) => Nameless(group, place, [new("b", default)]);

    public static BackupRecord Cell(int group, StoredCell cell) => new(
        BackupPart.Strong, group, cell.Name,
        [
            Place(cell.Place), new("s", cell.State), .. cell.Patches.Count > 0 ? [Number("n", cell.Patches.Count)] : (BackupField[])[],
            .. cell.Patches.Select((patch, i) => new BackupField(PatchField(i + 1), patch)),
            .. cell.Results.Select(result => new BackupField($"o{result.Key}", result.Value)),
        ]);

    public static BackupRecord Batch(int group, long place, IEnumerable<(byte[] Key, byte[] Value)> records) =>
        Nameless(group, place, records.Select(record => new BackupField("r", (byte[])[.. record.Key, .. record.Value])));

    internal static BackupRecord Entry(int group, LogEntry entry) => Nameless(group, entry.Sequence, [new("e", entry.Body)]);

    /// <summary>An entry in format 1 holds the whole resulting state, so it is written as another copy of its cell.</summary>
    internal static BackupRecord CellAfter(int group, LogEntry entry)
    {
        var body = CommitBody.Decode(entry.Body);
        return new(
            BackupPart.Strong, group, body.Cell,
            [Place(entry.Sequence), new("s", body.State), .. body.Results.Select(r => new BackupField($"o{r.Operation}", r.Record))]);
    }

    internal static BackupRecord End(int group, long place) => Nameless(group, place, []);

    /// <exception cref="FormatException">It is none of these.</exception>
    internal static StrongRecordKind KindOf(BackupRecord record) => record.Name.Length > 0 ? StrongRecordKind.Cell : record.Fields switch
    {
        [_] => StrongRecordKind.End,
        [_, { Name: "b" }] => StrongRecordKind.Beginning,
        [_, { Name: "e" }] => StrongRecordKind.Entry,
        [_, { Name: "r" }, ..] => StrongRecordKind.Batch,
        _ => throw new FormatException("a record is of no known kind."),
    };

    internal static long PlaceOf(BackupRecord record) =>
        long.Parse((record.Find("p") ?? default).Span, NumberStyles.None, CultureInfo.InvariantCulture);

    internal static StoredCell CellOf(BackupRecord record) => CellOf(record.Name, record.Fields.Select(f => (f.Name, f.Value)));

    internal static StoredCell CellOf(string name, IEnumerable<(string Name, ReadOnlyMemory<byte> Value)> fields)
    {
        var (cell, count) = (StoredCell.None(name), 0);
        List<KeyValuePair<OperationId, ReadOnlyMemory<byte>>> results = [];
        Dictionary<string, ReadOnlyMemory<byte>> patches = [];
        foreach (var (field, value) in fields)
        {
            if (field == "p") cell = cell with { Place = long.Parse(value.Span, CultureInfo.InvariantCulture) };
            else if (field == "s") cell = cell with { State = value };
            else if (field == "n") count = int.Parse(value.Span, CultureInfo.InvariantCulture);
            else if (field.StartsWith('d')) patches[field] = value;
            else if (field.StartsWith('o')) results.Add(new(OperationId.Parse(field[1..]), value));
        }

        var chain = Enumerable.Range(1, Math.Clamp(count, 0, patches.Count + 1)).Select(n => patches.GetValueOrDefault(PatchField(n)));
        return cell with { Results = results, Patches = [.. chain] };
    }

    internal static string PatchField(int number) => string.Create(CultureInfo.InvariantCulture, $"d{number}");

    internal static bool IsGrave(BackupRecord cell) => !cell.Fields.Any(field =>
        field.Name.StartsWith('o') || (field.Name == "s" && !field.Value.IsEmpty)
        || (field.Name == "n" && field.Value.Span is not [(byte)'0']));

    internal static RecordBatch BatchOf(BackupRecord record) => new(
        PlaceOf(record),
        [
            .. record.Fields.Skip(1).Select(field => field.Value.Length < StoredRecord.KeyBytes
                ? throw new FormatException("a result lacks its key.")
                : StoredRecord.Read(BinaryPrimitives.ReadUInt128LittleEndian(field.Value.Span), field.Value[StoredRecord.KeyBytes..])),
        ]);

    internal static CommitBody BodyOf(BackupRecord record) => CommitBody.Decode(record.Fields[1].Value);

    private static BackupRecord Nameless(int group, long place, IEnumerable<BackupField> fields) =>
        new(BackupPart.Strong, group, "", [Place(place), .. fields]);

    private static BackupField Place(long place) => Number("p", place);

    private static BackupField Number(string name, long value) =>
        new(name, Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture)));
}

/// <summary>See <see cref="StrongRecords"/>.</summary>
internal enum StrongRecordKind
{
    Beginning,
    Cell,
    Batch,
    Entry,
    End,
}
