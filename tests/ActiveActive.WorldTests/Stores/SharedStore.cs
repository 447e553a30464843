namespace ActiveActive.WorldTests.Stores;

/// <summary>One server for all tests of a class, running and empty for each: some take seconds to start.</summary>
public abstract class SharedStore : IAsyncDisposable
{
    private protected SharedStore(StoreProcess server) => (Server, server.IsShared) = (server, true);

    internal StoreProcess Server { get; }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Server.DisposeAsync();
    }
}

public sealed class SharedGarnet() : SharedStore(new GarnetProcess());

public sealed class SharedRedisCluster() : SharedStore(new RedisClusterProcess());
