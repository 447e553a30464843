using System.Buffers;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>A batch of appends, and its answers. Nonce and store incarnation stand once, and entries follow from their append.</content>
internal static partial class StoreCodec
{
    private const int LeastAppend = 44;
    private const int LeastAppended = 6;
    private const int AnswerBytes = 25;

    /// <param name="appends">With one nonce and one store incarnation.</param>
    public static ReadOnlyMemory<byte> EncodeAppends(IReadOnlyList<GroupAppend> appends)
    {
        var writer = BeginBatch(
            StoreCallKind.Appends, appends, appends.Sum(static one => LeastAppend + one.Bytes + (32 * one.Request.Entries.Count)));
        foreach (var append in appends)
        {
            var request = append.Request;
            WriteLong(writer, append.Group.Value);
            WriteLong(writer, request.Epoch.Value);
            WriteLong(writer, request.After);
            WriteLong(writer, request.Committed);
            WriteLong(writer, request.Trim);
            WriteInt(writer, request.Entries.Count);
            for (var i = 0; i < request.Entries.Count; i++)
            {
                WriteText(writer, request.Entries[i].Operation.Value);
                WriteBytes(writer, request.Entries[i].Body.Span);
            }
        }

        return writer.WrittenMemory;
    }

    public static GroupAppend[] DecodeAppends(ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.Appends);
        var (nonce, incarnation, appends) = ReadBatchHead(ref reader, LeastAppend);
        for (var i = 0; i < appends.Length; i++)
        {
            var (group, epoch, after) = (Group(reader.Long()), new Epoch(reader.Long()), reader.Long());
            appends[i] = new(group, new(0, StoreRequestKind.Append, epoch, nonce)
            {
                StoreIncarnation = incarnation,
                After = after,
                Committed = reader.Long(),
                Trim = reader.Long(),
                Entries = ReadAppended(ref reader, epoch, after),
            });
        }

        reader.RequireEnd();
        return appends;
    }

    public static void EncodeAnswers(IBufferWriter<byte> writer, IReadOnlyList<LogReply> replies)
    {
        writer.Write([Version]);
        WriteInt(writer, replies.Count);
        foreach (var reply in replies)
        {
            writer.Write([(byte)reply.Status]);
            WriteLong(writer, reply.Confirmed);
            WriteLong(writer, reply.ConfirmedEpoch.Value);
            WriteLong(writer, reply.Committed);
        }
    }

    /// <returns>Answers without a store incarnation: that of an accepted append is the one that it named.</returns>
    public static LogReply[] DecodeAnswers(ReadOnlyMemory<byte> answer)
    {
        var reader = new BodyReader(answer);
        RequireVersion(reader.Byte());
        var replies = new LogReply[reader.Count(AnswerBytes)];
        for (var i = 0; i < replies.Length; i++)
            replies[i] = new(Status(reader.Byte()), "", reader.Long(), new Epoch(reader.Long()), reader.Long(), Log: null);
        reader.RequireEnd();
        return replies;
    }

    private static ArrayBufferWriter<byte> BeginBatch(StoreCallKind kind, IReadOnlyList<GroupAppend> batch, int bytes)
    {
        var writer = Begin(kind, 256 + bytes);
        WriteText(writer, batch[0].Request.Nonce);
        WriteText(writer, batch[0].Request.StoreIncarnation);
        WriteInt(writer, batch.Count);
        return writer;
    }

    /// <returns>What all its requests share, and room for them.</returns>
    private static (string Nonce, string Incarnation, GroupAppend[] Batch) ReadBatchHead(ref BodyReader reader, int leastBytes)
    {
        var (nonce, incarnation, count) = (reader.Text(), reader.Text(), reader.Count(leastBytes));
        return count > 0 ? (nonce, incarnation, new GroupAppend[count]) : throw new FormatException("a batch has no request.");
    }

    private static LogEntry[] ReadAppended(ref BodyReader reader, Epoch epoch, long after)
    {
        var entries = new LogEntry[reader.Count(LeastAppended)];
        for (var i = 0; i < entries.Length; i++)
        {
            var operation = reader.Text();
            entries[i] = new(epoch, after + 1 + i, operation.Length == 0 ? default : OperationId.Parse(operation), reader.Bytes());
        }

        return entries;
    }
}
