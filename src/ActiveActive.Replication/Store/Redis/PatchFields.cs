using System.Globalization;
using ActiveActive.Protocol.Replication;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// How a grain's hash holds a patched state. <c>s</c> is then the last state that was written whole, <c>s1</c>, <c>s2</c>, … are the
/// patches since, and <c>sn</c> is their number and the state's schema.
/// </summary>
internal static class PatchFields
{
    public const string Head = "sn";

    /// <summary>
    /// Stands in <c>v</c> for the schema of a patched state. An earlier release takes it for the work of newer code, which it neither
    /// shows nor overwrites.
    /// </summary>
    public const int Schema = int.MaxValue;

    /// <summary>Far more than the largest state can have.</summary>
    private const int Most = 1 << 16;

    /// <summary>In place of a state whose patches do not apply: it matches no digest, and nothing decodes it.</summary>
    private static readonly byte[] Damaged = [0];

    public static string HeadOf(GrainWrite write) =>
        write.Patch is { } patch ? string.Create(CultureInfo.InvariantCulture, $"{patch.Number} {write.Schema}") : "";

    public static bool TryNumber(string field, out int number) =>
        int.TryParse(field.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out number) && number is > 0 and <= Most;

    /// <summary>Whether a grain may have patches, by its <c>v</c>.</summary>
    public static bool MayBeIn(GrainRecord record) => record.Schema == Schema || record.WriteName == GrainHash.Unread;

    /// <summary>With the state's own schema; null if that cannot be read.</summary>
    public static GrainRecord? WithSchema(GrainRecord record, RedisValue head) =>
        record.Schema != Schema ? record : TryRead(head, out _, out var schema) ? record with { Schema = schema } : null;

    /// <summary>With the whole state in place of its base.</summary>
    public static GrainRecord Apply(GrainRecord record, RedisValue head, Dictionary<int, ReadOnlyMemory<byte>>? patches)
    {
        var highest = patches?.Keys.Max() ?? 0;
        // A store that died in the middle of a whole write has kept patches that no longer count.
        if (head.IsNullOrEmpty ? record.Schema != Schema || patches is null : !MayBeIn(record))
            return patches is null ? record : record with { Patches = StoredPatches.Closed(highest) };
        var isRead = TryRead(head, out var count, out var schema);
        var damaged = record with { Schema = isRead ? schema : 1, State = Damaged, Patches = StoredPatches.Closed(Math.Max(1, highest)) };
        if (!isRead || count != highest || count != patches!.Count) return damaged;
        try
        {
            var (state, stored) = StatePatch.Apply(record.State, [.. Enumerable.Range(1, count).Select(number => patches[number])]);
            return record with { Schema = schema, State = state, Patches = stored };
        }
        catch (FormatException)
        {
            return damaged;
        }
    }

    private static bool TryRead(RedisValue head, out int count, out int schema)
    {
        (count, schema) = (0, 0);
        return head.ToString().Split(' ') is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count > 0
            && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out schema);
    }
}
