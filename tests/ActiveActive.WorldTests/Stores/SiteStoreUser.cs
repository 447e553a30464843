using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A silo as its site's store sees it: what keeps strong state there, or what keeps replicated state.</summary>
internal sealed class SiteStoreUser : IAsyncDisposable
{
    private static int _minted;
    private readonly DurableStrongStore? _strong;
    private readonly ReplicatedStore? _replicated;

    private SiteStoreUser(DurableStrongStore? strong, ReplicatedStore? replicated) => (_strong, _replicated) = (strong, replicated);

    /// <summary>Connects.</summary>
    /// <param name="isStrong">Whether it keeps strong state there, or replicated state.</param>
    /// <param name="connectionString">Where.</param>
    /// <param name="arbiter">Knows which life of the store is the current one.</param>
    /// <param name="loggers">What it says.</param>
    /// <param name="password">For a store that asks for one.</param>
    /// <param name="patience">How long it tries; shorter where it is not to be let in.</param>
    /// <param name="declared">What the operator says that writes survive.</param>
    public static async Task<SiteStoreUser> ConnectAsync(
        bool isStrong, string connectionString, IArbiter arbiter, ILoggerFactory loggers, string? password = null,
        TimeSpan? patience = null, StoreDurability? declared = null)
    {
        var options = TestStore.OptionsOf(connectionString);
        (options.Password, options.CallTimeout, options.Declared) = (password, patience ?? TestStore.Patience, declared);
        if (isStrong)
        {
            var store = new DurableStrongStore(
                IStrongStoreProvider.Of(options), options, "test", new(arbiter, SiteId.Parse("a"), 4, Mint),
                loggers.CreateLogger<RedisStrongStore>());
            try
            {
                await store.ProbeAsync("s", default);
            }
            catch
            {
                await store.DisposeAsync();
                throw;
            }

            return new(store, null);
        }

        return new(null, await ReplicatedStore.ConnectAsync(
            new() { ServiceId = "test", Connection = options }, Mint, TimeProvider.System, loggers.CreateLogger<ReplicatedStore>()));
    }

    /// <summary>Writes as soon as the store accepts it, and returns the incarnation that did.</summary>
    public async Task<string> WriteAsync()
    {
        using var limit = new CancellationTokenSource(LastResort.Limit);
        while (true)
        {
            try
            {
                if (await WriteOnceAsync(limit.Token) is { } life) return life;
            }
            catch (StoreException) when (!limit.IsCancellationRequested)
            {
                await Task.Delay(20, limit.Token); // a caller's back-off: another server is taking its place
            }
        }
    }

    /// <summary>Writes once, and returns the incarnation that accepted it; null if the incarnation has changed.</summary>
    /// <exception cref="StoreException">It did not.</exception>
    public Task<string?> WriteOnceAsync() => WriteOnceAsync(CancellationToken.None);

    /// <summary>Compares the sites, or renews a lease: what every silo does now and then.</summary>
    public async Task SweepAsync()
    {
        if (_strong is not null) await WriteAsync();
        else await _replicated!.ReadDigestsAsync(0);
    }

    public async ValueTask DisposeAsync()
    {
        if (_strong is not null) await _strong.DisposeAsync();
        if (_replicated is not null) await _replicated.DisposeAsync();
    }

    private async Task<string?> WriteOnceAsync(CancellationToken stop) => _strong is not null
        ? await _strong.ProbeAsync("s", stop) : (await _replicated!.ReserveLivesAsync(0, 1, stop))?.Incarnation;

    private static string Mint() => $"life-{Interlocked.Increment(ref _minted)}";
}
