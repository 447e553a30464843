using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Tests.Formats;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of strong state: messages to the other site's store, log entries, and what the arbiter keeps and says.</summary>
internal static class StrongTargets
{
    private static readonly byte[] Unpatched = FormatSamples.Bytes(FormatSamples.Before);

    public static FuzzTarget[] All =>
    [
        .. StorageTargets.All,
        Binary("store-request", b => StoreCodec.DecodeExecute(b), r => StoreCodec.EncodeExecute(r.Group, r.Request)),
        Binary("store-reply", b => StoreCodec.DecodeReply(b), WriteReply) with { IsCanonical = false },
        Binary("store-cells", b => StoreCodec.DecodeReceive(b), r => StoreCodec.EncodeReceive(r.Group, r.Holder, r.Attempt, r.Cells)),
        Binary("store-appends", b => StoreCodec.DecodeAppends(b), appends => StoreCodec.EncodeAppends(appends).ToArray()),
        Binary("store-trims", b => StoreCodec.DecodeTrims(b), trims => StoreCodec.EncodeTrims(trims).ToArray()),
        Binary("store-answers", b => StoreCodec.DecodeAnswers(b), StoreBatchFormatTests.Encode),
        Binary("store-prepare", b => StoreCodec.DecodePrepare(b), StoreCodec.EncodePrepare),
        Binary("log-entry-body", b => CommitBody.Decode(b), body => body.Encode()),
        Binary("log-entry-body-two", b => CommitBody.Decode(b), body => body.Encode()),
        Binary("store-complete-copy", b => StoreCodec.DecodeExecute(b), r => StoreCodec.EncodeExecute(r.Group, r.Request)),
        // The most graves are cut to 32 bits.
        Cells("store-tidy") with { IsCanonical = false },
        Cells("store-begin-copy"),
        Cells("store-changes"),
        Binary("store-standing", b => StoreCodec.DecodeStanding(b), StrongFormatTwoTests.Encode),
        new("state-patch", SamplesOf("state-patch"), b => BytePatch.Apply(Unpatched, [b]), typeof(FormatException))
        {
            Seal = WithChecksums,
        },
        new("backup-strong-record", [.. FormatSamples.RecordsInFormatTwo.Select(WriteRecord)], ReadRecords,
            typeof(BackupException), typeof(FormatException), typeof(OverflowException)),
        Binary("prepared-state", b => PreparedState.TryDecode(b) ?? throw new FormatException(), prepared => prepared.Encode()),
        new("log-entry", Utf8("7:\u0004\0op-1body", "12:\0\0"), b => GroupLogStore.Decode(b, 1), typeof(FormatException)),
        Json("arbiter-group", b => OwnershipRecords.DecodeGroup(b), OwnershipRecords.Encode) with { KeepsUnknownMembers = true },
        Binary("feed-request", b => StoreCodec.DecodeFeed(b), StoreCodec.EncodeFeed),
        Binary("feed-answer", b => StoreCodec.DecodeFed(b), StoreCodec.EncodeFed) with { IsCanonical = false },
        Json("arbiter-authority", b => Authority.Decode(b), authority => authority.Encode()),
        Json("arbiter-cut", b => FarCut.Decode(b), cut => cut.Encode()),
        Json("arbiter-session", b => OwnershipRecords.DecodeSession(b), OwnershipRecords.Encode),
        Json("arbiter-session-two", b => OwnershipRecords.DecodeSession(b), OwnershipRecords.Encode),
        Json("arbiter-store", b => OwnershipRecords.DecodeStore(b), OwnershipRecords.Encode),
        Json("arbiter-note", b => OwnershipRecords.DecodeNote(b), OwnershipRecords.Encode)
            with { Refusals = [], KeepsUnknownMembers = true },
        FuzzTarget.Record("arbiter-take-overs", Utf8("""{"isAutomatic":false,"lost":["b"],"counter":3,"origin":"gateway-a"}"""),
            b => OwnershipRecords.DecodeTakeOvers(b), OwnershipRecords.Encode),
        Text("arbiter-keys", ["ownership/group/0007", "ownership/session/a/a-1", "ownership/audit/0007/3"], key =>
            OwnershipKeys.TryParseGroup(key, out _) || OwnershipKeys.TryParseSession(key, out _, out _)
            || OwnershipKeys.TryParseAudit(key, out _, out _)),
        Codec("embedded-arbiter-command", [.. SamplesOf("embedded-arbiter-command"), .. Utf8("""{"keys":["a"]}""", """{"prefix":"a"}""")],
            ReadCommand, EmbeddedArbiterProtocol.Encode, typeof(JsonException), typeof(ArgumentException)),
        FuzzTarget.Record(
            "embedded-arbiter-answer", Utf8("""{"committed":false,"revision":9,"entries":[{"key":"a","revision":3,"value":"AQ=="}]}"""),
            b => EmbeddedArbiterProtocol.DecodeAnswer(b), EmbeddedArbiterProtocol.Encode, typeof(JsonException)),
    ];

