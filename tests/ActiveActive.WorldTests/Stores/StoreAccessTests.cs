using ActiveActive.Arbitration;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// A store with restricted permissions, as managed services and careful operators set up; and passwords, which are never shown.
/// </summary>
public sealed class StoreAccessTests() : StoreServerTests(new RedisProcess())
{
    private const string Secret = "p,w=1 @:/?#%25'\"é";

    /// <summary>A client that is refused or finds no server retries for the whole call timeout.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(2);

    private readonly TestLog _log = new();
    private readonly VolatileArbiter _arbiter = new();

    /// <summary>
    /// S2: missing permissions and their consequences are reported. A restart counts as data loss unless proven otherwise.
    /// </summary>
    [Theory]
    [InlineData(true, "-config", "durability unknown")]
    [InlineData(false, "-config", "durability unknown")]
    [InlineData(true, "-@dangerous", "may not call INFO")]
    [InlineData(false, "-@dangerous", "may not call INFO")]
    public async Task User_MayNotAskForEverything_IsServedAndToldWhatIsMissing(bool isStrong, string rule, string told)
    {
        await AddUserAsync(rule);
        await using var silo = await ConnectAsync(isStrong);
        var before = await silo.WriteAsync();
        Assert.Contains(_log.Lines, line => line.Contains(told, StringComparison.Ordinal));
        await using (var another = await ConnectAsync(isStrong)) Assert.Equal(before, await another.WriteAsync());

        await Server.KillAsync();
        await Server.StartAsync();
        await AddUserAsync(rule);

        Assert.NotEqual(before, await silo.WriteAsync());
    }

    /// <summary>S5: if a script were refused midway, its partial writes would be unknown.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task User_MayNotCallWhatScriptsDo_IsRefusedAndToldWhatIsMissing(bool isStrong)
    {
        await AddUserAsync("-zadd");

        var refused = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => ConnectAsync(isStrong, Short));

        Assert.Contains("may not call ZADD. Allow it with 'ACL SETUSER name +zadd'", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Newer servers say whether a command is allowed only if they are given its key.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task User_MayUseOnlyTheServicesKeys_IsServedUnlessACommandIsMissing(bool isStrong)
    {
        await AddUserAsync("resetkeys", "~test/*", "~{test*");
        await using (var silo = await ConnectAsync(isStrong)) Assert.NotNull(await silo.WriteOnceAsync());
        await AddUserAsync("resetkeys", "~test/*", "~{test*", "-hget");

        var refused = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => ConnectAsync(isStrong, Short));

        Assert.Contains("may not call HGET. Allow it with 'ACL SETUSER name +hget'", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Password_IsWrongOrTheServerAway_IsNowhereToBeSeen(bool isStrong)
    {
        await AddUserAsync("+@all");
        var right = await ConnectAsync(isStrong);
        await right.WriteAsync();
        // A client whose login fails continues as the default user, which has no permissions here.
        await using (var redis = await ConnectionMultiplexer.ConnectAsync(
            $"{Server.ConnectionString},allowAdmin=true")) await redis.GetServers()[0].ConfigSetAsync("requirepass", "another");
        var refused = await Record.ExceptionAsync(
            () => SiteStoreUser.ConnectAsync(
                isStrong, $"127.0.0.1:{((StoreProcess)Server).Port},user=few", _arbiter, _log, Secret + "!", Short));
        await Server.KillAsync();
        var away = await Record.ExceptionAsync(() => ConnectAsync(isStrong, Short));
        await right.DisposeAsync();

        Assert.Contains($"127.0.0.1:{((StoreProcess)Server).Port}", refused!.Message, StringComparison.Ordinal);
        Assert.All([.. _log.Lines, refused.ToString(), away!.ToString()],
            text => Assert.DoesNotContain(Secret, text, StringComparison.Ordinal));
    }

    private async Task AddUserAsync(params string[] rules)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        await redis.GetServers()[0].ExecuteAsync("ACL", ["SETUSER", "few", "on", $">{Secret}", "~*", "&*", "+@all", .. rules]);
    }

    private Task<SiteStoreUser> ConnectAsync(bool isStrong, TimeSpan? patience = null) =>
        SiteStoreUser.ConnectAsync(isStrong, $"{Server.ConnectionString},user=few", _arbiter, _log, Secret, patience);
}
