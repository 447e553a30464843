using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>One of a site's stores, with its own incarnation. Thread-safe.</summary>
internal sealed class StoreShard(int number, ReplicatedStoreOptions options, Incarnations incarnations, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    /// <summary>No store has this one, so whatever is done under it is refused.</summary>
    public static readonly StoreIncarnation Unknown = new("unknown", StoreIncarnationReason.Empty);

    private readonly Lock _gate = new();
    private volatile IReplicatedData? _data;
    private Task _connecting = Task.CompletedTask;
    private bool _isDisposed;

    public int Number => number;

    public bool IsConnected => _data is not null;

    public IReplicatedData Data =>
        _data ?? throw new StoreException(CallOutcome.NotApplied, $"store {number} has not answered yet.", new IOException());

    public StoreIncarnation Incarnation => IsConnected ? incarnations.Current : Unknown;

    /// <summary>Whether the server shows, or the operator declares, that no restart or failover loses writes unannounced.</summary>
    public bool ClaimsToLoseNothing => Data.Session.Admitted is { Durability: StoreDurability.PowerLoss, MayBePromoted: false };

    /// <summary>What commits and reservations wait for; it never fails.</summary>
    public Lazy<Task> Vouched { get; set; } = new(Task.CompletedTask);

    /// <summary>Connects, unless that is done. Concurrent callers share one attempt.</summary>
    /// <exception cref="StoreException">It cannot be reached, or must not be used.</exception>
    public Task ConnectAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
            return _isDisposed || IsConnected || !_connecting.IsCompleted ? _connecting : _connecting = Task.Run(
                async () => _data = await IReplicatedStoreProvider.Of(options.Connection)
                    .ConnectAsync(options, incarnations, time, logger, cancellationToken).ConfigureAwait(false),
                cancellationToken);
    }

    /// <inheritdoc cref="IGrainTable.ReserveAsync"/>
    public async Task<ReservedNumbers?> ReserveAsync(int partition, Numbering what, int count, CancellationToken cancellationToken)
    {
        await Vouched.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
        return await Data.Grains.ReserveAsync(partition, Incarnation.Value, what, count, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Checks that the store has everything it acknowledged to this silo, and starts a new incarnation if not. It also writes, so that even
    /// an idle silo has something to miss.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer, or must not be used.</exception>
    public async Task AuditAsync(CancellationToken cancellationToken)
    {
        await Data.AuditAsync(cancellationToken).ConfigureAwait(false);
        await ReserveAsync(0, Numbering.Lives, 0, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends an incarnation that has lost data, unless it has ended already.</summary>
    /// <exception cref="StoreException">The store did not answer; its next admission ends the incarnation.</exception>
    public Task CondemnAsync(string incarnation, string evidence, CancellationToken cancellationToken)
    {
        incarnations.Condemn(incarnation, evidence);
        return Data.Session.ReadmitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate) _isDisposed = true;
        await _connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_data is { } data) await data.Session.DisposeAsync().ConfigureAwait(false);
    }
}
