using ActiveActive.Silo;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Silo;

/// <summary>An application hub with more partitions than configured: events in the extra ones would never be read.</summary>
public sealed class HubPartitionsTests
{
    private static readonly StreamsSection Section = new() { Hub = "events", Partitions = 4 };

    private readonly FakeTimeProvider _clock = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hub_AsItIsSet_IsTaken() => Assert.Equal(4, await Partitions(_ => Task.FromResult(4)).CountAsync(Cancelled));

    [Fact]
    public async Task Hub_WithAnotherNumber_IsRefusedWithBoth()
    {
        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => Partitions(_ => Task.FromResult(8)).CountAsync(Cancelled));

        Assert.StartsWith(
            "Streams:Partitions = '4': the hub 'events' of site b has 8 partitions", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>A silo starts without the hub, and checks it later.</summary>
    [Fact]
    public async Task Hub_AwayAtTheStart_IsLookedAtWhenItIsBack()
    {
        using var log = new TestLog();
        var asked = new SemaphoreSlim(0);
        var hub = Task.FromException<int>(new TimeoutException());
        var counted = await Partitions(_ =>
        {
            asked.Release();
            return hub;
        }, log).CountAsync(Cancelled);
        await asked.WaitAsync(Cancelled);

        hub = Task.FromResult(8);
        await Until.TrueAsync("the other number to be logged", () =>
        {
            _clock.Advance(TimeSpan.FromMinutes(1)); // whenever it begins to wait
            return log.Lines.Count > 0;
        });

        Assert.Equal(4, counted);
        Assert.Contains("next start of this silo will be refused: Streams:Partitions = '4'", log.Lines.First(), StringComparison.Ordinal);
    }

    private HubPartitions Partitions(Func<CancellationToken, Task<int>> ask, TestLog? log = null) =>
        new("b", Section, ask, _clock, log ?? new TestLog());
}
