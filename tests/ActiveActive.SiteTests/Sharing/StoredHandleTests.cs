using ActiveActive.Arbitration;
using ActiveActive.Store;
using ActiveActive.Tests.Habits;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace ActiveActive.Tests.Sharing;

/// <summary>G9: a state class keeps the handles and tokens that Orleans gives out, whose classes its author cannot name.</summary>
public sealed class StoredHandleTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;

    [Fact]
    public async Task StrongState_HandedOverAndBack_HasHandlesThatWork()
    {
        var grain = _sites.B.Grains.Script<HandleKeeper>(ScriptedSites.NewKey());
        var written = await grain.AskAsync(async g =>
        {
            var stream = g.GetStreamProvider("news").GetStream<int>("handles", g.GetPrimaryKeyString());
            g.Kept.State = new()
            {
                Stream = stream,
                Subscriptions = [await stream.SubscribeAsync((_, _) => Task.CompletedTask)],
                Position = new EventSequenceTokenV2(7, 2),
                Reminder = await g.RegisterOrUpdateReminder("daily", TimeSpan.FromDays(1), TimeSpan.FromDays(1)),
            };
            await g.Kept.WriteStateAsync();
            return g.Kept.State.ToString();
        });

        await _sites.HandOverAsync();
        Assert.Equal(written, await grain.ReadAsync(g => g.Kept.State.ToString()));
        await _sites.HandOverAsync();

        Assert.Equal("(1, 0, 0)", await grain.AskAsync(async g =>
        {
            var kept = g.Kept.State;
            var before = await kept.Stream!.GetAllSubscriptionHandles();
            await kept.Subscriptions[0].UnsubscribeAsync();
            await g.UnregisterReminder(kept.Reminder!);
            await g.Kept.WriteStateAsync();
            return (before.Count, (await kept.Stream.GetAllSubscriptionHandles()).Count, (await g.GetReminders()).Count);
        }));
    }

    [Fact]
    public void Class_WithHandles_IsRefusedOnlyForReplicatedState()
    {
        var states = _sites.A.Services.GetRequiredService<StateCodec>();

        Assert.Empty(states.Problems(typeof(Handles)));
        Assert.Equal(4, states.WithoutComputed.Problems(typeof(Handles)).Count(p => p.Contains("[SiteLocal]", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("\"AAAA\"")]
    [InlineData("\"IQ==\"")]
    [InlineData("\"not base64\"")]
    [InlineData("7")]
    public void Handle_IsDamaged_IsUnreadable(string json) => Assert.Throws<FormatException>(
        () => _sites.A.Services.GetRequiredService<StateCodec>().Read<Handles>(
            [StateCodec.Format, 0, 1, .. System.Text.Encoding.UTF8.GetBytes($$"""{"position":{{json}}}""")]));
}
