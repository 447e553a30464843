using System.ComponentModel;
using System.Text.Json;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Replicated state in a site's store: one write is one commit, with its pending delta (G1), under the store's incarnation
/// (G5).
/// </summary>
/// <remarks>This class connects, and reads and writes grains. Everything else stored has its own class, exposed as a property. Thread-safe.
/// Nothing is retried here: a <see cref="StoreException"/> says what is known.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class ReplicatedStore : IAsyncDisposable
{
    /// <summary>Versions that one script reads.</summary>
    private const int LooksAtOnce = 256;

    private readonly ConnectedStore _store;
    private readonly ShardLanes<ReadRequest<string>, GrainRecord?> _looks;

    private ReplicatedStore(ConnectedStore store)
    {
        _store = store;
        _looks = new(store, (shard, batch) => shard.Data.Grains.ReadVersionsAsync([.. batch.Select(read => read.Key)]), LooksAtOnce);
        (Outbox, Inbox, Parking, Digests) = (new(store), new(store), new(store), new(store));
        (Tombstones, Conflicts, Counts, Operations) = (new(store), new(store), new(store), new(store));
    }

    /// <summary>The key names.</summary>
    public ReplicatedKeys Keys => _store.Keys;

    /// <summary>Store 0's incarnation as of its last admission. A grain life from another one must not be continued.</summary>
    public StoreIncarnation Incarnation => _store[0].Incarnation;

    /// <summary>What acknowledged writes survive on the weakest of the site's stores.</summary>
    public StoreDurability Durability => Admitted.MinBy(server => server.Durability)!.Durability;

    /// <summary>The same as reports name it: also whether it is only declared, or unknown.</summary>
    internal string DurabilityName => Admitted.MinBy(server => server.Durability)!.DurabilityName;

    /// <summary>Why the server's present settings would not be admitted; null if they would.</summary>
    internal string? SettingsRefusal => Admitted.Select(server => server.Refusal).FirstOrDefault(refusal => refusal is not null);

    /// <summary>Store 0.</summary>
    internal IReplicatedData Data => _store[0].Data;

    internal ConnectedStore Stores => _store;

    /// <summary>Whether some partitions have left a store whose last events may not have reached the other sites.</summary>
    internal bool IsMoving => _store.Options.Layout?.Current.Move?.Phase is MovePhase.Filling or MovePhase.Clearing or MovePhase.Comparing;

    internal OutboxStore Outbox { get; }

    internal InboxStore Inbox { get; }

    internal ParkingStore Parking { get; }

    internal DigestStore Digests { get; }

    internal TombstoneStore Tombstones { get; }

    internal ConflictStore Conflicts { get; }

    internal PartitionCounter Counts { get; }

    internal OperationStore Operations { get; }

    private IEnumerable<AdmittedServer> Admitted =>
        _store.Shards.Where(shard => shard.IsConnected).Select(shard => shard.Data.Session.Admitted);

    /// <summary>Connects and settles the store's incarnation.</summary>
    /// <param name="options">Where and how.</param>
    /// <param name="mint">Generates a new incarnation's name, e.g. randomly: 1 to 64 printable ASCII characters without '/', never
    /// repeated.</param>
    /// <param name="time">Clock that orders what waits for shipping; nothing else depends on it.</param>
    /// <param name="logger">Admissions and refusals.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store cannot be reached, or must not be used.</exception>
    public static Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, Func<string> mint, TimeProvider time, ILogger logger, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return ConnectAsync(options, () => new Incarnations(mint, "", logger), time, logger, cancellationToken);
    }

    /// <summary>Connects to an empty store to restore a backup. Silos are refused until the restore ends.</summary>
    internal static Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, string restored, Func<string> mint, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken) =>
        ConnectAsync(options, () => new Incarnations(mint, restored), time, logger, cancellationToken);

    private static async Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, Func<Incarnations> incarnations, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken)
    {
        StoreShard[] shards =
        [
            new(0, options, incarnations(), time, logger),
            .. options.Shards.Select(shard => new StoreShard(shard.Key, options.For(shard.Value), incarnations(), time, logger)),
        ];
        var store = new ReplicatedStore(new ConnectedStore(shards, options, time));
        try
        {
            await shards[0].ConnectAsync(cancellationToken).ConfigureAwait(false);
            if (store.Stores.Leases is { } leases) await leases.StartAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            return store;
        }
        catch
        {
            await store.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The incarnation of the store that has a partition, as far as this silo knows. A move changes it, like a loss.</summary>
    internal string IncarnationOf(int partition) => _store.ShardOf(partition).Incarnation.Value;

    /// <summary>Verifies that the current incarnation is the one somebody else saw.</summary>
    /// <exception cref="StoreException">It is another one; nothing was done.</exception>
    public Task ExpectAsync(string incarnation, CancellationToken cancellationToken = default) =>
        ExpectAsync(0, incarnation, cancellationToken);

    /// <summary>The same for the store of a partition.</summary>
    internal async Task ExpectAsync(int partition, string incarnation, CancellationToken cancellationToken = default)
    {
        if (IncarnationOf(partition) == incarnation) return;
        await _store.RunAsync(partition, shard => shard.Data.Session.ReadmitAsync(cancellationToken)).ConfigureAwait(false);
        if (IncarnationOf(partition) != incarnation)
            throw new StoreException(CallOutcome.NotApplied, $"the store is incarnation {IncarnationOf(partition)}, not {incarnation}.");
    }

    /// <summary>Checks that the server is still the admitted one. For a caller that finds data missing.</summary>
    /// <exception cref="StoreException">The store did not answer, or must not be used.</exception>
    public Task RecognizeAsync(CancellationToken cancellationToken = default) => Data.Session.RecognizeAsync(cancellationToken);

    /// <inheritdoc cref="StoreShard.AuditAsync"/>
    internal Task AuditAsync(CancellationToken cancellationToken) => _store[0].AuditAsync(cancellationToken);

    /// <summary>Reads a grain; <see cref="GrainRecord.None"/> when it does not exist.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<GrainRecord> ReadAsync(string grain, CancellationToken cancellationToken = default) =>
        _store.ReadAsync(grain, GrainPart.All, cancellationToken);

    /// <summary>Reads a grain's pending delta, without its state and operations.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<GrainRecord> ReadPendingAsync(string grain, CancellationToken cancellationToken = default) =>
        _store.ReadAsync(grain, GrainPart.Pending, cancellationToken);

    /// <summary>Reads a grain's version, schema and state, without the rest.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<GrainRecord> ReadStateAsync(string grain, CancellationToken cancellationToken = default) =>
        _store.ReadAsync(grain, GrainPart.State, cancellationToken);

    /// <summary>
    /// Reads what identifies a grain's state: version, name of the last write, schema and digest. It is one small field, and concurrent
    /// reads are pipelined, so it adds next to nothing to a call.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<GrainRecord> ReadVersionAsync(string grain, CancellationToken cancellationToken = default) =>
        _store.ReadAsync(grain, GrainPart.Version, cancellationToken);

    /// <summary>
    /// As <see cref="ReadVersionAsync"/>, batched with concurrent ones. For reads that no call waits for.
    /// </summary>
    /// <returns>What the store has; null where it cannot be read.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    internal Task<GrainRecord?> LookAsync(int partition, string grain) =>
        _store.CallAsync(grain, shard => _looks.RunAsync(shard, new(partition, grain)));

    /// <summary>
    /// Reads a grain or a part of it. If the metadata in its hash is unreadable, resets that and reads again.
    /// </summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="grain">Its hash.</param>
    /// <param name="read">Reads it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer.</exception>
    internal async Task<GrainRecord> ReadRenewedAsync(
        int partition, string grain, Func<string, CancellationToken, Task<GrainRecord>> read, CancellationToken cancellationToken = default)
    {
        try
        {
            return await read(grain, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.InnerException is FormatException)
        {
            await Digests.RenewAsync(partition, grain, cancellationToken).ConfigureAwait(false);
            return await read(grain, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Writes a grain, batched with concurrent writes to its partition.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="write">The write.</param>
    /// <exception cref="OverloadedException">Too many writes wait for this partition; not applied.</exception>
    /// <exception cref="StoreException">The write failed or its outcome is unknown: reread the grain before anything else.</exception>
    public Task<GrainCommit> WriteAsync(int partition, GrainWrite write)
    {
        ArgumentNullException.ThrowIfNull(write);
        return write.Eviction is { Operations.Count: > 0 } ? EvictAsync(write.Eviction) : _store.Commits.WriteAsync(partition, write);

        // In this order an operation is in the ring or in the archive, wherever the store dies.
        async Task<GrainCommit> EvictAsync(Eviction eviction) => await Operations.ArchiveAsync(
                partition, write.Incarnation, ArchivePage.DigestOf(write.Key), eviction.Mark.Count, eviction.Operations)
            .ConfigureAwait(false)
            ? await _store.Commits.WriteAsync(partition, write).ConfigureAwait(false)
            : GrainCommits.Outdated(write);
    }

    /// <summary>Reserves numbers for grain lives of a partition under the current incarnation.</summary>
    /// <returns>The numbers; null when the incarnation changed meanwhile.</returns>
    /// <exception cref="StoreException">The store call failed. Safe to retry: numbers are plentiful.</exception>
    public Task<ReservedNumbers?> ReserveLivesAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, Numbering.Lives, count, cancellationToken);

    /// <summary>Reserves numbers for events to be shipped from a partition.</summary>
    /// <inheritdoc cref="ReserveLivesAsync"/>
    public Task<ReservedNumbers?> ReserveShipNumbersAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, Numbering.Shipments, count, cancellationToken);

    /// <summary>A page of the grains of a partition, in ordinal order of their hashes' names.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after">Last name of the previous page; empty for the first page.</param>
    /// <param name="most">Maximum names.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Their hashes; may name one that was never written. Shorter than <paramref name="most"/> at the end.</returns>
    public Task<IReadOnlyList<string>> ListGrainsAsync(
        int partition, string after, int most, CancellationToken cancellationToken = default) =>
        _store.ListAsync(
            partition, after is "" ? Keys.BucketStart(partition, 0) : after, Keys.BucketStart(partition, ReplicatedKeys.Buckets), most,
            cancellationToken);

    /// <summary>The sites this store knows, in the order of their ids.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<RegisteredSite>> ReadSitesAsync(CancellationToken cancellationToken = default)
    {
        var entries = await Data.Notes.ReadAsync(Register.Sites, cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ReadSite(e.Value)).OrderBy(s => s.Site)];
    }

    /// <summary>Records whether a site takes part.</summary>
    /// <param name="site">What is recorded.</param>
    /// <param name="isNew">Whether to record it only if the site is unknown.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>The resulting record.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<RegisteredSite> RegisterSiteAsync(RegisteredSite site, bool isNew, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(site);
        var record = JsonSerializer.Serialize(site, SiteRegistryJson.Default.RegisteredSite);
        return ReadSite(
            await Data.Notes.RegisterAsync(Register.Sites, site.Site.Value, record, isNew, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>All that is noted of the application's classes.</summary>
    internal Task<Dictionary<string, string>> ReadClassNotesAsync(CancellationToken cancellationToken) =>
        Data.Notes.ReadAsync(Register.Classes, cancellationToken);

    /// <summary>Notes something of the application's classes, unless that has a note already.</summary>
    /// <returns>The note that holds.</returns>
    internal Task<string> NoteClassAsync(string what, string note, CancellationToken cancellationToken) =>
        Data.Notes.RegisterAsync(Register.Classes, what, note, isNew: true, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var shard in _store.Shards) await shard.DisposeAsync().ConfigureAwait(false);
    }

    private Task<ReservedNumbers?> ReserveAsync(int partition, Numbering what, int count, CancellationToken cancellationToken) =>
        _store.CallAsync(partition, shard => shard.ReserveAsync(partition, what, count, cancellationToken));

    internal static RegisteredSite ReadSite(string record) => JsonSerializer.Deserialize(record, SiteRegistryJson.Default.RegisteredSite)!;
}
