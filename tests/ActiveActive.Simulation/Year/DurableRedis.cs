using System.Diagnostics;
using ActiveActive.Silo.InMemory;

namespace ActiveActive.Simulation.Year;

/// <summary>An empty redis-server that silos admit, for what is about Redis' own keys. Its data ends with it.</summary>
public sealed class DurableRedis : IAsyncDisposable
{
    private readonly ReservedPorts _ports = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("aa-redis-");
    private readonly int _port;
    private Process? _server;

    private DurableRedis() => _port = _ports.Take();

    public string ConnectionString => $"127.0.0.1:{_port},connectTimeout=60000";

    /// <exception cref="System.ComponentModel.Win32Exception">It is not installed.</exception>
    public static async Task<DurableRedis> StartAsync()
    {
        var redis = new DurableRedis();
        try
        {
            await redis.LaunchAsync();
            return redis;
        }
        catch
        {
            await redis.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _server?.Kill(entireProcessTree: true);
        if (_server is not null) await _server.WaitForExitAsync();
        _server?.Dispose();
        _ports.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task LaunchAsync()
    {
        string[] arguments =
        [
            "--port", $"{_port}", "--bind", "127.0.0.1", "--dir", _folder.FullName, "--save", "", "--appendonly", "yes",
            "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0",
        ];
        _server = Process.Start(new ProcessStartInfo("redis-server", arguments) { RedirectStandardOutput = true })!;
        for (var line = ""; !line.Contains("Ready to accept connections", StringComparison.Ordinal);)
            line = await _server.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"redis-server ended: {line}");
        _ = _server.StandardOutput.ReadToEndAsync();
    }
}
