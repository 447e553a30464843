using ActiveActive.EventHubs.Transport;

namespace ActiveActive.Tests.EventHubs;

/// <summary>X5: events keep their order while a sender with new credentials takes over.</summary>
public sealed class RenewingSenderTests : IDisposable
{
    private readonly Sender _old = new();
    private readonly Sender _new = new();
    private bool _isDue;

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Credentials_ChangeWhileAnEventIsUnderWay_LaterOnesWaitForItsEndAndKeepTheirOrder(bool isStored)
    {
        using var sender = Renewing(() => _new);
        var first = sender.SendAsync(1, []);
        _isDue = true;
        Task[] later = [sender.SendAsync(2, []), sender.SendAsync(3, [])];
        Assert.Empty(_new.Sent);

        _new.Answer.SetResult();
        if (isStored) _old.Answer.SetResult();
        else _old.Answer.SetException(new OutcomeUnknownException("no answer"));

        Assert.Equal(isStored, await Record.ExceptionAsync(() => first) is null);
        await Task.WhenAll([.. later, sender.SendAsync(4, []), _old.Ended.Task]).WaitAsync(LastResort.Limit);
        Assert.Equal([1], _old.Sent);
        Assert.Equal([2, 3, 4], _new.Sent);
    }

    [Fact]
    public async Task Credentials_CannotBeUsed_TheOldSenderGoesOn()
    {
        using var sender = Renewing(() => null);
        _old.Answer.SetResult();
        _isDue = true;

        await sender.SendAsync(1, []).WaitAsync(LastResort.Limit);

        Assert.Equal([1], _old.Sent);
    }

    private RenewingSender Renewing(Func<IHubSender?> make) => new(new(_old, () => _isDue, () =>
    {
        _isDue = false;
        return make();
    }));

    private sealed class Sender : IHubSender
    {
        public List<int> Sent { get; } = [];

        public TaskCompletionSource Answer { get; } = new();

        public TaskCompletionSource Ended { get; } = new();

        public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
        {
            Sent.Add(partition);
            return Answer.Task;
        }

        public void Dispose() => Ended.TrySetResult();
    }
}
