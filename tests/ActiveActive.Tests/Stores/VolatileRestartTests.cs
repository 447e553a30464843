using System.Diagnostics;
using ActiveActive.Store.InMemory;
using StackExchange.Redis;

namespace ActiveActive.Tests.Stores;

public sealed class VolatileRestartTests
{
    /// <summary>Until it runs its program, a child process has copies of all sockets.</summary>
    [Fact]
    public async Task Store_RestartedWhileProcessesAreStarted_KeepsItsPort()
    {
        Tool.Require("true", "coreutils");
        await using var redis = new VolatileRedis();

        for (var child = 0; child < 50; child++)
        {
            var running = Task.Run(() => Tool.RunAsync(new ProcessStartInfo("true")));
            for (var restart = 0; restart < 20; restart++)
            {
                redis.Stop();
                redis.Start();
            }

            await running;
        }

        await using var client = await ConnectionMultiplexer.ConnectAsync(
            redis.ConnectionString, options => options.ConnectTimeout = (int)LastResort.Limit.TotalMilliseconds);
        Assert.True(client.IsConnected);
    }
}
