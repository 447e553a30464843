using System.ComponentModel;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Writes the replicated state of a backup into an empty store.</summary>
/// <remarks>
/// <para>Grains are written as merges from another site, which builds the indexes and digests and leaves nothing to ship. The store gets a
/// new incarnation, so no write reuses a dot from the other copy of the history (G5).</para>
/// <para>The store refuses silos from the start until <see cref="FinishAsync"/>. An interrupted restore can be rerun from the same backup.
/// Not thread-safe.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicatedRestore : IAsyncDisposable
{
    private const int WritesAtOnce = 256;
    private const int BytesAtOnce = 8 << 20;

    private readonly ReplicatedStore _store;
    private readonly string _incarnation;
    private readonly List<(int Partition, BackupRecord Record)> _waiting = [];
    private int _waitingBytes;

    private ReplicatedRestore(ReplicatedStore store) => (_store, _incarnation) = (store, store.Incarnation.Value);

    /// <summary>Connects, and marks the store as being restored.</summary>
    /// <param name="options">Where and how.</param>
    /// <param name="backup">Id of the backup.</param>
    /// <param name="mint">Generates the store incarnation's name, as for <see cref="ReplicatedStore.ConnectAsync"/>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Admissions and refusals.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store cannot be reached, is not empty, or another backup is being restored to it.</exception>
    public static async Task<ReplicatedRestore> BeginAsync(
        ReplicatedStoreOptions options, string backup, Func<string> mint, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrEmpty(backup);
        return new ReplicatedRestore(
            await ReplicatedStore.ConnectAsync(options, backup, mint, time, logger, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Writes a record, now or in a later batch.</summary>
    /// <exception cref="StoreException">The store call failed. Start over.</exception>
    public async ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(record);
        switch (record.Name)
        {
            case ReplicatedBackup.Lives when !ArchiveBackup.Holds(record):
                // Treated like a silo that was late to tell its grains: some may remember lives that were retired during the copy.
                var lives = LifeSet.Decode(record.Find("rl") ?? default, TombstoneStore.AllLives);
                if (await _store.Tombstones.RetireAsync(
                        record.Section, _incarnation, RetiredLives.None, lives, areUntold: true, cancellationToken)
                    .ConfigureAwait(false) is null
                    && (await _store.Tombstones.ReadRetiredAsync(record.Section, cancellationToken).ConfigureAwait(false)).Version == 0)
                    throw Refused("retired lives");
                break;
            case ReplicatedBackup.Parked:
                foreach (var parked in record.Fields)
                    await _store.Parking.ParkAsync(record.Section, parked.Name, parked.Value, cancellationToken).ConfigureAwait(false);
                break;
            default:
                _waiting.Add((record.Section, record));
                _waitingBytes += record.Fields.Sum(f => f.Value.Length);
                if (_waiting.Count >= WritesAtOnce || _waitingBytes >= BytesAtOnce) await FlushAsync().ConfigureAwait(false);
                break;
        }
    }

    /// <summary>Copies what a site has registered, which is in no backup: its sites, its classes, and the conflicts it replayed.</summary>
    internal async Task CopyNotesAsync(INoteTables from, CancellationToken cancellationToken)
    {
        foreach (var register in Enum.GetValues<Register>())
            foreach (var (name, value) in await from.ReadAsync(register, cancellationToken).ConfigureAwait(false))
                await _store.Data.Notes.RegisterAsync(register, name, value, isNew: false, cancellationToken).ConfigureAwait(false);
        foreach (var (conflict, at) in await from.ReadReplaysAsync(ConflictStore.MostReplays).ConfigureAwait(false))
            await _store.Data.Notes.NoteReplayAsync(conflict, at, ConflictStore.MostReplays).ConfigureAwait(false);
    }

    /// <summary>Flushes buffered records and lets silos in.</summary>
    /// <exception cref="StoreException">The store call failed. Start over.</exception>
    public async Task FinishAsync(CancellationToken cancellationToken = default)
    {
        await FlushAsync().ConfigureAwait(false);
        await _store.Data.Notes.RegisterAsync(Register.Layout, LayoutNotes.Restored, _incarnation, isNew: true, cancellationToken)
            .ConfigureAwait(false);
        // A store that has lost writes meanwhile is admitted again without a word, as another incarnation.
        await _store.AuditAsync(cancellationToken).ConfigureAwait(false);
        if (_store.Incarnation.Value != _incarnation) throw Refused("to end the restore");
        await _store.Data.SetRestoringAsync("", cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.DisposeAsync();

    private async Task FlushAsync()
    {
        // Pages in their order: an id that was used again after it had expired is on two.
        foreach (var (_, record) in _waiting.Where(w => ArchiveBackup.Holds(w.Record)))
            if (!await ArchiveBackup.RestoreAsync(_store, record).ConfigureAwait(false)) throw Refused("operation ids");
        await Task.WhenAll(_waiting.Where(w => !ArchiveBackup.Holds(w.Record)).Select(w => WriteGrainAsync(w.Partition, w.Record)))
            .ConfigureAwait(false);
        _waiting.Clear();
        _waitingBytes = 0;
    }

    private async Task WriteGrainAsync(int partition, BackupRecord record)
    {
        var grain = GrainHash.FromBackup(record);
        var key = _store.Keys.FromShortName(partition, record.Name);
        for (var version = 0; version < GrainCopy.WritesOf(grain); version++)
        {
            var commit = await _store.WriteAsync(partition, GrainCopy.Write(grain, version, key, _incarnation)).ConfigureAwait(false);
            // A later version already exists when an interrupted restore is rerun.
            if (commit.Status != GrainCommitStatus.Committed && (commit.Status != GrainCommitStatus.Conflict || commit.Version <= version))
                throw Refused($"a state ({commit.Status})");
        }
    }

    private static StoreException Refused(string what) => new(
        CallOutcome.NotApplied, $"the store refused {what}: it restarted, or another client is writing to it. Start the restore again.");
}
