using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Store;
using ActiveActive.Tests.Formats;
using Shop.Grains;
using static ActiveActive.Tests.Formats.Capture;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of state classes, layouts and backups.</summary>
internal static class StoreTargets
{
    private const int FirstBlock = 12;

    private static readonly StateCodec States = new();
    private static readonly byte[] Backup = SamplesOf("backup")[0];
    private static readonly byte[][] Contents = [.. Blocks(Backup).Select(block => Backup[block])];

    public static FuzzTarget[] All =>
    [
        State<StateClassFormatTests.Members>("state-members"),
        State<StockState>("state-stock"),
        State<OrderState>("state-order"),
        State<SalesState>("state-sales"),
        State<ReminderTable>("state-reminders-full"),
        FuzzTarget.Codec("former-reminders-request", SamplesOf("former-reminders-request"), b => FormerRemindersHandler.Read(b),
            request => States.Write(request), typeof(InvalidRequestException)) with { KeepsUnknownMembers = true },
        // A few compressed bytes can stand for a whole block, so the bound is that of the format.
        new("backup-file", [Backup, FileOf(Contents, compresses: true)], Read, typeof(BackupException))
        {
            Seal = WithChecksums, SpareBytes = BackupFormat.MaxBlockBytes + (64 << 10),
        },
        FuzzTarget.Record("store-layout", SamplesOf("store-layout"), b => StoreLayout.Decode(Encoding.UTF8.GetString(b)),
            layout => Encoding.UTF8.GetBytes(layout.Encode()), typeof(StoreException)),
        Block("backup-header", 0),
        Block("backup-records", 1),
        Block("backup-summary", 2),
    ];

    private static FuzzTarget State<T>(string format) =>
        FuzzTarget.Codec(format, SamplesOf(format), b => States.Read<T>(b), state => States.Write(state), typeof(FormatException))
            with
        { KeepsUnknownMembers = true };

    /// <summary>The content of one block, in a file that is sound otherwise.</summary>
    private static FuzzTarget Block(string name, int index) => new(name, [Contents[index]], Read, typeof(BackupException))
    {
        Seal = content => FileOf([.. Contents[..index], content, .. Contents[(index + 1)..]], compresses: false), IsRecord = true,
    };

    private static object?[] Read(byte[] file)
    {
        using var reader = BackupReader.OpenAsync(new MemoryStream(file)).GetAwaiter().GetResult();
        return [reader.Header, reader.ReadAsync().ToBlockingEnumerable().Count(), reader.Summary];
    }

    private static byte[] FileOf(byte[][] contents, bool compresses)
    {
        using var file = new MemoryStream();
        using var writer = new BinaryWriter(file);
        writer.Write(Backup, 0, FirstBlock);
        foreach (var (content, kind) in contents.Zip([BackupFormat.Header, BackupFormat.Records, BackupFormat.End]))
        {
            var packed = new byte[content.Length];
            var stored = compresses && BrotliEncoder.TryCompress(content, packed.AsSpan(..^1), out var length)
                ? packed[..length] : content;
            writer.Write(kind);
            writer.Write(stored.Length);
            writer.Write(content.Length);
            writer.Write(stored);
            writer.Write(new byte[SHA256.HashSizeInBytes]);
        }

        return WithChecksums(file.ToArray());
    }

    private static byte[] WithChecksums(byte[] file)
    {
        foreach (var block in Blocks(file)) SHA256.HashData(file.AsSpan(..block.End), file.AsSpan(block.End));
        return file;
    }

    /// <summary>Where the contents are, as far as the lengths can be followed.</summary>
    private static IEnumerable<Range> Blocks(byte[] file)
    {
        for (var at = FirstBlock; at + BackupFormat.BlockHead <= file.Length;)
        {
            var (start, length) = (at + BackupFormat.BlockHead, BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(at + 1)));
            if (length < 0 || length > file.Length - start - SHA256.HashSizeInBytes) yield break;
            yield return start..(start + length);
            at = start + length + SHA256.HashSizeInBytes;
        }
    }
}
