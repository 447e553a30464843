using System.Diagnostics.Metrics;
using System.Text.Json;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>
/// Replicated state in a site's store: one write is one commit of one hash, with its pending delta (G1), under the store's incarnation
/// (G5).
/// </summary>
/// <remarks>This class connects, and reads and writes grains. Everything else stored has its own class, exposed as a property. Thread-safe.
/// Nothing is retried here: a <see cref="StoreException"/> says what is known.</remarks>
public sealed partial class ReplicatedStore : IAsyncDisposable
{
    private const int SectionKeys = 4;

    /// <summary>The next commit is built while the store runs one. More would only make batches smaller.</summary>
    private const int ScriptsAtOnce = WriteCounts.CommitSlots;

    /// <summary>Versions that one script reads.</summary>
    private const int LooksAtOnce = 256;

    private const string LifeCounter = "n";
    private const string ShipCounter = "m";
    private static readonly RedisValue Full = "full";
    private static readonly RedisValue Retired = "retired";
    private static readonly StoreScript Commit = CountedScript("grains-commit");
    private static readonly StoreScript Reserve = CountedScript("numbers-reserve");
    private static readonly StoreScript Register = Script("site-register");
    private static readonly StoreScript Versions = Script("versions-read");
    private static readonly StoreScript Restored = Script("restore-end");
    private static readonly Meter Meter = new("ActiveActive.Replication");
    private static readonly Histogram<int> BatchSizes = Meter.CreateHistogram<int>(
        "activeactive.replication.commit.batch", "{write}", "Writes in one commit.");

    private readonly PartitionedStore _store;
    private readonly StoreLane<WriteRequest, GrainCommit>[] _writers;
    private readonly StoreLane<ReadRequest, GrainRecord?>[] _looks;

    private ReplicatedStore(PartitionedStore store)
    {
        _store = store;
        _writers = store.Lanes<WriteRequest, GrainCommit>(CommitAsync, store.Options.BatchSize, ScriptsAtOnce, BatchSizes);
        _looks = store.Lanes<ReadRequest, GrainRecord?>(LookAsync, LooksAtOnce);
        (Outbox, Inbox, Parking, Digests) = (new(store), new(store), new(store), new(store));
        (Tombstones, Conflicts, Counts, Operations) = (new(store), new(store), new(store), new(store));
    }

    /// <summary>The key names.</summary>
    public ReplicatedKeys Keys => _store.Keys;

    /// <summary>The store's incarnation as of the last admission. A grain life from another one must not be continued.</summary>
    public StoreIncarnation Incarnation => _store.Incarnation;

    /// <summary>What acknowledged writes survive on the server admitted last.</summary>
    public StoreDurability Durability => _store.Redis.Server is { } server ? StoreSettingsCheck.Durability(server) : StoreDurability.None;

    /// <summary>The same as reports name it: also whether it is only declared, or unknown.</summary>
    internal string DurabilityName => _store.Redis.Server is { } server ? StoreSettingsCheck.Describe(server) : "unknown";

    /// <summary>Whether the server shows, or the operator declares, that no restart or failover loses writes unannounced.</summary>
    internal bool ClaimsToLoseNothing => Durability == StoreDurability.PowerLoss && _store.Redis.Server is { MayBePromoted: false };

    /// <summary>Why the server's present settings would not be admitted; null if they would.</summary>
    internal string? SettingsRefusal =>
        _store.Redis.Server is { } server ? StoreSettingsCheck.Refusal(server, _store.Options.Connection.Needed) : null;

    /// <summary>What commits and reservations wait for; it never fails.</summary>
    internal Lazy<Task> Vouched { get; set; } = new(Task.CompletedTask);

    internal OutboxStore Outbox { get; }

    internal InboxStore Inbox { get; }

    internal ParkingStore Parking { get; }

    internal DigestStore Digests { get; }

    internal TombstoneStore Tombstones { get; }

    internal ConflictStore Conflicts { get; }

    internal PartitionCounter Counts { get; }

