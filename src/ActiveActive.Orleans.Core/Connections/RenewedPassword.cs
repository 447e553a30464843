using System.Runtime.CompilerServices;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace ActiveActive.Silo;

/// <summary>
/// The token for one Redis. New connections get the latest, and open ones log in again before theirs expires: the server would close them,
/// and leave the outcome of their writes unknown. Thread-safe.
/// </summary>
internal sealed partial class RenewedPassword : IDisposable
{
    /// <summary>How long the application may take to give a token.</summary>
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly SiteServer _server;
    private readonly Func<SiteServer, CancellationToken, ValueTask<string?>> _ask;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConditionalWeakTable<ConnectionMultiplexer, object?> _clients = [];
    private readonly Task<bool> _first;
    private volatile string? _current;

    public RenewedPassword(
        SiteServer server, Func<SiteServer, CancellationToken, ValueTask<string?>> ask, TimeSpan interval, TimeProvider time,
        ILogger logger)
    {
        _server = server;
        _ask = ask;
        _time = time;
        _logger = logger;
        var stop = _stopping.Token;
        using (ExecutionContext.SuppressFlow())
        {
            _first = Task.Run(() => TryAskAsync(stop), CancellationToken.None);
            _ = RunAsync(interval, stop);
        }
    }

    public void ApplyTo(ConfigurationOptions redis) => redis.Defaults = new Defaults(redis.Defaults, this);

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task RunAsync(TimeSpan interval, CancellationToken stop)
    {
        var isFresh = await _first.ConfigureAwait(false);
        while (true)
        {
            var pause = isFresh || interval < RetryInterval ? interval : RetryInterval;
            await Task.Delay(pause, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested) return;
            isFresh = await TryAskAsync(stop).ConfigureAwait(false);
            // Each time, since a connection may have opened with the last token while this one was on its way. None waits for another.
            if (isFresh && _current is { } password)
                foreach (var (client, _) in _clients) _ = LogInAsync(client, password);
        }
    }

    private async Task<bool> TryAskAsync(CancellationToken stop)
    {
        try
        {
            _current = await _ask(_server, stop).AsTask().WaitAsync(AskTimeout, _time, stop).ConfigureAwait(false);
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (!stop.IsCancellationRequested) LogNoPassword(_logger, error, _server.Section);
            return false;
        }
    }

    private async Task LogInAsync(ConnectionMultiplexer client, string password)
    {
        object[] arguments = _server.User is null ? [password] : [_server.User, password];
        try
        {
            foreach (var server in client.GetServers().Where(server => server.IsConnected))
                await server.ExecuteAsync("AUTH", arguments).ConfigureAwait(false);
        }
        catch (RedisServerException refusal)
        {
            LogRefused(_logger, _server.Section, refusal.Message);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The connection has ended, and the next logs in as it opens.
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "SiteConnectionOptions.GetPassword has failed for {Section}, and is asked again")]
    private static partial void LogNoPassword(ILogger logger, Exception error, string section);

    [LoggerMessage(2, LogLevel.Warning, "The Redis of {Section} refuses what SiteConnectionOptions.GetPassword has given: {Reason}")]
    private static partial void LogRefused(ILogger logger, string section, string reason);

    /// <summary>The client library's hook for a changing password. Keeps its TLS defaults inferred from the host.</summary>
    private sealed class Defaults(DefaultOptionsProvider inferred, RenewedPassword owner) : DefaultOptionsProvider
    {
        /// <remarks>The library cannot await it. Only the first connections wait.</remarks>
        public override string? Password
        {
            get
            {
                owner._first.GetAwaiter().GetResult();
                return owner._current;
            }
        }

        public override bool GetDefaultSsl(EndPointCollection endPoints) => inferred.GetDefaultSsl(endPoints);

        public override Task AfterConnectAsync(ConnectionMultiplexer multiplexer, Action<string> log)
        {
            owner._clients.AddOrUpdate(multiplexer, null);
            return Task.CompletedTask;
        }
    }
}
