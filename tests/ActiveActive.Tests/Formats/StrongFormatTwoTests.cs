using System.Buffers;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.Tests.Formats.FormatSamples;

namespace ActiveActive.Tests.Formats;

/// <summary>What format 2 of strong state writes into the logs, sends to the other site's store, and records at the arbiter.</summary>
/// <remarks>Format 1 is still written and means something else, so these samples have names of their own.</remarks>
public sealed class StrongFormatTwoTests
{
    private const string ShownRecord = "f7021d5ca499cf221d9c18e92e5df3c7=result at 1728000000000";

    private static readonly StoreHolder Holder = new("b0", new(7), "nonce");

    [Fact]
    public void PatchOfAState() => Capture.Holds(
        "state-patch", 1, Patch, bytes => Text(BytePatch.Apply(Bytes(Before), [bytes])), After);

    /// <summary>Read by the store's script too.</summary>
    [Fact]
    public void LogEntryBody() => Capture.Holds(
        "log-entry-body-two", 1,
        new CommitBody("stock/x", [Result], [OperationId.Parse("o0")], Bytes("patch"))
        {
            Term = Term, IsPatch = true, Records = [ResultRecord],
        }
            .Encode(),
        bytes =>
        {
            var b = CommitBody.Decode(bytes);
            return $"{b.Term} {b.Cell} {b.Results.Single().Operation} {b.Forgotten.Single()} {b.IsPatch} {Text(b.State)} "
                + Show(b.Records.Single());
        },
        $"{Term} stock/x o1 o0 True patch {ShownRecord}");

    [Fact]
    public void Tidy() => HoldsRequest("store-tidy", new TidyCells(1_728_000_000_000, 40, 100_000));

    [Fact]
    public void BeginningOfACopy() => HoldsRequest("store-begin-copy", new BeginCopy(3, IsFull: true, 40, Term));

    [Fact]
    public void PartOfACopy() => Capture.Holds(
        "store-changes", 1,
        StoreCodec.EncodeCells(new(3), Holder, new ReceiveChanges(
            "7.3", 38, 40, Term,
            [
                new("x", 37, Bytes("state"), []) { Patches = [Bytes("one"), Bytes("two")] }, new("gone", 38, default, []),
                new("x", 37, default, [new(Result.Operation, Result.Record)]) { HasOnlyResults = true },
            ],
            [new(38, [ResultRecord])])),
        bytes =>
        {
            var (group, holder, request) = StoreCodec.DecodeCells(bytes);
            var part = (ReceiveChanges)request;
            var cells = part.Cells.Select(c =>
                $"{c.Name} {c.Place} {Text(c.State)}+{string.Join('+', c.Patches.Select(Text))} {c.Results.Count} {c.IsDeleted}");
            return $"{group.Value} {holder == Holder} {part.Copy} {part.Cursor} {part.Reach} {part.Term}; {string.Join("; ", cells)}; "
                + $"{part.Batches.Single().Place} {Show(part.Batches.Single().Records.Single())}";
        },
        $"3 True 7.3 38 40 {Term}; x 37 state+one+two 0 False; gone 38 + 0 True; x 37 + 1 False; 38 {ShownRecord}");

    [Fact]
    public void CompletionOfACopy()
    {
        var completion = new CopyCompletion("7.3", 12, Lineage.Empty.With("#6", 9).With(Term, 30));
        var request = new StoreRequest(9, StoreRequestKind.Install, new(7), "nonce")
        {
            StoreIncarnation = "b0", After = 40, Attempt = 3, Copy = new(40, new(6), [], 40), Completion = completion,
        };

        Capture.Holds(
            "store-complete-copy", 1, StoreCodec.EncodeExecute(new(3), request),
            bytes => StoreCodec.DecodeExecute(bytes).Request is var read ? (read.Kind, read.Copy.Base, read.Completion) : default,
            (StoreRequestKind.Install, 40L, (CopyCompletion?)completion));
    }

    [Fact]
    public void Standing()
    {
        var standing = new CellStanding("b0", 40, new($"#6:9,{Term}:30,"), 12)
        {
            IsFormatTwo = true, IsMerging = true, HasMore = true, Copy = new("7.3", IsFull: true, 35, 38, 41, Term),
        };

        Capture.Holds("store-standing", 1, Encode(standing), bytes => StoreCodec.DecodeStanding(bytes), standing);
    }

    [Fact]
    public void SessionRecord() => Capture.Holds(
        "arbiter-session-two", 1, OwnershipRecords.Encode(new SessionRecord("n1", 12, false) { TakesFormatTwo = true }),
        bytes => OwnershipRecords.DecodeSession(bytes) is var session ? (session.Nonce, session.TakesFormatTwo) : default, ("n1", true));

    /// <summary>Silos of every version must derive the same. The record's key is from sha256sum.</summary>
    [Fact]
    public void Names()
    {
        Assert.Equal("ownership/format-2", OwnershipKeys.FormatTwo);
        Assert.Equal("f7021d5ca499cf221d9c18e92e5df3c7", Convert.ToHexStringLower(StoredRecord.Encode(ResultRecord.Key)));
    }

    internal static byte[] Encode(CellStanding? standing)
    {
        var writer = new ArrayBufferWriter<byte>();
        StoreCodec.EncodeStanding(writer, standing);
        return writer.WrittenSpan.ToArray();
    }

    private static void HoldsRequest(string format, CellRequest request) => Capture.Holds(
        format, 1, StoreCodec.EncodeCells(new(3), Holder, request), bytes => StoreCodec.DecodeCells(bytes),
        (new GroupId(3), Holder, request));

    private static string Show(StoredRecord record) =>
        $"{Convert.ToHexStringLower(StoredRecord.Encode(record.Key))}={Text(record.Value[8..])} at {record.At}";
}
