using System.ComponentModel;
using System.Globalization;
using System.Text;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Writes the strong state of a backup into an empty store, and creates its groups.</summary>
/// <remarks>
/// <para>The store receives it the way a returning store receives its copy. Finally the groups are created with only this store in their
/// sets; the other site's store joins by itself. Until then no silo can hold a group.</para>
/// <para>Epochs start far above the backup's, so neither we nor external systems mistake later writes of the original history for
/// this one's. An interrupted restore can be rerun. Not thread-safe.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StrongRestore
{
    internal const string HasGroups =
        "the arbiter already has groups of strong state: a backup can only be restored to an empty installation. Check its "
        + "address. To give up what this one has, stop all silos, and empty every store, the hubs and the arbiter.";

    private const int EpochsAhead = 1_000_000;
    private const int RecordsWaiting = 1024;
    private const int BytesWaiting = 8 << 20;

    /// <summary>Groups per transaction.</summary>
    private const int Portion = 32;

    private readonly IArbiter _arbiter;
    private readonly SiteId _site;
    private readonly StoreHolder[] _holders;
    private readonly GroupRestore[] _groups;
    private readonly List<BackupRecord> _waiting = [];
    private int _waitingBytes;
    private bool _hasAffinity;

    private StrongRestore(IStrongStore store, IArbiter arbiter, SiteId site, StoreHolder[] holders, long attempt)
    {
        (_arbiter, _site, _holders) = (arbiter, site, holders);
        _groups = [.. holders.Select((holder, group) => new GroupRestore(store, new(group), holder, attempt))];
    }

    /// <summary>Starts a copy into every group's log, discarding any earlier attempt's data.</summary>
    /// <param name="store">The site's store.</param>
    /// <param name="arbiter">The arbiter.</param>
    /// <param name="site">The site.</param>
    /// <param name="backup">The backup's metadata.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ConflictException">The arbiter knows groups already, or the store has strong state of another history.</exception>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer.</exception>
    /// <exception cref="StoreException">The store did not carry it out. Begin again.</exception>
    public static async Task<StrongRestore> BeginAsync(
        IStrongStore store, IArbiter arbiter, SiteId site, BackupHeader backup, TimeProvider time,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(backup);
        ArgumentNullException.ThrowIfNull(time);
        var epoch = await EpochAsync(arbiter, backup, time, cancellationToken).ConfigureAwait(false);
        var life = await store.ProbeAsync("restore", cancellationToken).ConfigureAwait(false);
        var holders = await Task.WhenAll(Enumerable.Range(0, backup.Groups).Select(async group => new StoreHolder(
            store is ShardedStrongStore several
                ? await several.For(new(group)).IncarnationAsync(cancellationToken).ConfigureAwait(false) : life,
            epoch, backup.Id))).ConfigureAwait(false);
        // A later attempt has a higher number, and starts over. So does each reading of a group within the backup.
        var restore = new StrongRestore(store, arbiter, site, holders, 16 * time.GetUtcNow().ToUnixTimeMilliseconds());
        if ((await restore.ReadGroupsAsync(cancellationToken).ConfigureAwait(false)).Any(g => !restore.IsOwn(g.Key, g.Value)))
            throw new ConflictException(HasGroups);
        await restore.RecordAffinityAsync(new RecordedAffinity(backup.Affinity).Rule, cancellationToken).ConfigureAwait(false);
        await Parallel.ForEachAsync(restore._groups, cancellationToken, (group, stop) => new(group.BeginAsync(stop)))
            .ConfigureAwait(false);
        return restore;
    }

    /// <summary>Writes a record, now or in a later batch.</summary>
    /// <exception cref="StoreException">The store did not carry it out. Begin again.</exception>
    public async ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(record);
        _waiting.Add(record);
        _waitingBytes += record.Fields.Sum(f => f.Value.Length);
        if (_waiting.Count >= RecordsWaiting || _waitingBytes >= BytesWaiting) await FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Flushes pending records and creates the groups, which silos can then hold.</summary>
    /// <param name="preferredSites">Preferred sites, assigned round-robin.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">The store or the arbiter did not carry it out. Begin again.</exception>
    public async Task FinishAsync(IReadOnlyList<SiteId> preferredSites, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(preferredSites);
        await FlushAsync(cancellationToken).ConfigureAwait(false);
        await Parallel.ForEachAsync(_groups, cancellationToken, (group, stop) => new(group.FinishAsync(stop))).ConfigureAwait(false);
        if (_groups.Any(group => group.IsFormatTwo)) await NoteFormatTwoAsync(cancellationToken).ConfigureAwait(false);
        var present = await ReadGroupsAsync(cancellationToken).ConfigureAwait(false);
        foreach (var portion in Enumerable.Range(0, _groups.Length).Select(g => new GroupId(g)).Where(g => !present.ContainsKey(g))
            .Chunk(Portion))
        {
            var creation = portion.Aggregate(ArbiterTransaction.Empty, (transaction, group) => transaction.Put(
                OwnershipKeys.Group(group), ArbiterRevision.Absent, OwnershipRecords.Encode(new GroupRecord(
                    _holders[group.Value].Epoch, null, [new InSyncMember(_site, _holders[group.Value].Incarnation)], 1,
                    preferredSites[group.Value % preferredSites.Count])
                { HasAffinity = _hasAffinity })));
            var commit = await _arbiter.CommitAsync(creation, cancellationToken).ConfigureAwait(false);
            if (commit.Status != ArbiterCommitStatus.Committed)
                throw new OutcomeUnknownException(
                    $"the arbiter did not create the groups ({commit.Status}: {commit.Reason}). Start the restore again.");
        }
    }

    /// <summary>Only the time is above what every earlier restore of any backup, and a promotion after it, has given out (S29).</summary>
    private static async Task<Epoch> EpochAsync(
        IArbiter arbiter, BackupHeader backup, TimeProvider time, CancellationToken cancellationToken)
    {
        var view = await arbiter.ViewAsync(cancellationToken).ConfigureAwait(false);
        // Groups without the note are those of an earlier release's attempt, or are refused.
        if (view.Groups > 0 && view.Listing.All(entry => entry.Key != OwnershipKeys.Restored)) return new(backup.Epoch + EpochsAhead);
        var ofTime = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / (10 * TimeSpan.TicksPerMicrosecond);
        var wanted = Encoding.ASCII.GetBytes(Math.Max(backup.Epoch + EpochsAhead, ofTime).ToString(CultureInfo.InvariantCulture));
        var kept = await arbiter.PutOnceAsync(OwnershipKeys.Restored, wanted, cancellationToken).ConfigureAwait(false);
        return new(long.Parse(kept.Value.Span, CultureInfo.InvariantCulture));
    }

    private async Task RecordAffinityAsync(AffinityRule rule, CancellationToken cancellationToken)
    {
        var key = await _arbiter.PutOnceAsync(OwnershipKeys.Affinity, RecordedAffinity.Encode(rule), cancellationToken)
            .ConfigureAwait(false);
        if (RecordedAffinity.Of(key, []).Text is var recorded && recorded != rule.Text)
            throw new ConflictException(
                $"a restore began with the affinity rule '{recorded}', not '{rule}': repeat that, or empty the stores and the arbiter.");
        _hasAffinity = !rule.IsNone;
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_waiting.GroupBy(r => r.Section).Select(records => _groups[records.Key].WriteAsync(records, cancellationToken)))
            .ConfigureAwait(false);
        _waiting.Clear();
        _waitingBytes = 0;
    }

    /// <summary>Otherwise a site that starts alone would write format 1, with its limits, until it has seen the other.</summary>
    private async Task NoteFormatTwoAsync(CancellationToken cancellationToken)
    {
        var note = ArbiterTransaction.Empty.Put(OwnershipKeys.FormatTwo, ArbiterRevision.Absent, "{}"u8.ToArray());
        var commit = await _arbiter.CommitAsync(note, cancellationToken).ConfigureAwait(false);
        // A conflict means that an earlier attempt has noted it.
        if (commit.Status is not (ArbiterCommitStatus.Committed or ArbiterCommitStatus.Conflict))
            throw new OutcomeUnknownException(
                $"the arbiter did not record the format of strong state ({commit.Status}: {commit.Reason}). Start the restore again.");
    }

    private bool IsOwn(GroupId group, GroupRecord record) => _holders.ElementAtOrDefault(group.Value) is var holder
        && record.Epoch == holder.Epoch && record.Holder is null && record.Has(new InSyncMember(_site, holder.Incarnation));

    private async Task<IReadOnlyDictionary<GroupId, GroupRecord>> ReadGroupsAsync(CancellationToken cancellationToken)
    {
        var listed = (await _arbiter.ListAsync(OwnershipKeys.Groups, cancellationToken).ConfigureAwait(false)).RequireEntries();
        var groups = new Dictionary<GroupId, GroupRecord>();
        foreach (var entry in listed)
            if (OwnershipKeys.TryParseGroup(entry.Key, out var group)) groups.Add(group, OwnershipRecords.DecodeGroup(entry.Value.Span));
        return groups;
    }
}
