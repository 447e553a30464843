using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>A silo's connection to its site's store. It is opened before the first grain activates.</summary>
internal sealed partial class StoreConnection(
    ISiteIdentity identity, IOptions<ReplicationOptions> options, TimeProvider time, ILogger<ReplicatedStore> storeLogger)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private ReplicatedStore? _store;

    /// <summary>The site whose store it is.</summary>
    public SiteId Site { get; } = identity.Site;

    /// <summary>The key names, which are known before the store is.</summary>
    public ReplicatedKeys Keys { get; } = options.Value.Store.Keys;

    public ReplicatedStore Store => _store ?? throw new InvalidOperationException("the silo has not started");

    /// <summary>Waits for the store, for at most <see cref="ReplicationOptions.StartTimeout"/>.</summary>
    public async Task OpenAsync(ILogger logger, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (_store is null)
        {
            try
            {
                _store = await ReplicatedStore.ConnectAsync(
                    options.Value.Store, () => Guid.NewGuid().ToString("n"), time, storeLogger, cancellationToken);
            }
            catch (StoreException error) when (
                error.InnerException is not null && time.GetElapsedTime(started) < options.Value.StartTimeout)
            {
                // The store is not up yet; one that is up but unusable is refused at once.
                LogStoreAway(logger, Site, error.Message);
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
        }
    }

    /// <summary>Refuses a silo whose settings lack a store that the site uses.</summary>
    public async Task RequireLayoutAsync(CancellationToken cancellationToken) =>
        await (await LayoutNotes.ReadAsync(Store.Data, cancellationToken)).RequireAsync(Store.Data, Site, options.Value.Store);

    public ValueTask CloseAsync() => _store?.DisposeAsync() ?? ValueTask.CompletedTask;

    [LoggerMessage(2, LogLevel.Warning, "site {Site}: waiting for the store: {Reason}")]
    private static partial void LogStoreAway(ILogger logger, SiteId site, string reason);
}
