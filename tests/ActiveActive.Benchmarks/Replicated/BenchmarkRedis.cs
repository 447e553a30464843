using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// A redis-server with an append-only file that is flushed every second, in a folder of its own: what survives the death of the process,
/// without the disk's own time in every write, which would hide what is measured.
/// </summary>
internal sealed class BenchmarkRedis : IDisposable
{
    private readonly string _folder;

    private BenchmarkRedis(Process process, string folder, int port) =>
        (Process, _folder, Connection) = (process, folder, $"127.0.0.1:{port}");

    public Process Process { get; }

    public string Connection { get; }

    public static async Task<BenchmarkRedis> StartAsync()
    {
        var folder = Directory.CreateTempSubdirectory("benchmark-redis-").FullName;
        var port = FreePort();
        Process process;
        try
        {
            process = Process.Start(new ProcessStartInfo("redis-server",
                ["--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--dir", folder, "--appendonly", "yes",
                    "--appendfsync", "everysec", "--save", "",
                    "--maxmemory-policy", "noeviction", "--loglevel", "warning"])
            { RedirectStandardOutput = true })!;
        }
        catch (Win32Exception)
        {
            throw new InvalidOperationException("this benchmark needs redis-server: apt-get install redis-server");
        }

        var redis = new BenchmarkRedis(process, folder, port);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
        {
            try
            {
                await using var connection = await ConnectionMultiplexer.ConnectAsync(redis.Connection);
                return redis;
            }
            catch (RedisConnectionException) when (!limit.IsCancellationRequested && !process.HasExited)
            {
                await Task.Delay(50);
            }
        }
    }

    /// <summary>Has stores flush before they acknowledge, as an installation's do.</summary>
    public static async Task MakeDurableAsync(params IEnumerable<BenchmarkRedis> stores)
    {
        foreach (var store in stores) await store.SetAsync("appendfsync", "always");
    }

    /// <summary>Connects with the right to look into it.</summary>
    public Task<ConnectionMultiplexer> InspectAsync() => ConnectionMultiplexer.ConnectAsync($"{Connection},allowAdmin=true");

    public async Task SetAsync(string setting, string value)
    {
        await using var connection = await InspectAsync();
        await connection.GetServers()[0].ConfigSetAsync(setting, value);
    }

    /// <summary>One number of <c>INFO</c>.</summary>
    public async Task<long> ReadAsync(string field)
    {
        await using var connection = await InspectAsync();
        var lines = (await connection.GetServers()[0].InfoAsync()).SelectMany(section => section);
        return long.Parse(lines.First(line => line.Key == field).Value, CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        Process.Kill();
        Process.WaitForExit();
        Process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
