using System.Buffers.Binary;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The archive of operations in a backup: one record per <see cref="ArchivePage"/>.</summary>
/// <remarks>A record has the name of the retired lives, follows them, and lists none. An earlier release skips it for that reason, whereas
/// it would take any other name for a grain's.</remarks>
internal static class ArchiveBackup
{
    private const string Field = "operations";
    private const int HeadBytes = 24;

    /// <summary>Copies a partition's archive, after its grains.</summary>
    /// <param name="store">The site's store.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="marks">The marks of the grains as they were copied. What was archived later is in the copy of the ring, or else its
    /// write is not in the backup, and its retry must be applied.</param>
    /// <param name="backup">The destination.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task SaveAsync(
        IOperationTable store, int partition, Dictionary<UInt128, long> marks, IRecordWriter backup, CancellationToken cancellationToken)
    {
        if (marks.Count == 0) return;
        await foreach (var (grain, mark, operations) in store.ListAsync(partition, marks, 0, cancellationToken).ConfigureAwait(false))
        {
            BackupField[] fields = [new("rl", LifeSet.Empty.Encode()), new(Field, Encode(grain, mark, operations))];
            await backup.WriteAsync(new BackupRecord(BackupPart.Replicated, partition, ReplicatedBackup.Lives, fields), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    public static bool Holds(BackupRecord record) => record.Name == ReplicatedBackup.Lives && record.Find(Field) is not null;

    /// <returns>False if the store's incarnation has ended.</returns>
    public static Task<bool> RestoreAsync(ReplicatedStore store, BackupRecord record)
    {
        var (grain, mark, operations) = Decode(record.Find(Field)!.Value.Span);
        return store.Operations.ArchiveAsync(record.Section, store.Incarnation.Value, grain, mark, operations);
    }

    /// <summary>The grain's digest, the mark, and each operation as a ring stores it; little-endian.</summary>
    public static byte[] Encode(UInt128 grain, long mark, OperationSlot[] operations)
    {
        var bytes = new byte[HeadBytes + (operations.Length * OperationSlot.Bytes)];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, grain);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), mark);
        SentOperations.Encode(operations).CopyTo(bytes, HeadBytes);
        return bytes;
    }

    /// <exception cref="BackupException">The bytes are not in this form.</exception>
    public static (UInt128 Grain, long Mark, OperationSlot[] Operations) Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeadBytes || !SentOperations.IsWhole(bytes.Length - HeadBytes))
            throw new BackupException("a record of operation ids has an invalid length: its writer had a bug.");
        var operations = SentOperations.Decode(bytes[HeadBytes..]);
        return (BinaryPrimitives.ReadUInt128LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]), operations);
    }
}
