using System.Globalization;
using System.Net.Sockets;
using ActiveActive.WorldTests.Arbitration;
using ActiveActive.WorldTests.Harness;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A real store server on a folder of its own; can be killed and started again on the same data.</summary>
internal abstract class StoreProcess : TestStore
{
    private readonly string _folder = TestFolder.Create();
    private ChildProcess? _process;

    public override string ConnectionString => $"{Host}:{Port},connectTimeout=2000,connectRetry=10";

    public override async Task StartAsync()
    {
        var (program, arguments) = Command(
            Port.ToString(CultureInfo.InvariantCulture), Directory.CreateDirectory(Path.Combine(_folder, "data")).FullName);
        _process = Launch(program, arguments, Path.Combine(_folder, "log"));
        var deadline = DateTime.UtcNow + LastResort.Limit;
        while (!await AnswersAsync())
        {
            if (_process.HasExited || DateTime.UtcNow > deadline)
                throw new InvalidOperationException($"the store did not start:\n{_process.Tail}");
            await Task.Delay(10);
        }

        await PrepareAsync();
    }

    public override async Task RenewAsync()
    {
        if (_process is { HasExited: false })
        {
            await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true");
            await connection.GetServers()[0].ExecuteAsync("FLUSHALL");
            return;
        }

        if (_process is not null) LoseData();
        await StartAsync();
    }

    public int Pid => _process!.Pid;

    public override Task KillAsync() => _process!.KillAsync();

    public override void LoseData() => Directory.Delete(Path.Combine(_folder, "data"), recursive: true);

    public override async ValueTask DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The address it listens on.</summary>
    protected virtual string Host => "127.0.0.1";

    public int Port { get; } = FreePorts.Take();

    protected abstract (string Program, IEnumerable<string> Arguments) Command(string port, string folder);

    protected virtual ChildProcess Launch(string program, IEnumerable<string> arguments, string logFile) =>
        ChildProcess.Start(program, arguments, logFile);

    /// <summary>Prepares a responding server for use.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;

    private async Task<bool> AnswersAsync()
    {
        using var socket = new TcpClient();
        try
        {
            await socket.ConnectAsync(Host, Port);
            var stream = socket.GetStream();
            await stream.WriteAsync("PING\r\n"u8.ToArray());
            var answer = new byte[5];
            await stream.ReadExactlyAsync(answer).AsTask().WaitAsync(TimeSpan.FromSeconds(2));
            return answer.AsSpan().SequenceEqual("+PONG"u8);
        }
        catch (Exception error) when (error is SocketException or IOException or TimeoutException)
        {
            return false;
        }
    }
}

/// <summary>redis-server, by default with every write on disk before it is acknowledged.</summary>
internal class RedisProcess : StoreProcess
{
    /// <summary>Its <c>appendfsync</c> from the next start on.</summary>
    public string Flush { get; set; } = "always";

    public override string? Missing =>
        Tool.FindServer("redis-server") is null ? "redis-server is not installed (apt-get install redis-server)" : null;

    /// <summary>Makes it a replica that has everything the other one has now.</summary>
    public async Task FollowAsync(RedisProcess master)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true");
        var server = connection.GetServers()[0];
        await server.ExecuteAsync("REPLICAOF", master.Host, master.Port);
        await Until.HoldsAsync("the replica to have a copy", async () =>
            (await server.InfoRawAsync("replication"))!.Contains("master_link_status:up", StringComparison.Ordinal)
            ? null : "it is being made");
    }

    /// <summary>Makes a replica a master, as somebody would when its own is gone.</summary>
    public async Task PromoteAsync()
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true");
        await connection.GetServers()[0].ExecuteAsync("REPLICAOF", "NO", "ONE");
    }

    /// <summary>Another server with everything that this one has now, and nothing that comes later.</summary>
    public async Task<RedisProcess> LaggingCopyAsync()
    {
        var copy = new RedisProcess();
        await copy.StartAsync();
        await copy.FollowAsync(this);
        await copy.PromoteAsync();
        return copy;
    }

    /// <summary>Keeps a copy of all data for <see cref="GoBackAsync"/>.</summary>
    public Task RememberAsync() =>
        ExecuteAsync("EVAL", "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('COPY', key, key, 'DB', 1) end", 0);

    /// <summary>Goes back to that copy without any sign: process, history, scripts and connections all stay.</summary>
    public Task GoBackAsync() => ExecuteAsync("SWAPDB", 0, 1);

    public async Task ExecuteAsync(string command, params object[] arguments)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true,asyncTimeout=30000");
        await connection.GetDatabase().ExecuteAsync(command, arguments);
    }

    protected override (string, IEnumerable<string>) Command(string port, string folder) => (Tool.FindServer("redis-server")!,
        ["--port", port, "--bind", Host, "--dir", folder, "--appendonly", "yes", "--appendfsync", Flush, "--save", "",
            "--repl-diskless-sync-delay", "0", "--maxmemory-policy", "noeviction"]);
}

