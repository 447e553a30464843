using System.Globalization;
using System.Text.RegularExpressions;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>G3: what the conformance suite leaves to a provider: retention, lost data, a full server.</summary>
public sealed class RedisHubTests : IAsyncLifetime
{
    private const string Stream = $"{RedisHubProcess.Head}/0";
    private const int Retention = 64 << 10;

    private readonly RedisHubProcess _server = new();
    private readonly VolatileCheckpointStore _checkpoints = new();
    private readonly TestLog _log = new();

    /// <summary>A reader's buffer is full after two events, so that the test decides how far it gets.</summary>
    private readonly EventHubStreamOptions _options = new()
    {
        MaxBatchBytes = 1 << 10, RetentionBytes = Retention, PollWait = TimeSpan.FromMilliseconds(50),
        RequestTimeout = TimeSpan.FromMinutes(1), ProduceTimeout = LastResort.Limit,
    };

    private IHubSender _sender = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server.Reach(_options, partitions: 1);
        _sender = Open(_options).CreateSender();
        await _server.StartOrSkipAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _sender.Dispose();
        _log.Dispose();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retention_PassesAReader_KeepsTheBoundAndIsReportedOnce(bool isRunning)
    {
        await SendAsync(0, 5);
        await using var before = await ReadAsync(until: 4, isRunning);

        await SendAsync(5, 195);

        await using var after = isRunning ? null : Receive();
        var reader = after ?? before!;
        await reader.UntilReadAsync(199);
        var kept = (int)await AskAsync("XLEN", Stream);
        Assert.InRange(kept * 1024, Retention * 3 / 4, Retention);
        Assert.Equal(["gap"], reader.Losses);
        Assert.Equal(Enumerable.Range(200 - kept, kept), reader.Numbers.TakeLast(kept));
    }

    [Fact]
    public async Task Retention_TakesOnlyWhatWasRead_IsNoLoss()
    {
        await SendAsync(0, 5);
        await ReadAsync(until: 4, isRunning: false);
        await SendAsync(5, 3);
        await _server.ExecuteAsync("XTRIM", Stream, "MAXLEN", 3);

        await using var reader = Receive();
        await reader.UntilReadAsync(5);
        Assert.Equal(2, reader.Figures.Lag);
        await reader.UntilReadAsync(7);

        Assert.Equal([5, 6, 7], reader.Numbers);
        Assert.Empty(reader.Losses);
    }

