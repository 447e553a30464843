using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.Operator.Backup;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Operator;

/// <summary>Opens the parts of a site's store, of whatever kind. Each may throw <see cref="StoreException"/>.</summary>
internal sealed class SiteStore(string connection, string serviceId)
{
    /// <summary>The same store, opened without a write. Its parts may throw <see cref="EmptyStoreException"/>.</summary>
    public SiteStore ToRead =>
        new(connection, serviceId) { CallTimeout = CallTimeout, Needed = Needed, Partitions = Partitions, OnlyReads = true };

    /// <summary>Nobody is waiting for these calls, and the store has other clients to serve.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public StoreDurability Needed { get; init; } = StoreDurability.None;

    public int Partitions { get; init; } = ReplicatedKeys.Partitions;

    public string ServiceId => serviceId;

    public ReplicatedKeys Keys => Replicated.Keys;

    private bool OnlyReads { get; init; }

    private ReplicatedStoreOptions Replicated =>
        new() { ServiceId = serviceId, Partitions = Partitions, Connection = Options, MaxParked = int.MaxValue };

    private ScriptedStoreOptions Options => new()
    {
        ConnectionString = connection, CallTimeout = CallTimeout, Needed = Needed, OnlyReads = OnlyReads,
        Provider = StoreKinds.ProviderOf(connection),
    };

    public async Task<ISiteRecords> OpenSiteStatesAsync() =>
        (ISiteRecords?)Options.Provider?.OpenSiteStates(Options, serviceId, NullLogger.Instance)
        ?? await RedisSiteRecords.ConnectAsync(Options, serviceId).ConfigureAwait(false);

    public Task<IReplicatedData> InspectReplicatedAsync(CancellationToken cancellationToken) => IReplicatedStoreProvider.Of(Options)
        .ConnectAsync(Replicated, incarnations: null, TimeProvider.System, NullLogger.Instance, cancellationToken);

    /// <summary>Connects for one look, or one note.</summary>
    public async Task<T> UseAsync<T>(Func<IReplicatedData, Task<T>> use, CancellationToken cancellationToken)
    {
        var data = await InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = data.Session;
        return await use(data).ConfigureAwait(false);
    }

    public Task<LayoutNotes> ReadNotesAsync(CancellationToken cancellationToken) =>
        ReadAsync(data => LayoutNotes.ReadAsync(data, cancellationToken), new(null, null, null, 0), cancellationToken);

    public Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken) =>
        ReadAsync(data => data.ReadUseAsync(cancellationToken), (false, ""), cancellationToken);

    /// <summary>Its incarnation of strong state; empty for none.</summary>
    public Task<string> ReadMarkAsync(CancellationToken cancellationToken) =>
        ReadStrongAsync(strong => strong.ReadMarkAsync(cancellationToken), "", cancellationToken);

    /// <summary>Connects for one look that writes nothing, even to a database without tables.</summary>
    public async Task<T> ReadAsync<T>(Func<IReplicatedData, Task<T>> read, T ifEmpty, CancellationToken cancellationToken)
    {
        try
        {
            return await ToRead.UseAsync(read, cancellationToken).ConfigureAwait(false);
        }
        catch (EmptyStoreException)
        {
            return ifEmpty;
        }
    }

    public Task<IStrongInspection> InspectStrongAsync(bool mayFence, CancellationToken cancellationToken) =>
        IStrongStoreProvider.Of(Options).InspectAsync(mayFence ? Options : ToRead.Options, serviceId, mayFence, cancellationToken);

    /// <summary>Whether it has nothing, or only what one unfinished restore has written.</summary>
    public async Task<bool> IsEmptyAsync(string? restore, CancellationToken cancellationToken)
    {
        var (isUsed, restoring) = await ReadUseAsync(cancellationToken).ConfigureAwait(false);
        if (restoring.Length > 0) return restoring == restore;
        return !isUsed
            && !await ReadStrongAsync(strong => strong.IsUsedAsync(cancellationToken), false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Keeps silos out until that restore is finished.</summary>
    public async Task CloseAsync(string restore, CancellationToken cancellationToken)
    {
        var data = await InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = data.Session;
        await data.SetRestoringAsync(restore, cancellationToken).ConfigureAwait(false);
    }

    public Task<ReplicatedRestore> BeginRestoreAsync(string restore, TimeProvider time, CancellationToken cancellationToken) =>
        ReplicatedRestore.BeginAsync(
            Replicated, restore, () => RandomNumberGenerator.GetHexString(16, lowercase: true), time, NullLogger.Instance,
            cancellationToken);

    public DurableStrongStore OpenStrong(SiteId site, int groups, IArbiter arbiter, int number = 0) =>
        DurableStrongStore.Open(Options, serviceId, site, groups, arbiter, NullLogger.Instance, number);

    private async Task<T> ReadStrongAsync<T>(Func<IStrongInspection, Task<T>> read, T ifEmpty, CancellationToken cancellationToken)
    {
        try
        {
            await using var strong = await InspectStrongAsync(mayFence: false, cancellationToken).ConfigureAwait(false);
            return await read(strong).ConfigureAwait(false);
        }
        catch (EmptyStoreException)
        {
            return ifEmpty;
        }
    }
}
