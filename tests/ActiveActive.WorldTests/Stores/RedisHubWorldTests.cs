using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.WorldTests.Replication;
using Microsoft.Extensions.Configuration;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A hub on Redis in a silo's settings, in two sites, and in the launcher.</summary>
public sealed class RedisHubWorldTests
{
    private const string Key = "Replication:Hubs:a";

    /// <summary>G3. No later event shows the loss, and no periodic comparison comes in time: only the reader can ask for repair.</summary>
    [Fact]
    public async Task ReplicatedState_HubLosesEventsWhileItsReaderIsAway_IsRepaired()
    {
        await using var hub = new RedisHubProcess();
        await hub.StartOrSkipAsync();
        await using var sites = await ReplicatedSites.StartAsync(hubPartitions: 1, settings: new()
        {
            [$"{Key}:Protocol"] = "Redis", [$"{Key}:ConnectionString"] = hub.ConnectionString, ["Replication:ComparePeriod"] = "01:00:00",
        });
        await WriteAsync("read");
        await sites.UntilIdenticalAsync();
        var (store, identity) = (await sites.B.ReaderAsync(), await IdentityAsync(hub));
        await Until.AnswerAsync("a checkpoint", () => store.ReadHubCheckpointAsync(0, sites.A.Id, identity), offset => offset is not null);

        foreach (var (name, lose) in new (string, Func<Task>)[]
        {
            ("trimmed", () => hub.ExecuteAsync("XTRIM", $"{RedisHubProcess.Head}/0", "MAXLEN", 0)), ("flushed", hub.RenewAsync),
        })
        {
            await sites.B.StopSiloAsync(0);
            await WriteAsync(name);
            await lose();
            await sites.B.StartSiloAsync(0);

            await sites.UntilIdenticalAsync();
            Assert.Equal(["word"], await Words(sites.B, name).Read());
            await sites.UntilNothingIsMissingAsync();
        }

        async Task WriteAsync(string grain)
        {
            await Words(sites.A, grain).Add("word", default, Ack.Local);
            await Until.AnswerAsync("the outbox to be empty", () => sites.A.DirtyAsync(), dirty => dirty == 0);
        }
    }

    [Fact]
    public void Settings_OfTheDeployment_AreAccepted() => Assert.Equal(
        "replication", Read(($"{Key}:BootstrapServers", "hub-a:9092"), ($"{Key}:AuthorityFile", "")).Replication.Hubs["a"].Hub);

    [Theory]
    [InlineData($"{Key}:ConnectionString", "hub-a:6379,password=hush", "plain text beyond loopback: add ssl=true")]
    [InlineData($"{Key}:ConnectionString", "Endpoint=sb://x/;SharedAccessKeyName=a;SharedAccessKey=hush", "as Store:ConnectionString")]
    [InlineData($"{Key}:Protocol", "Kafka", $"For Redis, set {Key}:Protocol=Redis")]
    [InlineData($"{Key}:UserName", "silo", $"write user=NAME in {Key}:ConnectionString")]
    [InlineData($"{Key}:SecurityProtocol", "Ssl", "write ssl=true")]
    [InlineData($"{Key}:RetentionBytes", "1", "65536 to")]
    [InlineData("Streams:Hub", "events", "is Redis: leave Streams:Hub out")]
    public void Settings_ThatCannotWork_AreRefusedWithTheRemedy(string key, string value, string remedy)
    {
        var refusal = Assert.Throws<ConfigurationException>(() => Read((key, value)));

        Assert.Contains(remedy, string.Join('\n', refusal.Problems), StringComparison.Ordinal);
        Assert.DoesNotContain("hush", $"{refusal}{string.Join('\n', refusal.Problems)}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Launcher_OnTheDataOfRedisHubs_KeepsThemAndRefusesAnotherKind()
    {
        Assert.SkipWhen(Tool.FindServer("redis-server") is null, "redis-server is not installed");
        var options = new WorldOptions { Data = TestFolder.Create(), Silos = 1, OnlyPlanned = true };
        await PlanAsync(options with { Hub = HubKinds.Redis });

        var processes = await PlanAsync(options);

        Assert.Equal(["redis-server", "redis-server"],
            processes.Where(process => process.Role == ProcessRole.Hub).Select(process => Path.GetFileName(process.FileName)));
        Assert.Contains(processes.First(process => process.Role == ProcessRole.Silo).Environment,
            setting => setting.Key.EndsWith("Replication__Hubs__b__Protocol", StringComparison.Ordinal) && setting.Value == "Redis");
        var refusal = await Assert.ThrowsAsync<WorldException>(() => PlanAsync(options with { Hub = HubKinds.EventHubs }));
        Assert.Contains("hub-redis", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldOptions options)
    {
        using var http = new HttpClient();
        using var world = await PreparedWorld.OpenAsync(options, http, TimeProvider.System, TestContext.Current.CancellationToken);
        return world.Processes;
    }

    private static async Task<string> IdentityAsync(RedisHubProcess hub)
    {
        await using var connection = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(hub.ConnectionString);
        return $"{await connection.GetDatabase().HashGetAsync(RedisHubProcess.Head, "id")}";
    }

    private static SiloSettings Read(params (string Key, string Value)[] more)
    {
        var values = new Dictionary<string, string?>
        {
            ["Silo:Site"] = "a",
            ["Silo:Address"] = "127.0.0.1",
            ["Tls:AllowPlainText"] = "Membership",
            ["Membership:ConnectionString"] = "Host=127.0.0.1;Database=orleans;Username=orleans",
            ["Store:ConnectionString"] = "127.0.0.1:6379",
            ["Replication:KeyFile"] = "/secrets/replication.key",
            [$"{Key}:Protocol"] = "Redis",
            [$"{Key}:ConnectionString"] = "hub-a:6379,user=silo,password=hush,ssl=true",
        };
        foreach (var (key, value) in more) values[key] = value;
        return SiloSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(values).Build());
    }
}
