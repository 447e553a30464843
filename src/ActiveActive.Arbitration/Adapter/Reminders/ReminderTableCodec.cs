using System.Buffers;

namespace ActiveActive.Arbitration;

/// <summary>
/// Writes one <see cref="ReminderTable"/> as the JSON codec does, but encodes only the rows that have changed since its last write. For one
/// cell, whose pump writes one table at a time.
/// </summary>
internal sealed class ReminderTableCodec(JsonStrongStateCodec json) : IStrongStateCodec
{
    /// <summary>What follows the rows: the ends of their dictionary and of the table.</summary>
    private const int EndBytes = 2;

    private Dictionary<StrongReminder, (string Key, Range Bytes)> _rows = new(ReferenceEqualityComparer.Instance);
    private byte[] _written = [];

    /// <summary>Whether the table is only its rows; null until that is known. A later release may have added members, which stay.</summary>
    private bool? _isRows;

    /// <summary>The codec for a table's cell. An application's own writes whole tables.</summary>
    public static IStrongStateCodec For(IStrongStateCodec codec) =>
        codec is JsonStrongStateCodec json ? new ReminderTableCodec(json) : codec;

    public byte[] Encode<T>(T value)
    {
        if (_isRows == false || value is not ReminderTable table) return json.Encode(value);
        var joined = Join(table);
        _isRows ??= table.Reminders.IsEmpty ? null : joined.AsSpan().SequenceEqual(json.Encode(value));
        return _isRows == true ? joined : json.Encode(value);
    }

    public T Decode<T>(ReadOnlyMemory<byte> bytes) => json.Decode<T>(bytes);

    public void Follow<T>(T before, T after) => json.Follow(before, after);

    private byte[] Join(ReminderTable table)
    {
        var blank = json.Encode(new ReminderTable());
        var start = blank.Length - EndBytes;
        var writer = new ArrayBufferWriter<byte>(_written.Length + 512);
        var rows = new Dictionary<StrongReminder, (string Key, Range Bytes)>(table.Reminders.Count, ReferenceEqualityComparer.Instance);
        writer.Write(blank.AsSpan(..start));
        foreach (var (key, reminder) in table.Reminders)
        {
            if (writer.WrittenCount > start) writer.Write(","u8);
            var first = writer.WrittenCount;
            writer.Write(_rows.TryGetValue(reminder, out var known) && known.Key == key
                ? _written.AsSpan(known.Bytes)
                : json.Encode(new ReminderTable().With(key, reminder)).AsSpan(start..^EndBytes));
            rows[reminder] = (key, first..writer.WrittenCount);
        }

        writer.Write(blank.AsSpan(start..));
        (_rows, _written) = (rows, writer.WrittenSpan.ToArray());
        return _written;
    }
}
