using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>Packed events unpack unchanged; a message that is not a pack passes through.</summary>
public sealed class EnvelopePackTests
{
    [Fact]
    public void Envelopes_OfAnySizes_ComeOutInOrderOfAsFewMessagesAsHoldThem()
    {
        byte[][] envelopes =
            [.. new[] { 1, 500, EnvelopePack.MostBytes / 2, EnvelopePack.MostBytes, 40, 41 }.Select((size, i) => Envelope(size, (byte)i))];

        var messages = EnvelopePack.Pack(envelopes);

        Assert.Equal(3, messages.Count);
        Assert.All(messages, m => Assert.InRange(m.Length, 1, EnvelopePack.MostBytes));
        Assert.Equal(envelopes, messages.SelectMany(EnvelopePack.Unpack).Select(e => e.ToArray()));
    }

    [Fact]
    public void Envelope_Alone_TravelsAsItIs()
    {
        var envelope = Envelope(100, 7);

        Assert.Same(envelope, Assert.Single(EnvelopePack.Pack([envelope])));
        Assert.Equal(envelope, Assert.Single(EnvelopePack.Unpack(envelope)).ToArray());
        Assert.Empty(EnvelopePack.Pack([]));
    }

    [Fact]
    public void Envelopes_MoreThanMay_AreSeveralMessages()
    {
        byte[][] envelopes = [.. Enumerable.Range(0, EnvelopePack.MostEnvelopes + 1).Select(i => Envelope(50, (byte)i))];

        Assert.Equal([EnvelopePack.MostEnvelopes, 1], EnvelopePack.Pack(envelopes).Select(m => EnvelopePack.Unpack(m).Count));
    }

    /// <summary>Damage anywhere turns the pack into one unreadable event, which is parked.</summary>
    [Fact]
    public void Pack_Damaged_IsOneThatNobodyCanRead()
    {
        var pack = EnvelopePack.Pack([Envelope(50, 1), Envelope(60, 2)]).Single();
        for (var length = 1; length < pack.Length; length++)
        {
            if (length == 1 + sizeof(int) + 50) continue; // ends between two envelopes: the first is whole
            Assert.Equal(pack[..length], Assert.Single(EnvelopePack.Unpack(pack[..length])).ToArray());
        }

        pack[1] = 0xFF;
        Assert.Equal(pack, Assert.Single(EnvelopePack.Unpack(pack)).ToArray());
    }

    private static byte[] Envelope(int size, byte content)
    {
        var bytes = Enumerable.Repeat(content, size).ToArray();
        bytes[0] = EnvelopeCodec.Format;
        return bytes;
    }
}
