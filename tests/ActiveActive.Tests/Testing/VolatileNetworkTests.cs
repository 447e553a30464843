using ActiveActive.InMemory;

namespace ActiveActive.Tests.Testing;

/// <summary>The in-memory network between sites.</summary>
public sealed class VolatileNetworkTests : IDisposable
{
    private readonly VolatileNetwork _network = new(TimeProvider.System, seed: 1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _network.Dispose();

    [Fact]
    public async Task Cut_LetsNothingPass_AndEndsWhatIsUnderWay()
    {
        var standing = _network.Standing;

        _network.Cut();

        Assert.True(standing.IsCancellationRequested);
        Assert.False(await _network.PassAsync(Cancellation));
        var healed = _network.WhenHealedAsync(Cancellation);
        Assert.False(healed.IsCompleted);
        _network.Heal();
        await healed;
        Assert.True(await _network.PassAsync(Cancellation));
        Assert.False(_network.Standing.IsCancellationRequested);
    }

    [Fact]
    public async Task Lose_AShare_LosesAboutThatMany_AndTheSameOnesWithTheSameSeed()
    {
        const int Messages = 1_000;
        using var again = new VolatileNetwork(TimeProvider.System, seed: 1);
        var lost = new List<int>[] { [], [] };
        foreach (var (network, seen) in new[] { (_network, lost[0]), (again, lost[1]) })
        {
            network.Lose(0.1);
            for (var i = 0; i < Messages; i++)
                if (!await network.PassAsync(Cancellation)) seen.Add(i);
        }

        Assert.InRange(lost[0].Count, 50, 150);
        Assert.Equal(lost[0], lost[1]);
    }
}
