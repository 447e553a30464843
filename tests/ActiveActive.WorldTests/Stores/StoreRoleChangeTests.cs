using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Store;
using ActiveActive.Tests.Strong;
using ActiveActive.WorldTests.Harness;
using Microsoft.Extensions.Logging.Abstractions;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// S2, F13: site a's store address follows the master: to a second server, then back to the first, which never restarted and lacks the
/// second's last writes.
/// </summary>
/// <remarks>Leases are short here, and would expire by accident next to other tests.</remarks>
[Collection(AloneTests.Name)]
public sealed class StoreRoleChangeTests : IAsyncLifetime
{
    private const string Key = "tally";
    private readonly RedisProcess _first = new();
    private readonly RedisProcess _second = new();
    private readonly RedisProcess _other = new();
    private int _lives;
    private int _written;

    public async ValueTask InitializeAsync()
    {
        if (_first.Missing is { } reason) Assert.Skip(reason);
        await Task.WhenAll(_first.StartAsync(), _second.StartAsync(), _other.StartAsync());
        await _second.FollowAsync(_first);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in (RedisProcess[])[_first, _second, _other]) await server.DisposeAsync();
    }

    [Fact]
    public async Task Master_ReturnsWithoutTheLastWrites_AndTheOtherSiteIsLostThen_EverythingAcknowledgedIsThere()
    {
        await using var address = new MovingAddress(_first.Port);
        await using var world = await StrongWorld.StartAsync(timings: BriskTakeOver, stores: (site, arbiter) => new RedisStrongStore(
            new RedisStrongStoreOptions
            {
                ConnectionString = site == A ? address.ConnectionString : _other.ConnectionString,
                CallTimeout = TimeSpan.FromSeconds(2)
            },
            "test", site, groups: 4, arbiter, () => $"{site}-{Interlocked.Increment(ref _lives)}", NullLogger<RedisStrongStore>.Instance));
        await WriteAsync(world);
        var before = LivesOfSiteA(world);

        await _second.PromoteAsync();
        address.MoveTo(_second.Port);
        await _first.FollowAsync(_second);
        await WriteAsync(world);
        await AnotherLifeOfSiteAAsync(world, "the promoted server is in the set", before);
        await _first.PromoteAsync(); // stands for a replica that has not received everything yet
        await WriteAsync(world);
        before = LivesOfSiteA(world);
        await _second.KillAsync();
        address.MoveTo(_first.Port);
        await WriteAsync(world); // a group that nobody writes to finds out later
        await AnotherLifeOfSiteAAsync(world, "the first server is in the set again, as another life", before);
        await _other.KillAsync();
        await world.KillAsync("b-1");

        var group = world.GroupOf(Key);
        await world.UntilAsync("site a serves alone", () => world.ServerOf(group)?.Site == A);
        Assert.Equal(_written, await Retry.UntilOwnedAsync(() => GrainOf(world.ServerOf(group) ?? world.Silos.First(), Key).GetAsync()));
    }

    private static string[] LivesOfSiteA(StrongWorld world) =>
        [.. world.Record(world.GroupOf(Key)).InSync.Where(member => member.Site == A).Select(member => member.StoreIncarnation)];

    private static Task AnotherLifeOfSiteAAsync(StrongWorld world, string what, string[] before) =>
        world.UntilAsync(what, () => world.Record(world.GroupOf(Key)).InSync.Count == 2 && !LivesOfSiteA(world).Intersect(before).Any());

    private async Task WriteAsync(StrongWorld world)
    {
        for (var i = 0; i < 10; i++)
        {
            var id = OperationId.Parse($"w-{++_written}");
            await Retry.UntilOwnedAsync(() => GrainOf(world.ServerOf(world.GroupOf(Key)) ?? world.Silos.First(), Key).AddAsync(1, id));
        }
    }
}
