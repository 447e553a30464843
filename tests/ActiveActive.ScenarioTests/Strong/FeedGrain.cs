using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Strong;

[Alias("test.IFeedGrain")]
public interface IFeedGrain : IGrainWithStringKey
{
    /// <summary>Adds messages of about 100 bytes, and tells how many there are then.</summary>
    [Alias("Post")]
    Task<int> PostAsync(int count, OperationId id);

    [Transaction(TransactionOption.CreateOrJoin), Alias("PostInTransaction")]
    Task<int> PostInTransactionAsync(int count);

    /// <summary>Clears and posts one message, both in one batch.</summary>
    [Alias("Restart")]
    Task<int> RestartAsync();

    [Alias("Clear")]
    Task ClearAsync(OperationId id);

    [Alias("Count")]
    Task<int> CountAsync();
}

public sealed class FeedGrain([StrongState("feed")] IStrongState<Feed> feed) : Grain, IFeedGrain
{
    public Task<int> PostAsync(int count, OperationId id) => feed.UpdateAsync(state => state.Post(count), id);

    public Task<int> PostInTransactionAsync(int count) => PostAsync(count, default);

    public async Task<int> RestartAsync()
    {
        var (ahead, cleared, posted) = (PostAsync(1, default), feed.ClearAsync(), PostAsync(1, default));
        await Task.WhenAll(ahead, cleared);
        return await posted;
    }

    public Task ClearAsync(OperationId id) => feed.ClearAsync(id);

    public Task<int> CountAsync() => feed.ReadAsync(state => state.Messages.Count);
}

public sealed class Feed
{
    public List<string> Messages { get; set; } = [];

    public int Post(int count)
    {
        for (var i = 0; i < count; i++) Messages.Add($"message {Messages.Count}".PadRight(97, '.'));
        return Messages.Count;
    }
}