    internal OperationStore Operations { get; }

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
        return ConnectAsync(
            options, new IncarnationAdmission(new ReplicatedKeys(options.ServiceId), mint, "", logger), time, logger, cancellationToken);
    }

    /// <summary>Connects to an empty store to restore a backup. Silos are refused until the restore ends.</summary>
    internal static Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, string restored, Func<string> mint, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken) =>
        ConnectAsync(
            options, new IncarnationAdmission(new ReplicatedKeys(options.ServiceId), mint, restored), time, logger, cancellationToken);

    private static async Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, IncarnationAdmission admission, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken)
    {
        StoreScript[] scripts =
        [
            Commit, Reserve, Register, Versions, Restored, .. OutboxStore.Scripts, .. InboxStore.Scripts, .. ParkingStore.Scripts,
            .. DigestStore.Scripts, .. TombstoneStore.Scripts, .. ConflictStore.Scripts, .. PartitionCounter.Scripts,
            .. OperationStore.Scripts,
        ];
        options.Connection.TrialKey = new ReplicatedKeys(options.ServiceId).Trial;
        var store = await ScriptedStore.ConnectAsync(options.Connection, scripts, admission, logger, cancellationToken)
            .ConfigureAwait(false);
        return new ReplicatedStore(new PartitionedStore(store, admission, new ReplicatedKeys(options.ServiceId), options, time));
    }

    /// <summary>Ends the restore: silos may connect.</summary>
    internal Task EndRestoreAsync(CancellationToken cancellationToken) =>
        _store.RunAsync(Restored, [Keys.Identity], [], cancellationToken);

    /// <summary>Verifies that the current incarnation is the one somebody else saw.</summary>
    /// <exception cref="StoreException">It is another one; nothing was done.</exception>
    public async Task ExpectAsync(string incarnation, CancellationToken cancellationToken = default)
    {
        if (Incarnation.Value == incarnation) return;
        await _store.Redis.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        if (Incarnation.Value != incarnation)
            throw new StoreException(CallOutcome.NotApplied, $"the store is incarnation {Incarnation.Value}, not {incarnation}.");
    }

    /// <summary>Checks that the server is still the admitted one. For a caller that finds data missing.</summary>
    /// <exception cref="StoreException">The store did not answer, or must not be used.</exception>
    public Task RecognizeAsync(CancellationToken cancellationToken = default) => _store.Redis.RecognizeAsync(cancellationToken);

    /// <summary>
    /// Checks that the store has everything it acknowledged to this silo, and starts a new incarnation if not. It also writes, so that even
    /// an idle silo has something to miss.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer, or must not be used.</exception>
    internal async Task AuditAsync(CancellationToken cancellationToken)
    {
        await _store.Redis.AuditAsync(_store.Admission, cancellationToken).ConfigureAwait(false);
        await ReserveAsync(0, LifeCounter, 0, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ScriptedStore.RereadSettingsAsync"/>
    internal Task RereadSettingsAsync(CancellationToken cancellationToken) => _store.Redis.RereadSettingsAsync(cancellationToken);

    /// <inheritdoc cref="PartitionedStore.CondemnAsync"/>
    internal Task CondemnAsync(string incarnation, string evidence, CancellationToken cancellationToken) =>
        _store.CondemnAsync(incarnation, evidence, cancellationToken);

    /// <summary>Reads a grain; <see cref="GrainRecord.None"/> when it does not exist.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadAsync(string grain, CancellationToken cancellationToken = default) =>
        GrainHash.Read(await _store.Redis.ReadAllAsync(grain, cancellationToken).ConfigureAwait(false));

    /// <summary>Reads a grain's pending delta, without its state and operations.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadPendingAsync(string grain, CancellationToken cancellationToken = default)
    {
        var fields = await _store.Redis.ReadAsync(grain, GrainHash.PendingFields, cancellationToken).ConfigureAwait(false);
        // All in one read: two reads could see two different writes.
        return GrainHash.ReadPending(fields) ?? await ReadAsync(grain, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a grain's version, schema and state, without the rest.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<GrainRecord> ReadStateAsync(string grain, CancellationToken cancellationToken = default) =>
        _store.ReadStateAsync(grain, cancellationToken);

    /// <summary>
    /// Reads what identifies a grain's state: version, name of the last write, schema and digest. It is one small field, and concurrent
    /// reads are pipelined, so it adds next to nothing to a call.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadVersionAsync(string grain, CancellationToken cancellationToken = default) =>
        GrainHash.ReadState(
            [(await _store.Redis.ReadAsync(grain, VersionField, cancellationToken).ConfigureAwait(false))[0], RedisValue.Null]);

    /// <summary>
    /// As <see cref="ReadVersionAsync"/>, batched with concurrent ones. For reads that no call waits for.
    /// </summary>
    /// <returns>What the store has; null where it cannot be read.</returns>
    /// <exception cref="StoreException">The store did not answer.</exception>
    internal Task<GrainRecord?> LookAsync(int partition, string grain) =>
        _looks[partition % _looks.Length].RunAsync(new ReadRequest(partition, grain));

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
        var lane = _writers[partition % _writers.Length];
        return write.Eviction is { Operations.Count: > 0 } ? EvictAsync(write.Eviction) : lane.RunAsync(new WriteRequest(partition, write));

        // In this order an operation is in the ring or in the archive, wherever the store dies.
        async Task<GrainCommit> EvictAsync(Eviction eviction) => await Operations.ArchiveAsync(
                partition, write.Incarnation, ArchivePage.DigestOf(write.Key), eviction.Mark.Count, eviction.Operations)
            .ConfigureAwait(false)
            ? await lane.RunAsync(new WriteRequest(partition, write)).ConfigureAwait(false)
            : new GrainCommit(GrainCommitStatus.NewIncarnation, write.ExpectedVersion, 0);
    }

    /// <summary>Reserves numbers for grain lives of a partition under the current incarnation.</summary>
    /// <returns>The numbers; null when the incarnation changed meanwhile.</returns>
    /// <exception cref="StoreException">The store call failed. Safe to retry: numbers are plentiful.</exception>
    public Task<ReservedNumbers?> ReserveLivesAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, LifeCounter, count, cancellationToken);

    /// <summary>Reserves numbers for events to be shipped from a partition.</summary>
    /// <inheritdoc cref="ReserveLivesAsync"/>
    public Task<ReservedNumbers?> ReserveShipNumbersAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, ShipCounter, count, cancellationToken);

    /// <summary>A page of the grains of a partition, in ordinal order of their hashes' names.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after">Last name of the previous page; empty for the first page.</param>
    /// <param name="most">Maximum names.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Their hashes; may name one that was never written. Shorter than <paramref name="most"/> at the end.</returns>
    public Task<IReadOnlyList<string>> ListGrainsAsync(
        int partition, string after, int most, CancellationToken cancellationToken = default) =>
        _store.Redis.ReadRangeAsync(Keys.Grains(partition), after, most, cancellationToken: cancellationToken);

    /// <summary>The sites this store knows, in the order of their ids.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<RegisteredSite>> ReadSitesAsync(CancellationToken cancellationToken = default)
    {
        var entries = await _store.Redis.ReadAllAsync(Keys.Sites, cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ReadSite(e.Value.ToString())).OrderBy(s => s.Site)];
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
        var answer = await _store.RunAsync(Register, [Keys.Sites], [site.Site.Value, record, isNew], cancellationToken)
            .ConfigureAwait(false);
        return ReadSite(answer![1]);
    }

    /// <summary>All that is noted of the application's classes.</summary>
    internal async Task<Dictionary<string, string>> ReadClassNotesAsync(CancellationToken cancellationToken) =>
        (await _store.Redis.ReadAllAsync(Keys.Classes, cancellationToken).ConfigureAwait(false))
        .ToDictionary(note => note.Name.ToString(), note => note.Value.ToString(), StringComparer.Ordinal);

    /// <summary>Notes something of the application's classes, unless that has a note already.</summary>
    /// <returns>The note that holds.</returns>
    internal async Task<string> NoteClassAsync(string what, string note, CancellationToken cancellationToken) =>
        (await _store.RunAsync(Register, [Keys.Classes], [what, note, true], cancellationToken).ConfigureAwait(false))![1].ToString();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.Redis.DisposeAsync();

    private async Task<ReservedNumbers?> ReserveAsync(int partition, string counter, int count, CancellationToken cancellationToken)
    {
        await Vouched.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
        var incarnation = Incarnation.Value;
        RedisValue[] arguments = [incarnation, counter, count, .. new RedisValue[WriteCounts.Arguments]];
        var answer = await _store.WriteAsync(
            Reserve, partition, isCommit: false, [Keys.Partition(partition), default], arguments, cancellationToken).ConfigureAwait(false);
        return answer is null ? null : new ReservedNumbers(incarnation, (long)answer[1], (long)answer[2], (long)answer[3]);
    }

    private async Task<IReadOnlyList<GrainRecord?>> LookAsync(IReadOnlyList<ReadRequest> batch)
    {
        var answer = await _store.Redis.ReadAsync(Versions, [.. batch.Select(r => r.Key)], []).ConfigureAwait(false);
        return Array.ConvertAll(answer, GrainHash.ReadVersion);
    }

    private async Task<IReadOnlyList<GrainCommit>> CommitAsync(IReadOnlyList<WriteRequest> batch)
    {
        await Vouched.Value.ConfigureAwait(false);
        var sections = Sections(batch);
        var conflicts = ConflictMarks.Of(batch);
        var keys = new RedisKey[SectionKeys * sections + batch.Count + (conflicts?.Partitions ?? 0) + 1];
        var arguments = new RedisValue[
            6 + sections + batch.Sum(w => GrainHash.ArgumentsOf(w.Write)) + (conflicts?.Arguments ?? 0) + WriteCounts.Arguments];
        (arguments[0], arguments[1], arguments[2], arguments[3]) =
            (batch[0].Incarnation, _store.Time.GetUtcNow().ToUnixTimeMilliseconds(), _store.Options.MaxDirtyGrains, sections);
        arguments[5] = _store.BucketPlace;
        var (key, argument) = (0, 6);
        for (var i = 0; i < batch.Count;)
        {
            var (begin, partition) = (i, batch[i].Partition);
            var section = _store.Partitions[partition];
            (keys[key++], keys[key++], keys[key++], keys[key++]) = (section.Head, section.Dirty, section.Grains, section.Graves);
            for (; i < batch.Count && batch[i].Partition == partition; i++) keys[key++] = batch[i].Write.Key;
            arguments[argument++] = i - begin;
        }

        foreach (var request in batch) GrainHash.Append(arguments, ref argument, request.Write);
        arguments[4] = argument + 1; // Lua counts from 1
        conflicts?.Append(keys.AsSpan(key..^1), arguments.AsSpan(argument..^WriteCounts.Arguments), Keys, _store.Options.MaxConflicts);
        var answer = await _store.WriteAsync(Commit, batch[0].Partition, isCommit: true, keys, arguments, default).ConfigureAwait(false);
        var commits = new GrainCommit[batch.Count];
        for (var i = 0; i < commits.Length; i++)
            commits[i] = answer is null
                ? new GrainCommit(GrainCommitStatus.NewIncarnation, batch[i].Write.ExpectedVersion, 0)
                : Read(answer[1 + i], batch[i].Write);
        if (answer is not null) await RequireNothingLostAsync(batch, commits).ConfigureAwait(false);
        ConflictMetrics.Committed(batch, commits, answer?.Length > 2 + batch.Count ? (long)answer[^2] : 0);
        return commits;
    }

    /// <summary>The script answers with the last shipped dot for a commit, and with <c>-version - 1</c> for a conflict.</summary>
    private static GrainCommit Read(RedisValue answer, GrainWrite write) => answer == Full
        ? new GrainCommit(GrainCommitStatus.OutboxFull, write.ExpectedVersion, 0)
        : answer == Retired
        ? new GrainCommit(GrainCommitStatus.LivesRetired, write.ExpectedVersion, 0)
        : (long)answer is >= 0 and var shipped
            ? new GrainCommit(GrainCommitStatus.Committed, write.Version, write.BeginsLife ? 0 : shipped)
            : new GrainCommit(GrainCommitStatus.Conflict, -(long)answer - 1, 0);

    private static int Sections(IReadOnlyList<WriteRequest> batch)
    {
        var sections = 1;
        for (var i = 1; i < batch.Count; i++)
            if (batch[i].Partition != batch[i - 1].Partition) sections++;
        return sections;
    }

    /// <summary>
    /// Notices a store that has silently lost writes. A grain's version only rises, so a lower one under the same incarnation is proof.
    /// Dots that are in use might be handed out again, so the store gets a new incarnation before anything else is written.
    /// </summary>
    private async Task RequireNothingLostAsync(IReadOnlyList<WriteRequest> batch, GrainCommit[] commits)
    {
        for (var i = 0; i < commits.Length; i++)
        {
            var (found, expected) = (commits[i].Version, batch[i].Write.ExpectedVersion);
            if (commits[i].Status != GrainCommitStatus.Conflict || found >= expected) continue;
            // A missing grain may have been collected. The partition remembers the highest version that it removed.
            var head = _store.Partitions[batch[i].Partition].Head;
            if (found == 0 && GrainHash.Number((await _store.Redis.ReadAsync(head, ["rv"]).ConfigureAwait(false))[0]) >= expected)
                continue;
            await CondemnAsync(batch[i].Incarnation, $"{batch[i].Write.Key} is at version {found} but was at {expected}", default)
                .ConfigureAwait(false);
            for (var k = 0; k < commits.Length; k++)
                if (commits[k].Status == GrainCommitStatus.Conflict)
                    commits[k] = new GrainCommit(GrainCommitStatus.NewIncarnation, batch[k].Write.ExpectedVersion, 0);
            return;
        }
    }

    private static RegisteredSite ReadSite(string record) => JsonSerializer.Deserialize(record, SiteRegistryJson.Default.RegisteredSite)!;
}
