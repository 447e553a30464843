using System.Buffers;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>What the far site asks of the city, and the answers.</content>
internal static partial class StoreCodec
{
    private const int LeastWant = 42;
    private const int LeastSlice = 29;

    public static byte[] EncodeFeed(FeedRequest request)
    {
        var writer = Begin(StoreCallKind.Feed, 32 + (64 * request.Wants.Count));
        writer.Write([(byte)request.Kind]);
        WriteLong(writer, request.Cut);
        WriteLong(writer, request.Age.Ticks);
        WriteInt(writer, request.Wants.Count);
        foreach (var want in request.Wants)
        {
            WriteLong(writer, want.Group.Value);
            WriteLong(writer, want.After);
            WriteText(writer, want.Term);
            WriteLong(writer, want.Kept);
            WriteLong(writer, want.UpTo);
            WriteLong(writer, want.Epoch.Value);
        }

        return writer.WrittenSpan.ToArray();
    }

    public static FeedRequest DecodeFeed(ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.Feed);
        var (kind, cut, age) = ((FeedKind)reader.Byte(), reader.Long(), TimeSpan.FromTicks(reader.Long()));
        var wants = new GroupWant[reader.Count(LeastWant)];
        for (var i = 0; i < wants.Length; i++)
            wants[i] = new(Group(reader.Long()), reader.Long(), reader.Text(), reader.Long())
            {
                UpTo = reader.Long(), Epoch = new(reader.Long()),
            };
        reader.RequireEnd();
        return Enum.IsDefined(kind) && age >= TimeSpan.Zero && (kind != FeedKind.Changes || wants.Length == 1)
            ? new(kind, wants) { Cut = cut, Age = age } : throw new FormatException($"not a valid request of kind {kind}.");
    }

    public static byte[] EncodeFed(FeedAnswer answer)
    {
        var writer = new ArrayBufferWriter<byte>(64 + answer.Slices.Sum(s => LeastSlice + s.Entries.Sum(e => e.Body.Length + 64)));
        writer.Write([Version]);
        WriteInt(writer, answer.Slices.Count);
        foreach (var slice in answer.Slices)
        {
            WriteLong(writer, slice.Group.Value);
            WriteLong(writer, slice.Epoch.Value);
            WriteLong(writer, slice.Place);
            WriteFlags(writer, slice.HasGap);
            WriteEntries(writer, slice.Entries);
        }

        WriteFlags(writer, answer.Page is not null);
        if (answer.Page is { } page)
        {
            WritePart(writer, new("", page.UpTo, 0, "", page.Cells, page.Batches));
            EncodeStanding(writer, page.Source);
        }

        return writer.WrittenSpan.ToArray();
    }

    public static FeedAnswer DecodeFed(ReadOnlyMemory<byte> answer)
    {
        var reader = new BodyReader(answer);
        RequireVersion(reader.Byte());
        var slices = new GroupSlice[reader.Count(LeastSlice)];
        for (var i = 0; i < slices.Length; i++)
            slices[i] = new(Group(reader.Long()), new(reader.Long()), reader.Long())
            {
                HasGap = reader.Flag(), Entries = ReadEntries(ref reader),
            };
        if (!reader.Flag())
        {
            reader.RequireEnd();
            return new(slices);
        }

        var part = ReadPart(ref reader);
        var source = DecodeStanding(reader.Rest) ?? throw new FormatException("a page lacks its source.");
        return new(slices, new(source, part.Cursor, part.Cells, part.Batches));
    }
}