    private static FuzzTarget Binary<T>(string format, Func<byte[], T> decode, Func<T, byte[]> encode) =>
        Codec(format, SamplesOf(format), decode, encode, typeof(FormatException)) with { IsCanonical = true };

    private static FuzzTarget Json<T>(string format, Func<byte[], T?> decode, Func<T, byte[]> encode) where T : class =>
        FuzzTarget.Record(format, SamplesOf(format), decode, encode, typeof(JsonException));

    private static FuzzTarget Cells(string format) =>
        Binary(format, b => StoreCodec.DecodeCells(b), r => StoreCodec.EncodeCells(r.Group, r.Holder, r.Request));

    /// <summary>Follows the steps of a patch in the plainest way, as far as they make sense.</summary>
    private static byte[] WithChecksums(byte[] patch)
    {
        if (patch.Length < 16) return patch;
        using var steps = new BinaryReader(new MemoryStream(patch[16..]));
        var result = new List<byte>();
        try
        {
            while (steps.BaseStream.Position < steps.BaseStream.Length)
            {
                var (length, isCopy) = Math.DivRem(steps.Read7BitEncodedInt(), 2);
                result.AddRange(
                    isCopy == 0 ? steps.ReadBytes(Math.Min(length, patch.Length)) : Unpatched.AsSpan(steps.Read7BitEncodedInt(), length));
            }
        }
        catch (Exception error) when (error is EndOfStreamException or FormatException or ArgumentException)
        {
            // The decoder must refuse it, too.
        }

        BinaryPrimitives.WriteUInt64LittleEndian(patch, XxHash3.HashToUInt64(Unpatched));
        BinaryPrimitives.WriteUInt64LittleEndian(patch.AsSpan(8), XxHash3.HashToUInt64(result.ToArray()));
        return patch;
    }

    private static byte[] WriteRecord(BackupRecord record)
    {
        var writer = new ArrayBufferWriter<byte>();
        BackupFormat.Write(writer, record);
        return writer.WrittenSpan.ToArray();
    }

    private static object[] ReadRecords(byte[] block) =>
    [
        .. BackupFormat.Read(block).Select(record => StrongRecords.KindOf(record) switch
        {
            StrongRecordKind.Cell => StrongRecords.CellOf(record),
            StrongRecordKind.Batch => StrongRecords.BatchOf(record),
            StrongRecordKind.Entry => StrongRecords.BodyOf(record),
            _ => (object)StrongRecords.PlaceOf(record),
        }),
    ];

    private static EmbeddedArbiterCommand ReadCommand(byte[] bytes)
    {
        var command = EmbeddedArbiterProtocol.DecodeCommand(bytes);
        command.Validate();
        return command;
    }

    private static byte[] WriteReply(LogReply reply)
    {
        var writer = new ArrayBufferWriter<byte>();
        StoreCodec.EncodeReply(writer, reply);
        return writer.WrittenSpan.ToArray();
    }
}
