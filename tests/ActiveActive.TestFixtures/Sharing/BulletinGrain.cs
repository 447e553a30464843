using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

[Alias("test.sharing.IBulletinReader")]
public interface IBulletinReader : IGrainObserver
{
    [Alias("Posted")]
    void Posted(int number);

    [Alias("Name")]
    Task<string> NameAsync();
}

[GenerateSerializer, Alias("test.sharing.BulletinSeat")]
public sealed record BulletinSeat([property: Id(0)] IBulletinReader Reader, [property: Id(1)] IBulletin? Bulletin = null);

[Alias("test.sharing.IBulletin")]
public interface IBulletin : IGrainWithStringKey
{
    [Alias("Join")]
    Task<bool> JoinAsync(BulletinSeat seat);

    [Alias("Leave")]
    Task<bool> LeaveAsync(IBulletinReader reader);

    [Alias("Seats")]
    Task<List<BulletinSeat>> SeatsAsync();

    [Alias("Post")]
    Task PostAsync(int number);

    [Alias("Names")]
    Task<string[]> NamesAsync();

    /// <summary>Yields a value of the request context, and posts -1 once it is cancelled.</summary>
    [Alias("Follow")]
    IAsyncEnumerable<string?> FollowAsync(CancellationToken cancellationToken);
}

public sealed class BulletinGrain([PersistentState("readers", Paged.Provider)] IPersistentState<HashSet<IBulletinReader>> readers)
    : Grain, IBulletin
{
    public Task<bool> JoinAsync(BulletinSeat seat) => SaveAsync(readers.State.Add(seat.Reader));

    public Task<bool> LeaveAsync(IBulletinReader reader) => SaveAsync(readers.State.Remove(reader));

    public Task<List<BulletinSeat>> SeatsAsync() =>
        Task.FromResult(readers.State.Select(reader => new BulletinSeat(reader, this.AsReference<IBulletin>())).ToList());

    public Task<string[]> NamesAsync() => Task.WhenAll(readers.State.Select(reader => reader.NameAsync()));

    public Task PostAsync(int number)
    {
        foreach (var reader in readers.State) reader.Posted(number);
        return Task.CompletedTask;
    }

    public async IAsyncEnumerable<string?> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var cancelled = new Signal();
        using var watch = cancellationToken.Register(cancelled.SetResult);
        yield return RequestContext.Get("who") as string;
        await cancelled.WaitAsync();
        await PostAsync(-1);
    }

    private async Task<bool> SaveAsync(bool result)
    {
        await readers.WriteStateAsync();
        return result;
    }
}

[GrainType($"test.{nameof(LocalReader)}"), SiteLocal]
public sealed class LocalReader(ISiteIdentity site) : Scripted, IBulletinReader
{
    public void Posted(int number)
    {
    }

    public Task<string> NameAsync() => Task.FromResult($"{site.Site}");
}

internal sealed class BulletinReader : IBulletinReader
{
    private readonly Channel<int> _posts = Channel.CreateUnbounded<int>();

    public void Posted(int number) => _posts.Writer.TryWrite(number);

    public Task<string> NameAsync() => Task.FromResult("object");

    public Task<int> NextAsync() => _posts.Reader.ReadAsync().AsTask().WaitAsync(LastResort.Limit);
}