    /// <summary>The other history is made in a second database, so that no reader sees the stream while it is shorter.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 5)]
    [InlineData(false, 8)]
    [InlineData(true, 0)]
    [InlineData(true, 5)]
    [InlineData(true, 8)]
    public async Task Server_GoesBackToAnOlderCopy_IsReportedAndNothingIsSkipped(bool isRunning, int regrown)
    {
        await SendAsync(0, 5);
        await _server.RememberAsync();
        await SendAsync(100, regrown);
        await _server.GoBackAsync();
        await SendAsync(5, 5);
        await using var before = await ReadAsync(until: 9, isRunning);

        await _server.GoBackAsync();

        await using var after = isRunning ? null : Receive();
        var reader = after ?? before!;
        await reader.UntilAsync("the loss to be reported", () => reader.Losses.Count > 0);
        await SendAsync(100 + regrown, 1);
        await reader.UntilReadAsync(100 + regrown);
        Assert.Equal(["gap"], reader.Losses);
        Assert.Equal(Enumerable.Range(100, regrown + 1), reader.Numbers.Where(number => number >= 100));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stream_DeletedWithUnreadEvents_IsReportedBeforeAnotherIsSent(bool isRunning)
    {
        await SendAsync(0, 5);
        await using var before = await ReadAsync(until: 4, isRunning);
        await SendAsync(5, 20);

        await _server.ExecuteAsync("DEL", Stream);

        await using var after = isRunning ? null : Receive();
        var reader = after ?? before!;
        await reader.UntilAsync("the loss to be reported", () => reader.Losses.Count > 0);
        await SendAsync(100, 2);
        await reader.UntilReadAsync(101);
        Assert.Equal(["gap"], reader.Losses);
        Assert.Equal([100, 101], reader.Numbers.TakeLast(2));
    }

    [Fact]
    public async Task Stream_WithAHole_IsReportedOnceAndReadToItsEnd()
    {
        await SendAsync(0, 6);
        await _server.ExecuteAsync("EVAL", "redis.call('XDEL', KEYS[1], redis.call('XRANGE', KEYS[1], 4, 4)[1][1])", 1, Stream);

        await using var reader = await ReadAsync(until: 5, isRunning: true);

        Assert.Equal([0, 1, 2, 4, 5], reader!.Numbers);
        Assert.Equal(["gap"], reader.Losses);
    }

    [Theory]
    [InlineData("flushed")]
    [InlineData("restarted empty")]
    [InlineData("without its head")]
    public async Task Hub_LostUnderAnIdleReader_IsReportedAndReadAnew(string how)
    {
        await SendAsync(0, 5);
        await using var reader = await ReadAsync(until: 4, isRunning: true);

        if (how == "restarted empty") await _server.KillAsync();
        await (how == "without its head" ? _server.ExecuteAsync("DEL", RedisHubProcess.Head) : _server.RenewAsync());

        await reader!.UntilAsync("the loss to be reported", () => reader.Losses.Count > 0);
        await SendAsync(100, 8);
        await reader.UntilReadAsync(107);
        Assert.Equal(["anew"], reader.Losses);
        Assert.Equal([.. Enumerable.Range(0, 5), .. Enumerable.Range(100, 8)], reader.Numbers);
    }

    [Fact]
    public async Task Server_RestartedOnItsData_IsNoLoss()
    {
        await SendAsync(0, 5);
        await using var reader = await ReadAsync(until: 4, isRunning: true);

        await _server.KillAsync();
        await _server.StartAsync();
        await SendAsync(5, 5);

        await reader!.UntilReadAsync(9);
        Assert.Equal(Enumerable.Range(0, 10), reader.Numbers);
        Assert.Empty(reader.Losses);
    }

    [Fact]
    public async Task Server_ThatIsFull_MakesWritersWaitAndSaysSo()
    {
        await SendAsync(0, 1);
        await _server.ExecuteAsync("CONFIG", "SET", "maxmemory", 1);

        Task[] waiting = [_sender.SendAsync(0, [Event(1)]), _sender.SendAsync(0, [Event(2)])];

        await Until.TrueAsync("a warning", () => _log.Lines.Any(line => line.Contains("the server is full", StringComparison.Ordinal)));
        Assert.DoesNotContain(waiting, send => send.IsCompleted);
        await _server.ExecuteAsync("CONFIG", "SET", "maxmemory", 0);
        await Task.WhenAll(waiting);
        await using var reader = await ReadAsync(until: 2, isRunning: true);
        Assert.Equal([0, 1, 2], reader!.Numbers);
    }

    [Fact]
    public async Task Reader_OfManyIdlePartitions_BlocksOneConnection()
    {
        var options = new EventHubStreamOptions { RequestTimeout = _options.RequestTimeout };
        _server.Reach(options, partitions: 64);
        using var reader = Open(options).CreateReader();
        var identity = await reader.IdentityAsync(Cancellation);
        var buffers = Enumerable.Range(0, 64).Select(partition => reader.Start(new(identity, partition), 1)).ToArray();

        await Until.TrueAsync("every partition to be read", () => buffers.All(buffer => buffer.IsWorking));
        await reader.LogBoundsAsync(0, Cancellation);

        var clients = await Until.AnswerAsync("a blocked read", async () => $"{await AskAsync("CLIENT", "LIST")}".Split('\n'),
            all => all.Any(client => client.Contains("flags=b", StringComparison.Ordinal)));
        Assert.Single(clients, client => client.Contains("cmd=xread", StringComparison.Ordinal));
        Assert.Contains(clients, client => client.Contains("cmd=eval", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Hub_WithAnotherPartitionCount_IsRefusedByName()
    {
        await SendAsync(0, 1);
        var options = new EventHubStreamOptions { RequestTimeout = _options.RequestTimeout };
        _server.Reach(options, partitions: 4);
        using var reader = Open(options).CreateReader();

        Assert.Equal(1, await Open(options).AskPartitionCountAsync(isPatient: false, Cancellation));
        var refusal = await Assert.ThrowsAsync<HubUnavailableException>(() => reader.IdentityAsync(Cancellation));
        Assert.Contains("has 1 partitions, not 4", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>O7.</summary>
    [Theory, InlineData("shop/a", "staging", "another installation"), InlineData("blog/a", "production", "shop/a, not to blog/a")]
    public async Task Hub_OfAnotherOwner_IsNeitherWrittenNorRead(string name, string installation, string whose)
    {
        _options.Owner = () => new("shop/a", "production");
        await SendAsync(0, 1);
        var options = new EventHubStreamOptions { RequestTimeout = _options.RequestTimeout, Owner = () => new(name, installation) };
        _server.Reach(options, partitions: 1);
        var hub = Open(options);
        using var reader = hub.CreateReader();
        using var sender = hub.CreateSender();

        var refusal = await Assert.ThrowsAsync<HubUnavailableException>(() => reader.IdentityAsync(Cancellation));
        var sending = sender.SendAsync(0, [Event(1)]);
        await Until.AnswerAsync("the writer to try again", () => CallsAsync("hmget"), calls => calls > 8 || sending.IsCompleted);
        sender.Dispose();

        await Assert.ThrowsAsync<HubUnavailableException>(() => sending);
        Assert.Contains($"belongs to {whose}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, (int)await AskAsync("XLEN", Stream));
    }

    [Fact]
    public async Task Server_ThatIsAReplica_IsNotRead()
    {
        await SendAsync(0, 1);
        await _server.ExecuteAsync("REPLICAOF", "127.0.0.1", FreePorts.Take());
        using var reader = Open(_options).CreateReader();

        var refusal = await Assert.ThrowsAsync<HubUnavailableException>(() => reader.LogBoundsAsync(0, Cancellation));

        Assert.Contains("only a replica answers", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retention_IsLoweredFarBelowWhatIsKept_IsReachedInShortSteps()
    {
        _options.RetentionBytes = 1 << 30;
        foreach (var batch in Enumerable.Range(0, 3000).Select(Event).Chunk(100)) await _sender.SendAsync(0, batch);
        _options.RetentionBytes = Retention;

        await SendAsync(0, 1);
        Assert.InRange((int)await AskAsync("XLEN", Stream), 1900, 2000);

        await SendAsync(0, 10);
        Assert.InRange((int)await AskAsync("XLEN", Stream), 1, 64);
    }

    [Fact]
    public async Task Password_ThatIsWrong_IsNotShown()
    {
        await _server.ExecuteAsync("CONFIG", "SET", "requirepass", "closed"); // else a failed log-in leaves the default user
        // Refused before it has begun to wait, the client library tells why only after this time, by default that of the whole request.
        _options.ConnectionString = $"127.0.0.1:{_server.Port},user=silo,password=mistaken,connectTimeout=30000";

        var refusal = await Assert.ThrowsAsync<HubUnavailableException>(
            () => Open(_options).AskPartitionCountAsync(isPatient: false, Cancellation));

        Assert.Contains("auth", refusal.Message, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("mistaken", $"{refusal}", StringComparison.Ordinal);
    }

    private static HubMessage Event(int number) =>
        new(StreamId.Create("space", "key"), EventEncoding.Raw, [.. BitConverter.GetBytes(number), .. new byte[1020]]);

    private IHubTransport Open(EventHubStreamOptions options) => options.Provider!.Open(options, TimeProvider.System, _log);

    private ReceivedPartition Receive() => new(_options, _checkpoints);

    /// <returns>Null unless it goes on running; then only its checkpoint remains.</returns>
    private async Task<ReceivedPartition?> ReadAsync(int until, bool isRunning)
    {
        var reader = Receive();
        await reader.UntilReadAsync(until);
        if (isRunning) return reader;
        await reader.DisposeAsync();
        return null;
    }

    private async Task SendAsync(int from, int count)
    {
        foreach (var batch in Enumerable.Range(from, count).Select(Event).Chunk(5))
        {
            try
            {
                await _sender.SendAsync(0, batch);
            }
            catch (OutcomeUnknownException)
            {
                await _sender.SendAsync(0, batch); // it went to a killed server, before the client had seen the connection end
            }
        }
    }

    private async Task<int> CallsAsync(string command) => int.Parse(
        Regex.Match($"{await AskAsync("INFO", "commandstats")}", $@"cmdstat_{command}:calls=(\d+)").Groups[1].Value,
        CultureInfo.InvariantCulture);

    private async Task<RedisResult> AskAsync(string command, params object[] arguments)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{_server.ConnectionString},allowAdmin=true");
        return await connection.GetDatabase().ExecuteAsync(command, arguments);
    }
}

/// <summary>Not among the tests of the newest servers, which may be built without TLS.</summary>
public sealed class SecuredRedisHubTests
{
    [Fact]
    public async Task Hub_WithTheDeploymentsSettings_IsReachedOverTls()
    {
        var (folder, port, site) = (TestFolder.Create(), FreePorts.Take(), SiteId.Parse("a"));
        var files = SiteLinkCertificateFiles.Ensure(folder, [site], ["127.0.0.1"], TimeProvider.System)[site];
        await File.WriteAllTextAsync($"{folder}/password", RedisHubProcess.Password, TestContext.Current.CancellationToken);
        await using var server = new RedisHubProcess(
            "--tls-port", $"{port}", "--tls-cert-file", files.CertificateFile, "--tls-key-file", files.PrivateKeyFile,
            "--tls-auth-clients", "no");
        await server.StartOrSkipAsync();
        var options = new EventHubStreamOptions { RequestTimeout = TimeSpan.FromMinutes(1) };
        HubReach.Apply(new HubSection
        {
            Protocol = HubProtocol.Redis, BootstrapServers = "127.0.0.1:1",
            ConnectionString = $"127.0.0.1:{port},user=silo,passwordFile={folder}/password,authorityFile={files.AuthorityFile}",
        }, password: null, options);
        using var log = new TestLog();
        using var sender = options.Provider!.Open(options, TimeProvider.System, log).CreateSender();
        await using var reader = new ReceivedPartition(options, new VolatileCheckpointStore());

        await sender.SendAsync(0, [new(StreamId.Create("space", "key"), EventEncoding.Raw, BitConverter.GetBytes(7))]);

        await reader.UntilReadAsync(7);
        Assert.Empty(reader.Losses);
    }
}
