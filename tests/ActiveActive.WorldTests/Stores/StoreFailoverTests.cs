using ActiveActive.Arbitration;
using ActiveActive.Tests.Store;
using ActiveActive.WorldTests.Harness;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// F12, F13: one server replaces another as a site's store. Writes continue, and a server that may lack acknowledged writes gets a new
/// incarnation, which is in no in-sync set and has fresh dots.
/// </summary>
public sealed class StoreFailoverTests : IAsyncLifetime
{
    private readonly RedisProcess _first = new();
    private readonly RedisProcess _second = new();
    private readonly VolatileArbiter _arbiter = new();

    public async ValueTask InitializeAsync()
    {
        if (_first.Missing is { } reason) Assert.Skip(reason);
        await Task.WhenAll(_first.StartAsync(), _second.StartAsync());
        await _second.FollowAsync(_first);
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    /// <summary>The returning server never restarted: it has all scripts and a known process id.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Master_ReturnsWithoutTheLastWrites_IsAnotherLife(bool isStrong)
    {
        await using var address = new MovingAddress(_first.Port);
        await using var silo = await ConnectAsync(isStrong, address.ConnectionString);
        var before = await silo.WriteAsync();
        await _second.PromoteAsync();
        address.MoveTo(_second.Port);
        await _first.FollowAsync(_second);
        var meanwhile = await silo.WriteAsync();
        await _first.PromoteAsync(); // stands for a replica that has not received everything yet
        Assert.Equal(meanwhile, await silo.WriteAsync());

        await _second.KillAsync();
        address.MoveTo(_first.Port);

        Assert.Equal(3, new HashSet<string> { before, meanwhile, await silo.WriteAsync() }.Count);
    }

    /// <summary>Nothing was written while it was a replica, and no connection ended: only its history tells.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Master_LostItsPlaceUnnoticed_IsAnotherLifeAfterTheNextSweep(bool isStrong)
    {
        await using var silo = await ConnectAsync(isStrong, _first.ConnectionString);
        var before = await silo.WriteAsync();
        await _second.PromoteAsync();
        await _first.FollowAsync(_second);
        await _first.PromoteAsync();

        await silo.SweepAsync();

        Assert.NotEqual(before, await silo.WriteAsync());
    }

    /// <summary>Same process and same data: a flaky network costs nothing.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connection_EndsAndTheServerIsTheSame_IsTheSameLifeWithoutAnArbiter(bool isStrong)
    {
        await using var address = new MovingAddress(_first.Port);
        await using var silo = await ConnectAsync(isStrong, address.ConnectionString);
        var before = await silo.WriteAsync();
        _arbiter.OnCall = _ => ArbiterFault.Refuse;

        address.MoveTo(_first.Port);

        Assert.Equal(before, await silo.WriteAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SeveralAddresses_MasterDiesAndAReplicaIsPromoted_WritesGoOnThere(bool isStrong)
    {
        var addresses = $"127.0.0.1:{_first.Port},127.0.0.1:{_second.Port}";
        await using var silo = await ConnectAsync(isStrong, addresses);
        var before = await silo.WriteAsync();

        await _first.KillAsync();
        await _second.PromoteAsync();
        var after = await silo.WriteAsync();

        Assert.NotEqual(before, after);
        await _first.StartAsync(); // comes back as a master that knows of no other
        await using var another = await ConnectAsync(isStrong, addresses);
        Assert.Equal(after, await another.WriteAsync());
        Assert.Equal(after, await silo.WriteAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sentinel_PromotesAReplica_WritesGoOnThere(bool isStrong)
    {
        await using var sentinel = new SentinelProcess("shop", _first);
        await sentinel.StartAsync();
        await Until.HoldsAsync("the Sentinel to know the replica", async () => await sentinel.KnowsReplicaAsync() ? null : "it knows none");
        await using var silo = await ConnectAsync(isStrong, $"127.0.0.1:{sentinel.Port},serviceName=shop");
        var before = await silo.WriteAsync();

        await _first.KillAsync();

        Assert.NotEqual(before, await silo.WriteAsync());
    }

    /// <summary>The old server is healthy and now a replica: clients still connected to it must follow the address.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Address_MovesAndOldConnectionsStayOpen_WritesGoOnAtTheOther(bool isStrong)
    {
        await using var address = new MovingAddress(_first.Port);
        await using var silo = await ConnectAsync(isStrong, address.ConnectionString);
        var before = await silo.WriteAsync();

        await _second.PromoteAsync();
        address.MoveTo(_second.Port, keepsConnections: true);
        await _first.FollowAsync(_second);

        Assert.NotEqual(before, await silo.WriteAsync());
    }

    private Task<SiteStoreUser> ConnectAsync(bool isStrong, string connectionString) =>
        SiteStoreUser.ConnectAsync(isStrong, connectionString, _arbiter, NullLoggerFactory.Instance);
}
