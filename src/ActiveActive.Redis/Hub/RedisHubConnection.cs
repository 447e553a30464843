using ActiveActive.EventHubs;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>One connection to a hub's writable server. After a failure the next call looks for that server again. Thread-safe.</summary>
internal sealed class RedisHubConnection : IDisposable
{
    /// <summary>The pause between two attempts to connect, however many partitions ask.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly string _hub;
    private readonly StoreFinder _finder;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private Task<StoreLink>? _link;
    private bool _isDisposed;

    public RedisHubConnection(string hub, ConfigurationOptions configuration, TimeSpan timeout, TimeProvider time)
    {
        var own = configuration.Clone();
        own.AsyncTimeout = own.SyncTimeout = (int)timeout.TotalMilliseconds;
        _hub = hub;
        _finder = new StoreFinder(own);
        _timeout = timeout;
        _time = time;
    }

    /// <summary>Runs a command that may be repeated, whatever became of it.</summary>
    /// <exception cref="HubUnavailableException">It failed.</exception>
    public async Task<T> AskAsync<T>(Func<StoreLink, Task<T>> command)
    {
        try
        {
            return await RunAsync(command).ConfigureAwait(false);
        }
        catch (OutcomeUnknownException failure)
        {
            throw new HubUnavailableException(failure.Message);
        }
    }

    /// <exception cref="HubUnavailableException">The command has not run.</exception>
    /// <exception cref="OutcomeUnknownException">It may have run.</exception>
    public async Task<T> RunAsync<T>(Func<StoreLink, Task<T>> command)
    {
        StoreLink? link = null;
        try
        {
            link = await LinkAsync().WaitAsync(_timeout, _time).ConfigureAwait(false);
            return await command(link).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Any type: when a connection ends in the middle of an answer, the client library passes on what its internals threw.
            if (failure is not RedisServerException || StoreFailures.IsElsewhere(failure)) link?.End();
            if (link is null || StoreFailures.OutcomeOf(failure) == CallOutcome.NotApplied)
                throw new HubUnavailableException($"{_hub}: {failure.Message}");
            throw new OutcomeUnknownException($"{_hub}: {failure.Message}");
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _ = CloseAsync(_link);
            _link = null;
        }
    }

    private static async Task CloseAsync(Task<StoreLink>? link)
    {
        if (link is null) return;
        await ((Task)link).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (link.IsCompletedSuccessfully) await (await link.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }

    private Task<StoreLink> LinkAsync()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_link is { IsCompleted: false } or { IsCompletedSuccessfully: true, Result.IsOver: false }) return _link;
            _ = CloseAsync(_link);
            return _link = FindAsync(_link is { IsCompletedSuccessfully: false } ? RetryAfter : TimeSpan.Zero);
        }
    }

    private async Task<StoreLink> FindAsync(TimeSpan after)
    {
        // Off the lock, and off the scheduler of the pulling agent that asked first.
        await Task.Delay(after, _time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (link, facts) = await _finder.FindAsync(before: null).ConfigureAwait(false);
        if (!facts.IsReplica) return link;
        // It would answer a reader without an error, however far behind it is.
        await link.DisposeAsync().ConfigureAwait(false);
        throw new RedisConnectionException(
            ConnectionFailureType.UnableToConnect, CommandFlags.None, "only a replica answers: reach its master, or promote it.");
    }
}
