using System.Buffers;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Formats.FormatSamples;

namespace ActiveActive.Tests.Formats;

/// <summary>The batches that a silo sends to the other site's store.</summary>
public sealed class StoreBatchFormatTests
{
    private static readonly StoreRequest Watermark = new(0, StoreRequestKind.Append, new(7), "nonce")
    {
        StoreIncarnation = "b0", After = 40, Committed = 39, Trim = 12,
    };

    [Fact]
    public void Appends()
    {
        LogEntry[] entries = [new(new(8), 41, OperationId.Parse("o1"), Bytes("one")), new(new(8), 42, default, Bytes("two"))];
        GroupAppend[] appends = [new(new(3), Watermark), new(new(63), Watermark with { Epoch = new(8), Entries = entries })];

        Capture.Holds(
            "store-appends", 1, StoreCodec.EncodeAppends(appends).ToArray(), bytes => Meaning(StoreCodec.DecodeAppends(bytes)),
            Meaning(appends));
    }

    [Fact]
    public void Trims()
    {
        var result = StoredResult.Create(OperationId.Parse("o1"), DateTimeOffset.UnixEpoch, "r"u8);
        CommitBody[] bodies =
        [
            new("one", [], [], Bytes("whole")) { Records = [new(7, result.Record)] },
            new("two", [result], [OperationId.Parse("o0")], Bytes("patch")) { IsPatch = true },
        ];
        var plan = TrimPlan.Of([.. bodies.Select(body => body with { Term = "0123456789ab" })
            .Select((body, i) => (new LogEntry(new(7), 11 + i, default, body.Encode()), body))]);
        var trim = new StoreRequest(0, StoreRequestKind.Trim, new(7), "nonce") { StoreIncarnation = "b0", Trim = 12 };
        GroupAppend[] trims = [new(new(3), trim), new(new(63), trim with { Plan = plan })];

        Capture.Holds(
            "store-trims", 1, StoreCodec.EncodeTrims(trims).ToArray(), bytes => Meaning(StoreCodec.DecodeTrims(bytes)), Meaning(trims));
    }

    [Fact]
    public void Answers()
    {
        LogReply[] replies = [new(LogStatus.Accepted, "", 42, new(8), 39, Log: null), new(LogStatus.Gap, "", 7, new(2), 5, Log: null)];

        Capture.Holds("store-answers", 1, Encode(replies), bytes => StoreCodec.DecodeAnswers(bytes).SequenceEqual(replies), true);
    }

    internal static byte[] Encode(LogReply[] replies)
    {
        var writer = new ArrayBufferWriter<byte>();
        StoreCodec.EncodeAnswers(writer, replies);
        return writer.WrittenSpan.ToArray();
    }

    private static string Meaning(TrimPlan? plan) => plan is null ? "" : string.Join(' ', (object[])
    [
        plan.From, plan.To, plan.IsFormatTwo, .. plan.Terms,
        .. plan.Cells.Select(cell => $"{cell.Name} {cell.Last} {string.Join(' ', cell.Steps ?? [])}"),
        .. plan.Batches.Select(batch => $"{batch.Place} {string.Join(' ', batch.Records)}"),
    ]);

    private static string Meaning(GroupAppend[] appends) => string.Join('\n', appends.Select(append =>
        $"{append.Group} {append.Request with { Entries = [] }} {Meaning(append.Request.Plan)}"
        + string.Join(' ', append.Request.Entries.Select(one => $"{one.Epoch} {one.Sequence} {one.Operation} {Text(one.Body)}"))));
}
