using System.Buffers;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of strong state: messages to the other site's store, log entries, and what the arbiter keeps and says.</summary>
internal static class StrongTargets
{
    public static FuzzTarget[] All =>
    [
        Binary("store-request", b => StoreCodec.DecodeExecute(b), r => StoreCodec.EncodeExecute(r.Group, r.Request)),
        Binary("store-reply", b => StoreCodec.DecodeReply(b), WriteReply) with { IsCanonical = false },
        Binary("store-cells", b => StoreCodec.DecodeReceive(b), r => StoreCodec.EncodeReceive(r.Group, r.Holder, r.Attempt, r.Cells)),
        Binary("store-prepare", b => StoreCodec.DecodePrepare(b), StoreCodec.EncodePrepare),
        Binary("log-entry-body", b => CommitBody.Decode(b), body => body.Encode()),
        Binary("prepared-state", b => PreparedState.TryDecode(b) ?? throw new FormatException(), prepared => prepared.Encode()),
        new("log-entry", Utf8("7:\u0004\0op-1body", "12:\0\0"), b => GroupLogStore.Decode(b, 1), typeof(FormatException)),
        Json("arbiter-group", b => OwnershipRecords.DecodeGroup(b), OwnershipRecords.Encode) with { KeepsUnknownMembers = true },
        Json("arbiter-session", b => OwnershipRecords.DecodeSession(b), OwnershipRecords.Encode),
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
