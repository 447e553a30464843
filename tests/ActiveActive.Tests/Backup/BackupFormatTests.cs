using System.Buffers.Binary;
using System.Text;
using ActiveActive.Store;
using ActiveActive.Tests.Formats;

namespace ActiveActive.Tests.Backup;

/// <summary>What a backup is on disk, and that nothing else is taken for one.</summary>
public sealed class BackupFormatTests
{
    private static readonly BackupHeader Header = new()
    {
        Id = "1f", ServiceId = "shop", Site = "a", BeganAt = DateTimeOffset.UnixEpoch.AddDays(20_000), Groups = 64, Epoch = 7,
    };

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>Kept for years.</summary>
    [Fact]
    public async Task Backup_AsCaptured_IsReadAndWrittenTheSame()
    {
        BackupRecord[] records =
        [
            new(BackupPart.Site, 0, "register/ä", [new("data", "state"u8.ToArray()), new("etag", "1"u8.ToArray())]),
            new(BackupPart.Replicated, 63, "0f/cart/cart/1", [new("v", "3 w 1 42"u8.ToArray()), new("s", "\0\u0001"u8.ToArray())]),
            new(BackupPart.Strong, 5, "", [new("p", "12"u8.ToArray())]),
        ];
        var written = await WriteAsync(records, compresses: false);
        var meaning = await DescribeAsync(written);

        Assert.Equal(
            "1f shop a 64 7 2024-10-04; Site 0 register/ä data=state etag=1; Replicated 63 0f/cart/cart/1 v=3 w 1 42 s=\0\u0001; "
            + "Strong 5  p=12; 2024-10-05 [Replicated, 1] [Strong, 1] [Site, 1]",
            meaning);
        Capture.Holds("backup", 1, written, bytes => DescribeAsync(bytes).GetAwaiter().GetResult(), meaning);
    }

    [Fact]
    public async Task Backup_OfManyBlocks_ComesBackWhole()
    {
        var random = new Random(1);
        BackupRecord[] records = [.. Enumerable.Range(0, 300).Select(n => new BackupRecord(
            BackupPart.Strong, n % 7, $"{n}", [new("s", Bytes(random, n == 100 ? 3 << 20 : random.Next(20_000))), new("p", default)]))];

        var written = await WriteAsync(records);
        var read = await ReadAsync(written);

        Assert.Equal(records.Select(Show), read.Select(Show));
        Assert.True(written.Length < records.Sum(r => r.Fields[0].Value.Length), "the half of it that is always the same takes room");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(100)]
    [InlineData(-1)]
    [InlineData(-200)]
    public async Task Backup_CutOff_IsRefused(int length)
    {
        var written = await WriteAsync([new(BackupPart.Site, 0, "x", [new("data", new byte[500])])], compresses: false);

        var error = await Assert.ThrowsAsync<BackupException>(() => ReadAsync(written[..(length < 0 ? written.Length + length : length)]));

        Assert.Contains(length is >= 0 and < 12 ? "no backup" : "cut off", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Wherever it is hit: in a length, a checksum, a record, or at the end.</summary>
    [Fact]
    public async Task Backup_WithAnyOneByteChanged_IsRefused()
    {
        var written = await WriteAsync([new(BackupPart.Site, 0, "x", [new("data", "state"u8.ToArray())])], compresses: false);
        for (var at = 0; at < written.Length; at++)
        {
            var damaged = written.ToArray();
            damaged[at] ^= 0x41;
            await Assert.ThrowsAsync<BackupException>(() => ReadAsync(damaged));
        }

        await Assert.ThrowsAsync<BackupException>(() => ReadAsync([.. written, 0]));
    }

    /// <summary>A number alone must not take memory: of the fields of a record, or of the bytes of a block.</summary>
    [Fact]
    public async Task Backup_ThatSaysItHasMuch_TakesNoMemoryForIt()
    {
        var block = new byte[8 << 20];
        BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(12), block.Length - 16);
        block.AsSpan(16).Fill(0xFF);
        var written = await WriteAsync([]);
        BinaryPrimitives.WriteInt32LittleEndian(written.AsSpan(13), BackupFormat.MaxBlockBytes);
        BinaryPrimitives.WriteInt32LittleEndian(written.AsSpan(17), BackupFormat.MaxBlockBytes);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Throws<BackupException>(() => BackupFormat.Read(block).Count());
        var cutOff = Assert.ThrowsAsync<BackupException>(() => ReadAsync(written));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        Assert.Contains("cut off", (await cutOff).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_OfANewerVersion_SaysWhichProgramReadsIt()
    {
        var written = await WriteAsync([]);
        BinaryPrimitives.WriteInt32LittleEndian(written.AsSpan(8), 4);

        var error = await Assert.ThrowsAsync<BackupException>(() => ReadAsync(written));

        Assert.Contains("it has format 4, and this program reads up to format 3", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Its start cannot be rewritten, so it is a block that earlier releases refuse.</summary>
    [Fact]
    public async Task Backup_TurnsToVersionTwoInAStreamThatCannotSeek_IsReadAndHasTheBlock()
    {
        var pipe = new System.IO.Pipelines.Pipe();
        using var written = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(pipe.Writer.AsStream(), Header, Cancelled);
        await writer.WriteAsync(new(BackupPart.Site, 0, "before", []), Cancelled);
        await writer.RequireVersionTwoAsync(Cancelled);
        var block = (int)writer.Bytes - BackupFormat.BlockHead - 32;
        await writer.WriteAsync(new(BackupPart.Strong, 0, "after", []), Cancelled);
        await writer.CompleteAsync(default, Cancelled);
        await pipe.Writer.CompleteAsync();
        await pipe.Reader.AsStream().CopyToAsync(written, Cancelled);

        Assert.Equal(["before", "after"], (await ReadAsync(written.ToArray())).Select(record => record.Name));
        Assert.Equal((byte)'2', written.ToArray()[block]);
    }

    private static async Task<byte[]> WriteAsync(IReadOnlyList<BackupRecord> records, bool compresses = true)
    {
        using var stream = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(stream, Header, compresses, Cancelled);
        foreach (var record in records) await writer.WriteAsync(record, Cancelled);
        await writer.CompleteAsync(Header.BeganAt.AddDays(1), Cancelled);
        Assert.Equal(stream.Length, writer.Bytes);
        return stream.ToArray();
    }

    private static async Task<List<BackupRecord>> ReadAsync(byte[] bytes)
    {
        using var reader = await BackupReader.OpenAsync(new MemoryStream(bytes), Cancelled);
        return await reader.ReadAsync(Cancelled).ToListAsync(Cancelled);
    }

    private static async Task<string> DescribeAsync(byte[] bytes)
    {
        using var reader = await BackupReader.OpenAsync(new MemoryStream(bytes), Cancelled);
        var (header, records) = (reader.Header, await reader.ReadAsync(Cancelled).ToListAsync(Cancelled));
        return $"{header.Id} {header.ServiceId} {header.Site} {header.Groups} {header.Epoch} {header.BeganAt:yyyy-MM-dd}; "
            + $"{string.Join("; ", records.Select(Show))}; {reader.Summary!.EndedAt:yyyy-MM-dd} {string.Join(' ', reader.Summary.Records)}";
    }

    private static string Show(BackupRecord record) =>
        $"{record.Part} {record.Section} {record.Name} "
        + string.Join(' ', record.Fields.Select(f => $"{f.Name}={Encoding.UTF8.GetString(f.Value.Span)}"));

    /// <summary>Half chance, half always the same.</summary>
    private static byte[] Bytes(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes.AsSpan(0, length / 2));
        return bytes;
    }
}
