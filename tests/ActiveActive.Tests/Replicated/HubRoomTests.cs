using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>G7: an event that the hub always rejects blocks nothing else.</summary>
public sealed class HubRoomTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    /// <summary>Keeps sending until the hub has everything it can accept.</summary>
    [Theory]
    [InlineData(1 << 20)]
    [InlineData(256 << 10)]
    [InlineData(100_000)]
    [InlineData(5_000)]
    public void Hub_OfAnySize_GetsWhatFitsWithFewRefusals(int most)
    {
        var room = new HubRoom();
        var waiting = Enumerable.Range(0, 400).Select(i => new byte[i % 100 == 7 ? 300_000 : i % 10 == 3 ? 60_000 : 700]).ToList();
        var refusals = 0;
        while (true)
        {
            var messages = EnvelopePack.Pack([.. waiting.Where(e => room.Fits(e.Length))], room.PackBytes);
            if (messages.All(m => m.Length <= most)) break;
            room.OnRefused(messages.Max(m => m.Length), Now);
            refusals++;
        }

        Assert.All(waiting.Where(e => e.Length <= most), e => Assert.True(room.Fits(e.Length)));
        Assert.DoesNotContain(waiting, e => e.Length > most && room.Fits(e.Length));
        Assert.InRange(refusals, 0, 10);
    }

    [Fact]
    public void Refusal_LongAgo_IsTriedAgain()
    {
        var room = new HubRoom();
        room.OnRefused(50_000, Now);

        room.Pass(Now.AddMinutes(9));
        Assert.Equal((false, 25_000), (room.Fits(50_000), room.PackBytes));
        room.Pass(Now.AddMinutes(10));
        Assert.Equal((true, HubRoom.UsualPack), (room.Fits(50_000), room.PackBytes));
    }
}
