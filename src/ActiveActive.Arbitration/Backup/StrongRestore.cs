using System.Globalization;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Writes the strong state of a backup into an empty store, and creates its groups.</summary>
/// <remarks>
/// <para>The store receives it the way a returning store receives its copy. Finally the groups are created with only this store in their
/// sets; the other site's store joins by itself. Until then no silo can hold a group.</para>
/// <para>Epochs start a million above the backup's, so neither we nor external systems mistake later writes of the original history for
/// this one's. An interrupted restore can be rerun. Not thread-safe.</para>
/// </remarks>
public sealed class StrongRestore
{
    private const int EpochsAhead = 1_000_000;
    private const int CellsAtOnce = 32;
    private const int CellsWaiting = 1024;
    private const int BytesWaiting = 8 << 20;

    /// <summary>Groups per transaction.</summary>
    private const int Portion = 32;

    private readonly IStrongStore _store;
    private readonly IArbiter _arbiter;
    private readonly SiteId _site;
    private readonly StoreHolder _holder;
    private readonly long _attempt;
    private readonly long[] _places;
    private readonly List<(int Group, StoredCell Cell)> _waiting = [];
    private int _waitingBytes;

    private StrongRestore(IStrongStore store, IArbiter arbiter, SiteId site, StoreHolder holder, long attempt, int groups) =>
        (_store, _arbiter, _site, _holder, _attempt, _places) = (store, arbiter, site, holder, attempt, new long[groups]);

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
        var life = await store.ProbeAsync("restore", cancellationToken).ConfigureAwait(false);
        var holder = new StoreHolder(life, new Epoch(backup.Epoch + EpochsAhead), backup.Id);
        // A later attempt has a higher number, and starts over.
        var restore = new StrongRestore(store, arbiter, site, holder, time.GetUtcNow().ToUnixTimeMilliseconds(), backup.Groups);
        if ((await restore.ReadGroupsAsync(cancellationToken).ConfigureAwait(false)).Any(g => !restore.IsOwn(g.Value)))
            throw new ConflictException(
                "the arbiter already has groups of strong state: a backup can only be restored to an empty installation. Stop all silos, "
                + "empty the arbiter and every site's store, and start again.");
        await restore.ForAllGroupsAsync(StoreRequestKind.BeginJoin, cancellationToken).ConfigureAwait(false);
        return restore;
    }

    /// <summary>Writes a record, now or in a later batch.</summary>
    /// <exception cref="StoreException">The store did not carry it out. Begin again.</exception>
    public async ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(record);
        var place = long.Parse((record.Find("p") ?? default).Span, NumberStyles.None, CultureInfo.InvariantCulture);
        if (record.Name == StrongBackup.Place)
        {
            _places[record.Section] = place;
            return;
        }

        var results = record.Fields.Where(f => f.Name[0] == 'o')
            .Select(f => KeyValuePair.Create(OperationId.Parse(f.Name[1..]), f.Value)).ToArray();
        _waiting.Add((record.Section, new StoredCell(record.Name, place, record.Find("s") ?? default, results)));
        _waitingBytes += record.Fields.Sum(f => f.Value.Length);
        if (_waiting.Count >= CellsWaiting || _waitingBytes >= BytesWaiting) await FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Flushes pending records and creates the groups, which silos can then hold.</summary>
    /// <param name="preferredSites">Preferred sites, assigned round-robin.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">The store or the arbiter did not carry it out. Begin again.</exception>
    public async Task FinishAsync(IReadOnlyList<SiteId> preferredSites, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(preferredSites);
        await FlushAsync(cancellationToken).ConfigureAwait(false);
        await ForAllGroupsAsync(StoreRequestKind.Install, cancellationToken).ConfigureAwait(false);
        var present = await ReadGroupsAsync(cancellationToken).ConfigureAwait(false);
        foreach (var portion in Enumerable.Range(0, _places.Length).Select(g => new GroupId(g)).Where(g => !present.ContainsKey(g))
            .Chunk(Portion))
        {
            var creation = portion.Aggregate(ArbiterTransaction.Empty, (transaction, group) => transaction.Put(
                OwnershipKeys.Group(group), ArbiterRevision.Absent, OwnershipRecords.Encode(new GroupRecord(
                    _holder.Epoch, null, [new InSyncMember(_site, _holder.Incarnation)], 1,
                    preferredSites[group.Value % preferredSites.Count]))));
            var commit = await _arbiter.CommitAsync(creation, cancellationToken).ConfigureAwait(false);
            if (commit.Status != ArbiterCommitStatus.Committed)
                throw new OutcomeUnknownException(
                    $"the arbiter did not create the groups ({commit.Status}: {commit.Reason}). Start the restore again.");
        }
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        // In order within a group: a cell's last value wins.
        await Task.WhenAll(_waiting.GroupBy(w => w.Group, w => w.Cell).Select(async group =>
        {
            foreach (var cells in group.Chunk(CellsAtOnce))
                if (!await _store.ReceiveCellsAsync(new(group.Key), _holder, _attempt, cells, cancellationToken).ConfigureAwait(false))
                    throw Refused(group.Key, "a state");
        })).ConfigureAwait(false);
        _waiting.Clear();
        _waitingBytes = 0;
    }

    private Task ForAllGroupsAsync(StoreRequestKind kind, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        Enumerable.Range(0, _places.Length), cancellationToken, async (group, stop) =>
        {
            var request = new StoreRequest(1, kind, _holder.Epoch, _holder.Nonce)
            {
                StoreIncarnation = _holder.Incarnation, Attempt = _attempt, After = _places[group],
                Copy = new LogCopy(_places[group], _holder.Epoch, [], _places[group]),
            };
            var reply = await _store.ExecuteAsync(new(group), request, stop).ConfigureAwait(false);
            if (reply.Status != LogStatus.Accepted) throw Refused(group, $"{kind} ({reply.Status})");
        });

    private bool IsOwn(GroupRecord record) =>
        record.Epoch == _holder.Epoch && record.Holder is null && record.Has(new InSyncMember(_site, _holder.Incarnation));

    private async Task<IReadOnlyDictionary<GroupId, GroupRecord>> ReadGroupsAsync(CancellationToken cancellationToken)
    {
        var listed = (await _arbiter.ListAsync(OwnershipKeys.Groups, cancellationToken).ConfigureAwait(false)).RequireEntries();
        var groups = new Dictionary<GroupId, GroupRecord>();
        foreach (var entry in listed)
            if (OwnershipKeys.TryParseGroup(entry.Key, out var group)) groups.Add(group, OwnershipRecords.DecodeGroup(entry.Value.Span));
        return groups;
    }

    private static StoreException Refused(int group, string what) => new(
        CallOutcome.NotApplied,
            $"the store refused {what} of group {group}: it restarted, or holds unrelated strong state. Empty it, and start the restore "
            + "again.");
}
