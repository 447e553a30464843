using System.ComponentModel;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Backs up all strong state of an installation from one site's store, while silos keep writing.</summary>
/// <remarks>
/// <para>The copy is a consistent snapshot of <b>all</b> groups: an effect never appears without its cause. The cells are read first, one
/// by one; concurrent writes are read from the logs (<see cref="GroupCopy"/>); and the final read covers all logs atomically.
/// Several stores, and the servers of a clustered one, are read twice, until no log has changed in between. Silos pause for that only if
/// they have several stores, so the copy of a busy cluster is marked as torn.</para>
/// <para>The store is in every group's in-sync set before and after that read, and no set changed in between. So it had every write
/// acknowledged until then (S2).</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StrongBackup
{
    /// <summary>A position that no log reaches.</summary>
    internal const long NoEntries = long.MaxValue / 2;

    private const int FirstBytesOfLook = 4 << 20;

    /// <summary>The last read must have the ends of all logs, however large their entries are.</summary>
    private const int MostBytesOfLook = 256 << 20;

    /// <summary>Entries written while a group's cells are being read are buffered in memory.</summary>
    private const long MaxWaitingBytes = 256 << 20;

    /// <summary>A group starts over if its store is receiving a copy, or is written faster than it can be read.</summary>
    private const int MaxBeginnings = 10;

    /// <summary>Tries to find a moment when nothing is missing.</summary>
    private const int MaxLooks = 1_000;

    /// <summary>Tries, of a second each, to find a moment when nothing is written to a clustered store.</summary>
    private const int MaxLooksAtCluster = 30;

    /// <summary>Maximum waits for a store that is out of a set, or for a leaderless arbiter: ten minutes in total.</summary>
    private const int MaxPauses = 600;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly IStrongInspection _store;
    private readonly SiteId _site;
    private readonly IArbiter _arbiter;
    private readonly BackupWriter _backup;
    private readonly TimeProvider _time;
    private readonly GroupCopy[] _copies;
    private int _bytesOfLook = FirstBytesOfLook;
    private int _pauses;

    /// <summary>Whether any group has shown format 2. The file's version does not tell: replicated state raises it too.</summary>
    private bool _isFormatTwo;

    private StrongBackup(IStrongInspection store, SiteId site, IArbiter arbiter, BackupWriter backup, TimeProvider time, int groups)
    {
        (_store, _site, _arbiter, _backup, _time) = (store, site, arbiter, backup, time);
        _copies = [.. Enumerable.Range(0, groups).Select(_ => new GroupCopy())];
    }

    /// <summary>The script it needs.</summary>
    public static StoreScript Script { get; } = StoreScript.FromResource(typeof(StrongBackup).Assembly, "logs-read");

    /// <summary>Checks that the site's store has all strong state.</summary>
    /// <param name="arbiter">Records who has what.</param>
    /// <param name="site">The site.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The number of groups, and the highest epoch of any.</returns>
    /// <exception cref="ConflictException">The store lacks something, or there are no groups.</exception>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer.</exception>
    public static async Task<(int Groups, Epoch Epoch)> LookAsync(
        IArbiter arbiter, SiteId site, CancellationToken cancellationToken = default)
    {
        var groups = await ReadSetsAsync(arbiter, site, cancellationToken).ConfigureAwait(false);
        return (groups.Count, groups.Max(g => g.Epoch));
    }

    /// <summary>Copies.</summary>
    /// <param name="store">The site's store, connected with <see cref="Script"/>; nothing is written to it.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="site">Whose store it is.</param>
    /// <param name="arbiter">Records who has what.</param>
    /// <param name="backup">Where it goes.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ConflictException">The store lacks something, or it cannot be read as fast as it is written to.</exception>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer.</exception>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public static Task SaveAsync(
        ScriptedStore store, string serviceId, SiteId site, IArbiter arbiter, BackupWriter backup, TimeProvider time,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(backup);
        return SaveAsync(new RedisInspection(store, new(serviceId)), site, arbiter, backup, time, cancellationToken);
    }

    /// <summary>The same from any kind of store.</summary>
    internal static async Task SaveAsync(
        IStrongInspection store, SiteId site, IArbiter arbiter, BackupWriter backup, TimeProvider time, CancellationToken cancellationToken)
    {
        var sets = await ReadSetsAsync(arbiter, site, cancellationToken).ConfigureAwait(false);
        await new StrongBackup(store, site, arbiter, backup, time, sets.Count).RunAsync(sets, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task RunAsync(IReadOnlyList<GroupSet> before, CancellationToken cancellationToken)
    {
        var beginnings = new int[_copies.Length];
        for (var looks = 0; looks < MaxLooks; looks++)
        {
            for (var group = 0; group < _copies.Length; group++)
            {
                if (!_copies[group].NeedsCells) continue;
                if (beginnings[group]++ == MaxBeginnings) throw TooFast($"group {group} was restarted {MaxBeginnings} times");
                await SaveCellsAsync(group, cancellationToken).ConfigureAwait(false);
            }

            var found = await FollowAsync(cancellationToken).ConfigureAwait(false);
            _backup.IsTorn = !_store.SpansGroups && _store is not ShardedInspection && looks >= MaxLooksAtCluster;
            if ((_store is ShardedInspection || !_store.SpansGroups) && !_backup.IsTorn)
                found = await FollowUntilStillAsync(found, cancellationToken).ConfigureAwait(false);
            if (found is null || !found.Index().All(look => _copies[look.Index].IsCompleteWith(look.Item))) continue;
            IReadOnlyList<GroupSet> after;
            RecordedAffinity affinity;
            try
            {
                after = await ReadSetsAsync(_arbiter, _site, cancellationToken).ConfigureAwait(false);
                // Only now, since the first silo may have recorded it meanwhile.
                affinity = RecordedAffinity.In((await _arbiter.ViewAsync(cancellationToken).ConfigureAwait(false)).Listing);
            }
            catch (ActiveActiveException error) when (_pauses < MaxPauses && error is (ConflictException or ArbiterUnreachableException))
            {
                // A briefly silent store rejoins by itself, and the data copied so far stays valid.
                await PauseAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            if (affinity.Rule.Text != (_backup.Header.Affinity ?? AffinityRule.None.Text))
                throw new ConflictException($"the backup's header lacks the rule '{affinity.Text}': back up with 'activeactive backup'.");
            if (found.Index().All(look => look.Item.Life == after[look.Index].Life) && before.SequenceEqual(after, GroupSet.SameSet))
            {
                await EndAsync(found, cancellationToken).ConfigureAwait(false);
                return;
            }

            before = after;
        }

        throw TooFast($"{MaxLooks} attempts found no consistent snapshot");
    }

    /// <summary>
    /// Logs that are the same in two reads were all so at a moment between them. A busy site has such a moment only if its silos pause.
    /// </summary>
    /// <returns>The second read; null if they never stood still.</returns>
    private async Task<LogLook[]?> FollowUntilStillAsync(LogLook[] before, CancellationToken cancellationToken)
    {
        // It goes on reading after the pause, which leaves callers most of the time and misses no entry.
        for (long? askedAt = null; askedAt is null || _time.GetElapsedTime(askedAt.Value) < Pause; askedAt ??= _time.GetTimestamp())
        {
            var now = await FollowAsync(cancellationToken).ConfigureAwait(false);
            if (now.Zip(before).All(log => log.First.EndsAs(log.Second))) return now;
            before = now;
            await (askedAt is null && _store is ShardedInspection
                ? new LayoutRecord(_arbiter, _site).AskForPauseAsync() : Task.Delay(Pause / 100, _time, cancellationToken))
                .ConfigureAwait(false);
        }

        return null;
    }

    private async Task SaveCellsAsync(int group, CancellationToken cancellationToken)
    {
        var (copy, look) = (_copies[group], (await FollowAsync(cancellationToken).ConfigureAwait(false))[group]);
        for (; look.IsReceiving; look = (await FollowAsync(cancellationToken).ConfigureAwait(false))[group])
        {
            if (_pauses == MaxPauses) throw TooFast($"it is itself still receiving a copy of group {group}");
            await PauseAsync(cancellationToken).ConfigureAwait(false);
        }

        // An entry may have shown format 2 before the group's hash does.
        copy.Begin(look with { IsFormatTwo = _isFormatTwo });
        if (copy.IsFormatTwo) await _backup.WriteAsync(StrongRecords.Beginning(group, look.Base), cancellationToken).ConfigureAwait(false);
        // In format 1, empty cells replace what an earlier reading found. In format 2, later results are in the entries.
        var reading = _store.ReadCellsAsync(new(group), look.Generation, cancellationToken);
        if (copy.IsFormatTwo)
            reading = reading.Select(cells => cells.Where(cell => !StrongRecords.IsGrave(cell)))
                .Concat(_store.ReadBatchesAsync(new(group), look.Generation, look.Base, cancellationToken));
        await foreach (var page in reading.ConfigureAwait(false))
        {
            foreach (var record in page) await _backup.WriteAsync(record, cancellationToken).ConfigureAwait(false);
            await FollowAsync(cancellationToken).ConfigureAwait(false);
            if (copy.WaitingBytes > MaxWaitingBytes) throw TooFast($"more than {MaxWaitingBytes >> 20} MiB were written to group {group}");
            if (copy.NeedsCells) break;
        }

        await WriteAsync(group, copy.EndCells(), cancellationToken).ConfigureAwait(false);
    }

    private Task PauseAsync(CancellationToken cancellationToken)
    {
        _pauses++;
        return Task.Delay(Pause, _time, cancellationToken);
    }

    /// <summary>Reads all logs, and writes newly committed entries.</summary>
    private async Task<LogLook[]> FollowAsync(CancellationToken cancellationToken)
    {
        var looks = !_store.SpansGroups ? new LogLook[_copies.Length] : await ReadLogsAsync(0, _copies.Length, cancellationToken)
            .ConfigureAwait(false);
        for (var group = 0; group < looks.Length; group++)
        {
            looks[group] ??= (await ReadLogsAsync(group, 1, cancellationToken).ConfigureAwait(false))[0];
            _isFormatTwo |= looks[group].IsFormatTwo;
            if (_isFormatTwo) await _backup.RequireVersionTwoAsync(cancellationToken).ConfigureAwait(false);
            await WriteAsync(group, _copies[group].Take(looks[group]), cancellationToken).ConfigureAwait(false);
        }

        return looks;
    }

    private async Task<LogLook[]> ReadLogsAsync(int first, int count, CancellationToken cancellationToken)
    {
        // The entries of a group that is yet to be read would only crowd the others out.
        long[] known = [.. _copies.Skip(first).Take(count).Select(c => c.NeedsCells ? NoEntries : c.Known)];
        var found = await _store.ReadLogsAsync(first, known, _bytesOfLook, cancellationToken).ConfigureAwait(false);
        LogLook[] looks = [.. found.Select((look, i) => look is null
            ? throw new ConflictException($"the store of site {_site} has no log of group {first + i}: it lost it. Use another site's.")
            : look with { IsFormatTwo = look.IsFormatTwo || look.Entries.Any(entry => entry.Body.Span is not [1, ..]) })];
        if (looks.Zip(known).Any(l => l.First.IsCutShort(l.Second))) _bytesOfLook = Math.Min(2 * _bytesOfLook, MostBytesOfLook);
        return looks;
    }

    /// <summary>Writes the uncommitted tail of each log, and where each ends.</summary>
    private async Task EndAsync(LogLook[] looks, CancellationToken cancellationToken)
    {
        for (var group = 0; group < looks.Length; group++)
        {
            await WriteAsync(group, [.. looks[group].Entries.Where(e => e.Sequence > _copies[group].Known)], cancellationToken)
                .ConfigureAwait(false);
            await _backup.WriteAsync(StrongRecords.End(group, looks[group].Last), cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task WriteAsync(int group, IReadOnlyList<LogEntry> entries, CancellationToken cancellationToken)
    {
        foreach (var entry in entries)
            await _backup.WriteAsync(
                _copies[group].IsFormatTwo ? StrongRecords.Entry(group, entry) : StrongRecords.CellAfter(group, entry), cancellationToken)
                .ConfigureAwait(false);
    }

    private static async Task<IReadOnlyList<GroupSet>> ReadSetsAsync(IArbiter arbiter, SiteId site, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(arbiter);
        var listed = (await arbiter.ListAsync(OwnershipKeys.Groups, cancellationToken).ConfigureAwait(false)).RequireEntries();
        var sets = new SortedDictionary<int, GroupSet>();
        foreach (var entry in listed)
        {
            if (!OwnershipKeys.TryParseGroup(entry.Key, out var group)) continue;
            var record = OwnershipRecords.DecodeGroup(entry.Value.Span);
            var member = record.InSync.FirstOrDefault(m => m.Site == site) ?? throw new ConflictException(
                $"the store of site {site} lacks writes of group {group}: use that of site {record.InSync[0].Site}, or wait until "
                + $"'activeactive show' has {site} in sync.");
            sets.Add(group.Value, new GroupSet(member.StoreIncarnation, record.InSyncVersion, record.Epoch));
        }

        return sets.Count > 0 && sets.Keys.Last() == sets.Count - 1
            ? [.. sets.Values]
            : throw new ConflictException("the arbiter does not know all groups of strong state: see 'activeactive show'.");
    }

    private ConflictException TooFast(string how) => new(
        $"the store of site {_site} changes faster than it can be read: {how}. Back up under less write load, or from a machine closer to "
        + "it.");

    /// <summary>What the arbiter says of one group and this site's store.</summary>
    private sealed record GroupSet(string Life, long Version, Epoch Epoch)
    {
        public static IEqualityComparer<GroupSet> SameSet { get; } =
            EqualityComparer<GroupSet>.Create((one, other) => (one!.Life, one.Version) == (other!.Life, other.Version));
    }
}
