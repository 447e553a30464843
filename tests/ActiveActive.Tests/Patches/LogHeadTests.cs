using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Patches;

public sealed class LogHeadTests
{
    [Fact]
    public void EncodeAfter_AppendsSkipsAndNotesAtRandom_IsWhatEncodingAfreshGives()
    {
        var random = new Random(1);
        var head = LogHead.EmptyAt(0);
        var stored = head.Encode();
        var reused = 0;
        for (var round = 0; round < 2_000; round++)
        {
            var next = random.Next(20) switch
            {
                0 => head.Emptied(),
                1 => head.SkipTo(head.End + random.Next(3)).Head,
                2 => head with { Note = Noise(random) },
                _ => head.Append([.. Enumerable.Range(0, random.Next(3)).Select(_ => Noise(random))]).Head,
            };

            var bytes = next.EncodeAfter(head, stored, out var kept);

            Assert.Equal(next.Encode(), bytes);
            Assert.Equal(next.Tail.Entries.Select(entry => entry.ToArray()), LogHead.Decode(bytes).Tail.Entries.Select(e => e.ToArray()));
            Assert.True(kept.Length == 0 || kept.IsIn(stored, bytes), $"round {round}");
            reused += Math.Sign(kept.Length);
            (head, stored) = (next, bytes);
        }

        Assert.InRange(reused, 1_000, 2_000);
    }

    private static ReadOnlyMemory<byte> Noise(Random random) => random.GetItems<byte>([1, 2, 3], random.Next(900));
}
