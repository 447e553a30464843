using ActiveActive.Testing;

namespace ActiveActive.WorldTests.Operators;

/// <summary>Grains with pages of undelivered events and several tables of reminders, which grow in each installation.</summary>
internal sealed class WaitingTenants
{
    private const int Count = 40;

    private readonly long[] _tokens = new long[Count];
    private int _rounds;

    public Task WorkAsync(TestSite site)
    {
        _rounds++;
        return Task.WhenAll(Enumerable.Range(0, Count).Select(async tenant =>
        {
            var (token, reminders) = await site.Grains.GetGrain<ITenant>($"{tenant}").WorkAsync(_rounds);
            Assert.Equal(_rounds, reminders);
            Assert.True(token > _tokens[tenant], $"the fencing token {token} has followed {_tokens[tenant]}");
            _tokens[tenant] = token;
        }));
    }

    /// <summary>The subscriber gets each event once, in its publisher's order.</summary>
    public async Task CheckAsync(TestSite site)
    {
        await WorkAsync(site);
        var subscriber = site.Grains.GetGrain<ITenant>(Tenant.Subscriber);
        var heard = await Until.AnswerAsync("all events to arrive", async () =>
        {
            await site.Grains.GetGrain<IOutboxGrain>(0).ReplayAsync($"{subscriber.GetGrainId()}");
            return await subscriber.ListenAsync();
        }, all => all.Length >= Count * _rounds);

        Assert.Equal(heard.Length, heard.DistinctBy(one => one[2]).Count());
        Assert.All(
            heard.GroupBy(one => one[0], one => one[1]), own => Assert.Equal(Enumerable.Range(1, _rounds).Select(n => $"{n}"), own));
    }
}

[Alias("kinds.ITenant")]
public interface ITenant : IGrainWithStringKey, IOutboxSubscriber<string>
{
    [Alias("Work")]
    Task<(long Token, int Reminders)> WorkAsync(int round);

    /// <summary>Takes events from now on, and returns the publisher, round and id of those that it has.</summary>
    [Alias("Listen")]
    Task<string[][]> ListenAsync();
}

public sealed class HeardEvents
{
    public List<string[]> All { get; set; } = [];
}

[GrainType("kinds.tenant")]
internal sealed class Tenant([StrongState("heard")] IStrongState<HeardEvents> heard, IOutbox outbox) : Grain, ITenant, IRemindable
{
    public const string Subscriber = "subscriber";

    private bool _listens;

    public async Task<(long Token, int Reminders)> WorkAsync(int round)
    {
        await this.RegisterOrUpdateReminder($"{round}", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        await heard.UpdateAsync(_ =>
        {
            outbox.Publish(GrainFactory.GetGrain<ITenant>(Subscriber), $"{round,500}");
            return true;
        });
        return (this.GetFencingToken().Epoch, (await this.GetReminders()).Count);
    }

    public Task<string[][]> ListenAsync()
    {
        _listens = true;
        return Task.FromResult(heard.Value.All.ToArray());
    }

    public Task OnEventAsync(string item, OutboxDelivery delivery) => heard.UpdateAsync(now =>
    {
        now.All.Add(_listens ? [$"{delivery.Publisher}", item.Trim(), $"{delivery.Id}"] : throw new InvalidOperationException("not yet"));
        return true;
    });

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
