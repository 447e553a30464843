using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Formats;

/// <summary>Values that are captured both as they are sent and as a store keeps them.</summary>
internal static class FormatSamples
{
    public const string Term = "0123456789ab";

    public const string Before = "The quick brown fox jumps over the lazy dog, while five boxing wizards jump quickly and my box is "
        + "packed with liquor jugs. How vexingly daft zebras run! Sphinx of black quartz, judge my vow.";

    public static string After { get; } = Before.Replace("liquor", "milk", StringComparison.Ordinal);

    public static byte[] Patch { get; } = BytePatch.Between(Bytes(Before), Bytes(After))!;

    public static StoredResult Result { get; } =
        StoredResult.Create(OperationId.Parse("o1"), DateTimeOffset.UnixEpoch.AddDays(20_000), "result"u8);

    public static StoredRecord ResultRecord { get; } = new(StoredRecord.KeyOf("stock/x", Result.Operation), Result.Record);

    public static StoreHolder StoredBy { get; } = new("a0", new Epoch(2_000_000), "n1");

    /// <summary>A reading that was given up, and one in which the cell is ahead of the first entry.</summary>
    public static BackupRecord[] RecordsInFormatTwo =>
    [
        StrongRecords.Beginning(0, 1),
        Cell("gone", ("p", Bytes("1")), ("s", Bytes("old"))),
        StrongRecords.Beginning(0, 3),
        Cell("stock/x", ("p", Bytes("4")), ("s", Bytes(Before)), ("n", Bytes("1")), ("d1", Patch)),
        StrongRecords.Batch(0, 3, [(StoredRecord.Encode(ResultRecord.Key), ResultRecord.Value.ToArray())]),
        StrongRecords.Entry(0, Entry(4, new("stock/x", [], [], Patch) { Term = Term, IsPatch = true })),
        StrongRecords.Entry(0, Entry(5, new("stock/y", [], [], Bytes("new")) { Term = Term })),
        StrongRecords.End(0, 5),
    ];

    /// <summary>A name that lost against another.</summary>
    public static ConflictRecord Conflict { get; } = new()
    {
        Id = "0123456789abcdef01234567", At = DateTimeOffset.UnixEpoch.AddDays(20_000), Rule = "latest-wins", Path = "name", Schema = 1,
        Replay = "again"u8.ToArray(),
        Kept = new ConflictSide("a", "a/a0/1:3", DateTimeOffset.UnixEpoch.AddDays(19_999), "new"),
        Discarded = new ConflictSide("b", "b/b0/1:4", null, "old"),
    };

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    public static LogEntry Entry(long place, CommitBody body) => new(StoredBy.Epoch, place, default, body.Encode());

    public static BackupRecord Cell(string name, params (string Name, byte[] Value)[] fields) =>
        new(BackupPart.Strong, 0, name, [.. fields.Select(field => new BackupField(field.Name, field.Value))]);
}
