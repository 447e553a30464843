using System.Buffers;
using System.Text;
using ActiveActive.SiteLink;
using CsCheck;

namespace ActiveActive.Tests.SiteLink;

/// <summary>X2: the decoder caps what it reads and survives arbitrary bytes.</summary>
public sealed class FrameTests
{
    [Fact]
    public void Reader_ArbitraryBytes_EndsOrRefusesButNeverFailsOtherwise() =>
        Gen.Byte.Array[0, 200].Seeded().Sample(bytes =>
        {
            try
            {
                Assert.All(Read(bytes), frame => Assert.True(frame.Payload.Length <= 1024 || frame.Kind == FrameKind.Failure));
            }
            catch (WireFormatException)
            {
                // Refused, as it should be.
            }
        });

    [Fact]
    public void Reader_AnySingleDamage_EndsOrRefusesButNeverFailsOtherwise() =>
        Gen.Select(Gen.Int[0, Sample().WrittenCount - 1], Gen.Byte).Seeded().Sample((at, value) =>
        {
            var bytes = Sample().WrittenSpan.ToArray();
            bytes[at] = value;
            try
            {
                Read(bytes);
            }
            catch (WireFormatException)
            {
                // Refused, as it should be.
            }
        });

    [Theory]
    [InlineData("00")]
    [InlineData("FF")]
    [InlineData("0901")]
    [InlineData("0A8110")]
    [InlineData("0AFFFFFFFFFFFFFFFFFF01")]
    [InlineData("0AFFFFFFFFFFFFFFFFFF02")]
    [InlineData("010001540100")]
    [InlineData("0100017400")]
    [InlineData("08417465")]
    public void Reader_IllegalFrame_Refuses(string hex) => Assert.Throws<WireFormatException>(() => Read(Convert.FromHexString(hex)));

    [Fact]
    public void Request_AnyLegalValue_RoundTrips() =>
        Gen.Select(Gen.ULong, Gen.UInt[1, FrameWriter.MaxDeadlineMilliseconds], Gen.Byte.Array[0, 1024])
            .Seeded().Sample((id, deadline, payload) =>
        {
            var writer = new ArrayBufferWriter<byte>();
            FrameWriter.Request(writer, id, "strong.append", deadline, payload);
            var frame = Assert.Single(Read(writer.WrittenSpan.ToArray()));
            return frame.Id == id && frame.DeadlineMilliseconds == deadline && Text(frame.Name) == "strong.append"
                && frame.Payload.Span.SequenceEqual(payload);
        });

    private static ArrayBufferWriter<byte> Sample()
    {
        var to = new ArrayBufferWriter<byte>();
        FrameWriter.Request(to, 32773, "test", 5000, "hello"u8);
        FrameWriter.Response(to, 32773, "ab"u8);
        FrameWriter.Failure(to, 32773, SiteLinkError.HandlerFailed, CallOutcome.NotApplied, "conflict", "taken");
        FrameWriter.Control(to, FrameKind.Cancel, 32773);
        FrameWriter.Control(to, FrameKind.Ping, 7);
        FrameWriter.Control(to, FrameKind.Pong, 7);
        FrameWriter.Control(to, FrameKind.GoAway, 0);
        FrameWriter.Open(to, "test.ope", "abc"u8);
        FrameWriter.Control(to, FrameKind.Accept, 0);
        FrameWriter.Data(to, "xyz"u8);
        FrameWriter.Control(to, FrameKind.End, 0);
        return to;
    }

    private static List<Frame> Read(byte[] bytes)
    {
        var reader = new FrameReader(bytes, 1024);
        var frames = new List<Frame>();
        while (reader.TryRead(out var frame)) frames.Add(frame);
        return frames;
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
