using System.Globalization;
using System.Net;
using ActiveActive.Silo;
using ActiveActive.Tests.Silo;
using StackExchange.Redis;

namespace ActiveActive.Tests.Store;

/// <summary>
/// Grain state in a whole silo while its store is replaced by another server, and what is revealed about the store connection.
/// </summary>
public sealed class SiteStoreTests : IAsyncLifetime
{
    private readonly PrivateRedis _first = new();
    private readonly PrivateRedis _second = new();

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_first.InitializeAsync().AsTask(), _second.InitializeAsync().AsTask());
        await ExecuteAsync(_second, "REPLICAOF", "127.0.0.1", PortOf(_first));
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    /// <summary>The old server is healthy, and now a replica.</summary>
    [Fact]
    public async Task Address_MovesAndOldConnectionsStayOpen_WritesGoOnAtTheOther()
    {
        await using var address = new MovingAddress(PortOf(_first));
        await WriteAcrossAsync(address.ConnectionString, async () =>
        {
            await ExecuteAsync(_second, "REPLICAOF", "NO", "ONE");
            address.MoveTo(PortOf(_second), keepsConnections: true);
            await ExecuteAsync(_first, "REPLICAOF", "127.0.0.1", PortOf(_second));
        });
    }

    [Fact]
    public Task SeveralAddresses_MasterDiesAndAReplicaIsPromoted_WritesGoOnThere() =>
        WriteAcrossAsync($"{_first.ConnectionString()},{_second.ConnectionString()}", async () =>
        {
            await _first.DisposeAsync();
            await ExecuteAsync(_second, "REPLICAOF", "NO", "ONE");
        });

    /// <summary>S5: the other site may take the call at once.</summary>
    [Theory]
    [InlineData("maxmemory", "1", "OOM")]
    [InlineData("min-replicas-to-write", "2", "NOREPLICAS")] // it has one, which counts once it has caught up
    public async Task Store_TakesNoWrites_GrainStateIsKnownNotToBeWritten(string setting, string value, string answer)
    {
        using var silo = new TestSilo(store: _first.ConnectionString()).WithPatience();
        await using var host = await silo.StartAsync();
        var note = host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>("tea");
        await WrittenAsync(note, 1);

        await ExecuteAsync(_first, "CONFIG", "SET", setting, value);
        var error = await Assert.ThrowsAsync<SiteUnavailableException>(() => note.Write(2));

        Assert.Equal(CallOutcome.NotApplied, error.Outcome);
        Assert.Contains(answer, error.Message, StringComparison.Ordinal);
    }

    /// <summary>X1: neither a caller without a key nor a reader of the log sees it, while the store is well or away.</summary>
    [Theory]
    [InlineData("redis://:{0}@{1}", false)]
    [InlineData("{1},password={0}", false)]
    [InlineData("{1}", true)]
    public async Task Password_HoweverItIsGiven_IsNowhereToBeSeen(string connection, bool isInFile)
    {
        const string Secret = "hush-9f3a";
        await ExecuteAsync(_first, "CONFIG", "SET", "requirepass", Secret);
        using var silo = new TestSilo(
            store: string.Format(
                CultureInfo.InvariantCulture, connection, Secret, $"127.0.0.1:{PortOf(_first)}"))
        {
            ["Logging:LogLevel:Default"] =
                "Debug"
        };
        if (isInFile) await File.WriteAllTextAsync(silo["Store:PasswordFile"] = Path.Combine(silo.Folder, "store.password"), Secret + "\n");
        using var log = new TestLog();
        await using var host = silo.Build();
        host.App.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await host.StartAsync(CancellationToken.None);
        using var client = new HttpClient { BaseAddress = new Uri(silo.OperationsUrl), Timeout = LastResort.Limit };
        var note = host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>("tea");
        await WrittenAsync(note, 1);

        await _first.DisposeAsync();
        var (failure, ready) = (await Record.ExceptionAsync(() => note.Write(2)), await client.GetAsync("/readyz"));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.NotEmpty(log.Lines);
        Assert.All([await ready.Content.ReadAsStringAsync(), $"{failure}", .. log.Lines],
            text => Assert.DoesNotContain(Secret, text, StringComparison.Ordinal));
    }

    private static int PortOf(PrivateRedis server) => int.Parse(server.ConnectionString().Split(':')[1], CultureInfo.InvariantCulture);

    private static async Task ExecuteAsync(PrivateRedis server, string command, params object[] arguments)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{server.ConnectionString()},allowAdmin=true");
        await redis.GetServers()[0].ExecuteAsync(command, arguments);
    }

    private static async Task WriteAcrossAsync(string connection, Func<Task> change)
    {
        using var silo = new TestSilo(store: connection);
        await using var host = await silo.StartAsync();
        var note = host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>("tea");
        await WrittenAsync(note, 1);

        await change();

        await WrittenAsync(note, 2);
        Assert.Equal(2, await note.Read());
    }

    /// <summary>A server that lacks the last write has another ETag, and Orleans then has the grain read again.</summary>
    private static Task<bool> WrittenAsync(INoteGrain note, int value) => Strong.Retry.WhileAsync(
        async () =>
        {
            await note.Write(value);
            return true;
        },
        error => error is Orleans.Storage.InconsistentStateException || Strong.Retry.IsUnavailable(error));
}
