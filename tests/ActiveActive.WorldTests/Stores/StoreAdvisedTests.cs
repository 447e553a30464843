using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Store;
using ActiveActive.WorldTests.Harness;
using Garnet;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// S2, G3: a server that can lose acknowledged writes is refused at silo startup, with the settings it needs. With those it is admitted.
/// </summary>
public sealed class StoreAdvisedTests
{
    private readonly VolatileArbiter _arbiter = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Garnet_StartedAsItsRefusalAdvises_IsUsed(bool isStrong)
    {
        using var bare = new PlainGarnet("--lua");
        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => ConnectAsync(isStrong, bare.ConnectionString));
        var advised = refusal.Message[(refusal.Message.IndexOf("--aof", StringComparison.Ordinal))..].TrimEnd('.').Split(' ');

        using var garnet = new PlainGarnet(advised);
        await using var silo = await ConnectAsync(isStrong, garnet.ConnectionString);

        Assert.NotEmpty(await silo.WriteAsync());
    }

    [Theory]
    [InlineData("--lua-transaction-mode", "lose each other's updates")]
    [InlineData("--storage-tier", "forgets")]
    public async Task Garnet_OneSettingIsMissing_IsRefusedAndTheSettingNamed(string missing, string because)
    {
        string[] all = ["--aof", "--aof-commit-freq", "0", "--aof-commit-wait", "--lua", "--lua-transaction-mode", "--storage-tier"];
        using var garnet = new PlainGarnet([.. all.Where(setting => setting != missing)]);

        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => ConnectAsync(false, garnet.ConnectionString));

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Contains(because, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(missing, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Partitions of other masters would answer nothing, and nobody would notice that one lost its data.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cluster_OfTwoMasters_IsRefusedAndOneOfOneIsNot(bool isStrong)
    {
        await using var one = new RedisClusterProcess();
        if (one.Missing is { } reason) Assert.Skip(reason);
        await using var other = new RedisClusterProcess(isEmpty: true);
        await Task.WhenAll(one.StartAsync(), other.StartAsync());
        await using (var silo = await ConnectAsync(isStrong, one.ConnectionString)) await silo.WriteAsync();

        await one.ShareAsync(other);
        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => ConnectAsync(isStrong, one.ConnectionString));

        Assert.Contains("one of 2 masters", refusal.Message, StringComparison.Ordinal);
    }

    private Task<SiteStoreUser> ConnectAsync(bool isStrong, string address) =>
        SiteStoreUser.ConnectAsync(isStrong, address, _arbiter, NullLoggerFactory.Instance);

    /// <summary>Garnet as anybody starts it, in this process.</summary>
    private sealed class PlainGarnet : IDisposable
    {
        private readonly string _folder = TestFolder.CreateForWorld();
        private readonly GarnetServer _server;

        public PlainGarnet(params string[] settings)
        {
            var port = FreePorts.Take();
            string[] tier = settings.Contains("--storage-tier") ? ["--logdir", _folder] : [];
            // The default device wants libaio, which not every machine has.
            _server = new GarnetServer([
                "--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "-q", "--memory", "64m", "--index", "8m",
                "--checkpointdir", _folder, "--device-type", "RandomAccess", .. tier, .. settings,
            ]);
            _server.Start();
            ConnectionString = $"127.0.0.1:{port}";
        }

        public string ConnectionString { get; }

        public void Dispose()
        {
            _server.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
    }
}