/// <summary>A redis-sentinel that promotes the replica half a second after its master goes silent, without consulting others.</summary>
internal sealed class SentinelProcess(string service, RedisProcess master) : RedisProcess
{
    /// <summary>Whether there is a replica to promote.</summary>
    public async Task<bool> KnowsReplicaAsync()
    {
        await using var connection = await ConnectionMultiplexer.SentinelConnectAsync(ConnectionString);
        return (await connection.GetServers()[0].SentinelGetReplicaAddressesAsync(service)).Length > 0;
    }

    protected override (string, IEnumerable<string>) Command(string port, string folder)
    {
        var file = Path.Combine(folder, "sentinel.conf");
        File.WriteAllText(file, $"""
            port {port}
            bind {Host}
            dir "{folder}"
            sentinel monitor {service} {Host} {master.Port} 1
            sentinel down-after-milliseconds {service} 500
            sentinel failover-timeout {service} 3000
            """);
        return (Tool.FindServer("redis-server")!, [file, "--sentinel"]);
    }
}

/// <summary>redis-server as a cluster of one node that has all slots: a script whose keys are not in one slot is refused.</summary>
/// <param name="isEmpty">Whether it has none, until another one gives it some.</param>
/// <param name="knowsItsAddress">Whether it is told its address. A node that has met no other does not find that out.</param>
internal sealed class RedisClusterProcess(bool isEmpty = false, bool knowsItsAddress = true) : RedisProcess
{
    private readonly string _bus = $"{FreePorts.Take()}";

    /// <summary>Gives a slot to another node, which then is a second master of the cluster.</summary>
    public async Task ShareAsync(RedisClusterProcess other)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true");
        await using var theirs = await ConnectionMultiplexer.ConnectAsync($"{other.ConnectionString},allowAdmin=true");
        var (own, that) = (connection.GetServer(Host, Port), theirs.GetServer(other.Host, other.Port));
        await own.ExecuteAsync("CLUSTER", "MEET", other.Host, other.Port, other._bus);
        var id = (string)(await that.ExecuteAsync("CLUSTER", "MYID"))!;
        foreach (var node in (IServer[])[own, that])
            await Until.HoldsAsync("the nodes to know each other", async () =>
                ((string)(await node.ExecuteAsync("CLUSTER", "NODES"))!).Split('\n')
                    .Count(l => l.Contains(" connected", StringComparison.Ordinal)) == 2
                    ? null : "they do not");
        foreach (var node in (IServer[])[own, that]) await node.ExecuteAsync("CLUSTER", "SETSLOT", 0, "NODE", id);
    }

    protected override (string, IEnumerable<string>) Command(string port, string folder)
    {
        var (program, arguments) = base.Command(port, folder);
        return (program,
            [.. arguments, "--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--cluster-port", _bus,
                .. knowsItsAddress ? ["--cluster-announce-ip", "127.0.0.1"] : Array.Empty<string>()]);
    }

    protected override async Task PrepareAsync()
    {
        if (isEmpty) return;
        // In RESP3, which StackExchange.Redis 3 prefers, the answer's first line has a prefix.
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},allowAdmin=true,protocol=resp2");
        var server = connection.GetServers()[0];
        // A node that starts again on its data has its slots already.
        if (await FactAsync("cluster_slots_assigned") == "0") await server.ExecuteAsync("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
        var deadline = DateTime.UtcNow + LastResort.Limit;
        while (await FactAsync("cluster_state") != "ok")
        {
            if (DateTime.UtcNow > deadline)
                throw new InvalidOperationException(
                    $"the cluster of one node does not serve: {await server.ExecuteAsync("CLUSTER", "INFO")}");
            await Task.Delay(10);
        }

        async Task<string> FactAsync(string name) =>
            ((string)(await server.ExecuteAsync("CLUSTER", "INFO"))!).Split("\r\n")
            .First(l => l.StartsWith(name, StringComparison.Ordinal))[(name.Length + 1)..];
    }
}

/// <summary>The local world's store.</summary>
internal sealed class GarnetProcess : StoreProcess
{
    public override string? Missing => null;

    protected override (string, IEnumerable<string>) Command(string port, string folder) =>
        (Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "LocalWorld.dll"), "store", "--port", port, "--folder", folder]);
}
