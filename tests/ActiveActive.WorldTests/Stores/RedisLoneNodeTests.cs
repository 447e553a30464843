using System.Net;
using ActiveActive.Store;
using StackExchange.Redis.Configuration;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A cluster of one node that was not told its address, and lists itself without one.</summary>
public sealed class RedisLoneNodeTests() : StoreServerTests(new RedisClusterProcess(knowsItsAddress: false))
{
    [Fact]
    public async Task Link_ClientLibraryKeepsTryingTheEmptyAddress_StaysInUse()
    {
        var attempts = new Attempts();
        var configuration = StoreConnectionString.Parse(Server.ConnectionString);
        configuration.Tunnel = attempts;
        configuration.AllowAdmin = true;
        configuration.AsyncTimeout = (int)StoreProcess.Patience.TotalMilliseconds;
        await using var link = await StoreLink.ConnectAsync(configuration, configuration.EndPoints[0]);
        var before = attempts.Count;

        // The library begins once it has considered that node for a command without a key. A server that knows its address causes none.
        var isListedWithout = ((string)(await link.Database.ExecuteAsync("CLUSTER", "NODES"))!).Contains(" :", StringComparison.Ordinal);
        await Until.HoldsAsync("two more attempts", async () =>
        {
            if (!isListedWithout || link.IsOver || attempts.Count >= before + 2) return null;
            await link.Database.ExecuteAsync("CLUSTER", "NODES");
            return $"there were {attempts.Count - before}";
        });

        Assert.False(link.IsOver);
        Assert.Equal(1, await link.Database.StringIncrementAsync("n", flags: link.Flags));
    }

    private sealed class Attempts : Tunnel
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override ValueTask<EndPoint?> GetSocketConnectEndpointAsync(EndPoint endpoint, CancellationToken cancellationToken)
        {
            if (endpoint is DnsEndPoint { Port: 0 }) Interlocked.Increment(ref _count);
            return new(endpoint);
        }
    }
}
