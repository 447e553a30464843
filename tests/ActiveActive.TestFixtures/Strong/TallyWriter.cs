using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Strong;

/// <summary>Adds to a tally sequentially, each write with its own id, and retries until it gets a result.</summary>
/// <param name="world">The sites.</param>
/// <param name="key">The tally.</param>
/// <param name="silo">Where it calls; null: wherever the owner is.</param>
internal sealed class TallyWriter(StrongWorld world, string key, string? silo = null)
{
    private string? _silo = silo;
    private int _next;

    public GroupId Group => world.GroupOf(key);

    public void MoveTo(string name) => _silo = name;

    public async Task WriteAsync(int count)
    {
        for (var i = 0; i < count; i++) await AddAsync(++_next);
    }

    /// <summary>Sends every operation so far once more, and expects its first result.</summary>
    public async Task RetryAllAsync()
    {
        for (var i = 1; i <= _next; i++) Assert.Equal(i, await AddAsync(i));
    }

    public Task<long> ReadAsync() => Retry.UntilOwnedAsync(() => Grain().GetAsync());

    private Task<long> AddAsync(int number) => Retry.UntilOwnedAsync(() => Grain().AddAsync(1, OperationId.Parse($"{key}-{number}")));

    private ITallyGrain Grain() => StrongWorld.GrainOf(_silo is null ? world.ServerOf(Group) ?? world.Silos.First() : world[_silo], key);
}
