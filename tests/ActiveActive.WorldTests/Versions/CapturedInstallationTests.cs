using System.IO.Compression;
using System.Text.Json;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Tests.Architecture;
using ActiveActive.WorldTests.Operators;
using ActiveActive.WorldTests.Postgres;
using ActiveActive.WorldTests.Stores;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Versions;

/// <summary>
/// The stores, the arbiter and the backup of an installation, as a release left them, open whole. Site a is on Redis, and site b on
/// PostgreSQL. With <c>CAPTURE_FORMATS=1</c>, a capture that is missing is first written by the code as it is.
/// </summary>
public sealed class CapturedInstallationTests : IAsyncDisposable
{
    private const int Rounds = 2;

    /// <summary>A site whose peer has never run stays in format 1 of strong state, which has no outbox and no streams.</summary>
    private static readonly string[] KindsAlone = ["strong", "replicated", "shared", "transaction", "journal", "reminders", "local"];

    private readonly string _folder = TestFolder.Create();
    private readonly List<TestStore> _servers = [];

    [Theory]
    [InlineData(4, "ab")]
    [InlineData(4, "a")]
    public async Task Stores_OfARelease_ServeEveryKindAndGoOn(int format, string sites)
    {
        await UnpackAsync(format, sites);
        var redis = await StartAsync(new RedisProcess());
        var postgres = await StartAsync(new PostgresProcess());
        await using var world = Prepare(redis, postgres);
        foreach (var (key, value) in Read("a.redis.json")) await redis.ExecuteAsync("RESTORE", key, 0, value);
        if (sites.Contains('b')) await postgres.ExecuteAsync(await File.ReadAllTextAsync($"{_folder}/b.sql"));
        var arbiter = LabProvider.ArbiterAt(world.Arbiter);
        foreach (var (key, value) in Read("arbiter.json"))
            await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(key, ArbiterRevision.Absent, value), default);

        await GoOnAsync(world, sites);
    }

    [Theory]
    [InlineData(4, "ab")]
    [InlineData(4, "a")]
    public async Task Backup_OfARelease_RestoresEveryKind(int format, string sites)
    {
        await UnpackAsync(format, sites);
        await using var world = Prepare(await StartAsync(new RedisProcess()), await StartAsync(new PostgresProcess()));

        await world.OperateAsync(["restore", "--from", $"{_folder}/a.backup", .. world.With("ab")]);

        await GoOnAsync(world, "ab", KindsOf(sites));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers) await server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static string[] KindsOf(string sites) => sites == "a" ? KindsAlone : [.. EveryKind.Kinds, "local"];

    private static OperatedSites Prepare(TestStore a, TestStore b) => new(new(), ("a", a.ConnectionString), ("b", b.ConnectionString));

    /// <summary>A year on, so that the test does not depend on the age of the capture.</summary>
    private static async Task GoOnAsync(OperatedSites world, string first, string[]? kinds = null)
    {
        kinds ??= KindsOf(first);
        foreach (var site in world.All) site.Clock.Advance(TimeSpan.FromDays(400));
        await world.StartAsync(first);
        await EveryKind.ExpectAsync(world, kinds, Rounds, "the first start");
        await world.StartAsync("ab");
        await world.InSyncAsync("ab");
        await EveryKind.RaiseAsync(world, kinds, Rounds + 1);
        Assert.False((await world.CompareAsync()).HasFailed);
    }

    /// <summary>Leaves out the keys that expire, since they are gone by the time that a later version reads them.</summary>
    private static async Task<Dictionary<string, byte[]>> DumpAsync(RedisProcess redis)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{redis.ConnectionString},allowAdmin=true");
        var database = connection.GetDatabase();
        var keys = new Dictionary<string, byte[]>();
        await foreach (var key in connection.GetServers()[0].KeysAsync())
            if (await database.KeyTimeToLiveAsync(key) is null && await database.KeyDumpAsync(key) is { } value) keys[$"{key}"] = value;
        return keys;
    }

    private async Task UnpackAsync(int format, string sites)
    {
        var file = Path.Combine(Repository.Root, "tests/ActiveActive.WorldTests/Versions/Captured", $"format-{format}-{sites}.zip");
        if (!File.Exists(file) && Environment.GetEnvironmentVariable("CAPTURE_FORMATS") is not null) await CaptureAsync(sites, file);
        await ZipFile.ExtractToDirectoryAsync(file, _folder, overwriteFiles: true);
    }

    private async Task CaptureAsync(string sites, string file)
    {
        var redis = await StartAsync(new RedisProcess());
        var postgres = await StartAsync(new PostgresProcess());
        await using var world = Prepare(redis, postgres);
        await world.OperateAsync(
            ["create", "--groups", $"{OperatedSites.Groups}", "--service-id", OperatedSites.Service, .. world.With(sites)]);
        await world.StartAsync(sites);
        await world.InSyncAsync(sites);
        for (var round = 1; round <= Rounds; round++) await EveryKind.RaiseAsync(world, KindsOf(sites), round);
        await world.OperateAsync(["backup", "--to", $"{_folder}/a.backup", "--allow-incomplete", .. world.With("a")]);
        // A loaded dump is a new incarnation, so the store of site a must be the one that stays in sync.
        await world["b"].StopAsync();
        await world.StopAsync();

        Write("a.redis.json", await DumpAsync(redis));
        var entries = new Dictionary<string, byte[]>();
        for (var first = 'a'; first <= 'z'; first++)
            foreach (var entry in (await LabProvider.ArbiterAt(world.Arbiter).ListAsync($"{first}", default)).Entries)
                entries[entry.Key] = entry.Value.ToArray();
        Write("arbiter.json", entries);
        if (sites.Contains('b'))
        {
            await postgres.RunAsync("pg_dump", "--inserts", $"--file={postgres.Data}/dump");
            // Lines with a backslash first are for psql.
            var statements = File.ReadLines($"{postgres.Data}/dump").Where(line => !line.StartsWith('\\'));
            await File.WriteAllLinesAsync($"{_folder}/b.sql", statements);
        }

        await ZipFile.CreateFromDirectoryAsync(_folder, file);
    }

    private async Task<T> StartAsync<T>(T server) where T : TestStore
    {
        if (server.Missing is { } reason) Assert.Skip(reason);
        _servers.Add(server);
        await server.StartAsync();
        return server;
    }

    private Dictionary<string, byte[]> Read(string name) =>
        JsonSerializer.Deserialize<Dictionary<string, byte[]>>(File.ReadAllText($"{_folder}/{name}"))!;

    private void Write(string name, Dictionary<string, byte[]> values) =>
        File.WriteAllText($"{_folder}/{name}", JsonSerializer.Serialize(values));
}
