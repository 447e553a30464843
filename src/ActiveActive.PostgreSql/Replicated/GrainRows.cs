using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using Npgsql;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <summary>Reads grains. One statement has all of a part, and so sees one write.</summary>
internal static class GrainRows
{
    private const string Version = "SELECT n, g.version, g.write_name, g.schema, g.digest";

    private const string Patches = "ARRAY(SELECT bytes FROM aa.grain_patch WHERE grain = g.id AND g.patches > 0 ORDER BY number)";

    private const string State = $"{Version}, g.state, g.patches, {Patches}";

    private const string Life = "g.life, g.last_dot, o.delta, o.from_dot, o.to_dot, o.since, o.shipped, g.operation_count";

    private const string Pending = $"{Version}, CASE WHEN o.delta = '' THEN g.state END, g.patches, "
        + $"CASE WHEN o.delta = '' THEN {Patches} END, {Life}";

    private const string All = $"""
        {State}, {Life}, g.archived_count, g.archived_newest, g.lost, g.conflict_count,
        ARRAY(SELECT (slot, at, content)::aa.slot_data FROM aa.grain_operation WHERE grain = g.id),
        ARRAY(SELECT (slot, 0, content)::aa.slot_data FROM aa.grain_conflict WHERE grain IN (g.id, -g.id) AND g.conflict_count > 0)
        """;

    private const string Grains =
        " FROM unnest($1) WITH ORDINALITY u (k, n) CROSS JOIN LATERAL (SELECT * FROM aa.grain WHERE key = k LIMIT 1) g";

    private const string WithOutbox = $"{Grains} LEFT JOIN LATERAL (SELECT * FROM aa.outbox WHERE key = k LIMIT 1) o ON true";

    public static async Task<GrainRecord[]> ReadAsync(PostgresCalls store, IEnumerable<string> grains, GrainPart part)
    {
        byte[][] keys = [.. grains.Select(Utf8)];
        var text = part switch
        {
            GrainPart.Version => Version + Grains,
            GrainPart.State => State + Grains,
            GrainPart.Pending => Pending + WithOutbox,
            _ => All + WithOutbox,
        };
        var records = Array.ConvertAll(keys, _ => GrainRecord.None);
        foreach (var (number, record) in await store.ReadAsync(text, [keys], row => (row.GetInt64(0), Read(row, part)))
            .ConfigureAwait(false))
            records[number - 1] = record;
        return records;
    }

    /// <exception cref="StoreException">It has to be renewed.</exception>
    public static GrainRecord Checked(GrainRecord record) =>
        (record.Version > 0 || ReferenceEquals(record, GrainRecord.None)) && (record.Life is "" || GrainLife.TryParse(record.Life, out _))
            ? record : throw new StoreException(CallOutcome.NotApplied, "the grain's version or life is damaged.", new FormatException());

    private static GrainRecord Read(NpgsqlDataReader row, GrainPart part)
    {
        var record = new GrainRecord
        {
            Version = row.GetInt64(1), WriteName = row.GetString(2), Schema = row.GetInt32(3), Digest = row.GetInt64(4),
        };
        if (part >= GrainPart.State && !row.IsDBNull(5))
            record = Patched(record with { State = row.GetFieldValue<byte[]>(5) }, row.GetInt32(6), row.GetFieldValue<byte[][]>(7));
        if (part >= GrainPart.Pending)
            record = WithPending(record with { Life = row.GetString(8), OperationCount = row.GetInt64(15) }, row);
        return part == GrainPart.All ? WithMemories(record, row) : record;
    }

    private static GrainRecord Patched(GrainRecord record, int count, byte[][] patches)
    {
        if (count == 0) return record;
        try
        {
            var (state, stored) = count == patches.Length ? StatePatch.Apply(record.State, [.. patches]) : throw new FormatException();
            return record with { State = state, Patches = stored };
        }
        catch (FormatException)
        {
            // It matches no digest and nothing decodes it, so the other site repairs it.
            return record with { State = new byte[1], Patches = StoredPatches.Closed(count) };
        }
    }

    private static GrainRecord WithPending(GrainRecord record, NpgsqlDataReader row) => row.IsDBNull(10)
        ? record with { From = row.GetInt64(9), To = row.GetInt64(9), Shipped = row.GetInt64(9) }
        : record with
        {
            Delta = row.GetFieldValue<byte[]>(10) is [_, ..] delta ? delta : record.State,
            From = row.GetInt64(11),
            To = row.GetInt64(12),
            Since = row.GetInt64(13),
            // A write leaves out what its writer knows to be in the hub, recorded or not.
            Shipped = Math.Max(row.GetInt64(14), row.GetInt64(11)),
        };

    private static GrainRecord WithMemories(GrainRecord record, NpgsqlDataReader row) => record with
    {
        Archived = new(row.GetInt64(16), row.GetInt64(17)),
        Lost = row.IsDBNull(18) ? null : LostOperations.Decode(row.GetString(18)),
        ConflictCount = row.GetInt64(19),
        Operations =
            [.. row.GetFieldValue<SlotData[]>(20).Select(o => OperationSlot.Decode(o.Slot, o.Content.Span)).OfType<OperationSlot>()],
        Conflicts = [.. row.GetFieldValue<SlotData[]>(21).Select(conflict => new ConflictSlot(conflict.Slot, 0, conflict.Content))],
    };
}
