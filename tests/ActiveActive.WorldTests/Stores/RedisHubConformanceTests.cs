using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>The published suite on Redis, with the rights that the deployment gives a silo.</summary>
public sealed class RedisHubConformanceTests : HubConformance, IAsyncLifetime
{
    private readonly RedisHubProcess _server = new();

    public ValueTask InitializeAsync() => _server.StartOrSkipAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    protected override IHubTransport Open(EventHubStreamOptions options)
    {
        _server.Reach(options, Partitions);
        return options.Provider!.Open(options, TimeProvider.System, NullLogger.Instance);
    }

    protected override async Task RestartAsync()
    {
        await _server.KillAsync();
        await _server.StartAsync();
    }

    protected override Task RecreateAsync() => _server.RenewAsync();
}

/// <summary>A redis-server with the user of <c>deploy/start/store</c>. Tests break it as the default user.</summary>
internal sealed class RedisHubProcess(params string[] more) : RedisProcess
{
    public const string Password = "hush-hush";
    public const string Head = "{activeactive:hub:replication}";

    public async ValueTask StartOrSkipAsync()
    {
        if (Missing is { } reason) Assert.Skip(reason);
        await StartAsync();
    }

    public void Reach(EventHubStreamOptions options, int partitions)
    {
        options.Protocol = HubProtocol.Redis;
        options.ConnectionString = $"{Host}:{Port},user=silo,password={Password},connectTimeout=30000";
        options.Hub = "replication";
        options.PartitionCount = partitions;
    }

    protected override (string, IEnumerable<string>) Command(string port, string folder)
    {
        var (program, arguments) = base.Command(port, folder);
        var user = $"--user silo on >{Password} ~* &* +@all -@admin -flushall -flushdb -swapdb -migrate +config|get +role";
        return (program, [.. arguments, .. user.Split(' '), .. more]);
    }
}
