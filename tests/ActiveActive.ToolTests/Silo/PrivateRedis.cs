using System.Diagnostics;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.Tests.Silo;

/// <summary>A private redis-server. Skips its tests with a reason if it is not installed.</summary>
public sealed class PrivateRedis : IAsyncLifetime
{
    private Process? _server;
    private string _folder = "";
    private int _port;

    public async ValueTask InitializeAsync()
    {
        if (Tool.Find("redis-server") is not { } path) return;
        _folder = TestFolder.Create();
        _port = FreePorts.Take();
        _server = Process.Start(
            new ProcessStartInfo(
                path, ["--port", $"{_port}", "--bind", "127.0.0.1", "--dir", _folder, "--save", ""])
            { RedirectStandardOutput = true })!;
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        while (await _server.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal)) break;
        _ = _server.StandardOutput.ReadToEndAsync(CancellationToken.None);
    }

    /// <summary>Ends it; a test may do so before the end.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_server is not { } server) return;
        _server = null;
        server.Kill();
        await server.WaitForExitAsync();
        server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Does something while the server is frozen: what is sent to it meanwhile is answered afterwards.</summary>
    public async Task<T> WhileFrozenAsync<T>(Func<Task<T>> act)
    {
        var pid = _server!.Id;
        IProcessControl.Current.Send(pid, PosixSignal.Stop);
        try
        {
            await Until.TrueAsync("the store to be frozen", () => Until.IsStopped(pid));
            return await act();
        }
        finally
        {
            IProcessControl.Current.Send(pid, PosixSignal.Continue);
        }
    }

    /// <summary>Where it listens.</summary>
    public string ConnectionString()
    {
        if (_server is null) Assert.Skip("redis-server is not installed: apt-get install redis-server.");
        return $"127.0.0.1:{_port}";
    }
}
