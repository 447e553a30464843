using System.Runtime.CompilerServices;
using System.Text.Json;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// Finds what the city's stores have beyond the cut that the far site was promoted with (S24). It fences them, and changes no state.
/// </summary>
/// <param name="stores">Of the city's sites, admitted at the far arbiter.</param>
/// <param name="promoted">The far arbiter's records.</param>
internal sealed class LostWrites(IReadOnlyDictionary<SiteId, IStrongStore> stores, FarState promoted)
{
    private readonly Dictionary<GroupId, (Fenced Log, long Cut)> _groups = [];

    public AffinityRule Affinity { private get; init; } = AffinityRule.None;

    /// <summary>How many entries the listed states stand for.</summary>
    public long Entries { get; private set; }

    /// <summary>Groups of which no store has a log any more, so that their loss is unknown.</summary>
    public int UnknownGroups { get; private set; }

    /// <exception cref="ActiveActiveException">A store did not answer, or is being refilled.</exception>
    public async IAsyncEnumerable<LostState> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (prepared, commits) = (new List<LostState>(), new Dictionary<Guid, (UnfinishedCommit Commit, bool IsCertain)>());
        await foreach (var state in ListChangedAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (var commit in CommitsIn(state)) commits[commit.Attempt] = (commit, state.IsCertain);
            if (state.Transaction is null) yield return state;
            else prepared.Add(state);
        }

        // A transaction commits at its coordinator alone, so its states need not have changed since the cut.
        foreach (var address in commits.Values.SelectMany(each => each.Commit.States).Distinct())
            if (await FindUnchangedAsync(address).ConfigureAwait(false) is { Transaction: { } attempt } state
                && commits.ContainsKey(attempt))
                prepared.Add(state);
        foreach (var state in prepared)
            yield return state with { IsCertain = commits.GetValueOrDefault(state.Transaction!.Value).IsCertain };
    }

    private static UnfinishedCommit[] CommitsIn(LostState state)
    {
        using var ledger = CellContent.KindOf(StoredCell.None(state.Cell)) == StrongKinds.Transactions
            ? CellContent.TryParse(state.Value) : null;
        return [.. ledger?.Deserialize<TransactionLedger>(JsonSerializerOptions.Web)?.Unfinished ?? []];
    }

    private async Task<LostState?> FindUnchangedAsync(StateAddress address)
    {
        var grain = GrainId.Create(address.Type, address.Key);
        var (group, name) = (Affinity.GroupOf(grain, promoted.Cut!.Groups.Count), StateRecord.CellOf(grain, address.State));
        if (!_groups.TryGetValue(group, out var found)) return null;
        var cell = await found.Log.Store.ReadAsync(group, name).ConfigureAwait(false);
        foreach (var entry in found.Log.Log.Entries)
            if (CommitBody.Decode(entry.Body) is var body && body.Cell == name)
                cell = cell.After(entry.Sequence, body);
        return cell.Place <= found.Cut ? Describe(group, cell, isCommitted: true) : null;
    }

    private async IAsyncEnumerable<LostState> ListChangedAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var (number, cut) in promoted.Cut!.Groups.Index())
        {
            var group = new GroupId(number);
            var logs = await Task.WhenAll(stores.Values.Select(store => FenceAsync(store, group, cancellationToken))).ConfigureAwait(false);
            // The last holder's stores have everything that was acknowledged.
            if (logs.OfType<Fenced>().MaxBy(one => (one.Epoch, one.Log.Last)) is not { } found)
            {
                UnknownGroups++;
                continue;
            }

            // A store learns of a commit only with the next write, but what all stores have from one holder no takeover would drop.
            var inAll = logs.Length > 1 ? logs.Min(one => one?.Epoch == found.Epoch ? one.Log.Last : 0) : 0;
            await foreach (var state in ListAsync(group, cut, found, Math.Max(inAll, found.Log.Committed)).ConfigureAwait(false))
                yield return state;
        }
    }

    private static LostState Describe(GroupId group, StoredCell cell, bool isCommitted)
    {
        var stored = cell.Whole().State;
        var prepared = PreparedState.TryDecode(stored);
        var value = Envelope.Open(prepared?.After ?? stored).State;
        return new(group, cell.Name, cell.Place, StorageForms.HasState(value.Span) ? CellContent.Readable(value) : default, isCommitted)
        {
            Transaction = prepared?.Attempt,
        };
    }

    private async IAsyncEnumerable<LostState> ListAsync(GroupId group, CutGroup cut, Fenced found, long committed)
    {
        var (store, log) = found;
        var tail = log.Entries.Select(entry => (entry.Sequence, Body: CommitBody.Decode(entry.Body))).ToArray();
        var lineage = tail.Aggregate(
            (await store.SettleAsync(group).ConfigureAwait(false)).Lineage, (all, entry) =>
                all.With(entry.Body.Term ?? "", entry.Sequence));
        // After a forced takeover the city may have another history. Any state may differ then.
        var after = cut.Place == 0 || lineage.TermAt(cut.Place) == cut.Term ? cut.Place : 0;
        _groups[group] = (found, after);
        Entries += Math.Max(0, log.Last - after);
        var inLog = tail.Where(entry => entry.Sequence > after).Select(entry => entry.Body.Cell).ToHashSet(StringComparer.Ordinal);
        inLog.Remove(Heartbeat.Cell);
        for (var place = after; place < log.Base;)
        {
            var page = await store.ReadChangesAsync(group, place).ConfigureAwait(false);
            foreach (var cell in page.Cells.Where(cell => !inLog.Contains(cell.Name) && cell.Name != Heartbeat.Cell))
                yield return Describe(group, cell, true);
            place = page.UpTo;
        }

        foreach (var entries in tail.Where(entry => inLog.Contains(entry.Body.Cell)).GroupBy(entry => entry.Body.Cell))
        {
            var cell = entries.Aggregate(
                await store.ReadAsync(group, entries.Key).ConfigureAwait(false), (state, entry) => state.After(entry.Sequence, entry.Body));
            yield return Describe(group, cell, cell.Place <= committed);
        }
    }

    /// <returns>Null if the store has no log of the group.</returns>
    private async Task<Fenced?> FenceAsync(IStrongStore site, GroupId group, CancellationToken cancellationToken)
    {
        var store = (site as ShardedStrongStore)?.For(group) ?? site;
        var life = await (DurableStrongStore.Behind(store)?.IncarnationAsync(cancellationToken)
            ?? store.ProbeAsync(FarPromotion.Nonce, cancellationToken)).ConfigureAwait(false);
        var fence = new StoreRequest(1, StoreRequestKind.Fence, promoted.Authority.Epoch, FarPromotion.Nonce) { StoreIncarnation = life };
        return await store.ExecuteAsync(group, fence, cancellationToken).ConfigureAwait(false) switch
        {
            { Status: LogStatus.Accepted, Log: { } log } => new(new(store, new(life, fence.Epoch, fence.Nonce), cancellationToken), log),
            { Status: LogStatus.OtherIncarnation } => null,
            var refused => throw new ConflictException(
                $"a store refuses the fence of group {group} ({refused.Status}): it is not a store of the lost city."),
        };
    }

    private sealed record Fenced(FarStore Store, LogCopy Log)
    {
        public Epoch Epoch => Log.Entries is [.., var last] ? last.Epoch : Log.BaseEpoch;
    }
}

/// <summary>A state that the city changed after the cut.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Cell">Its grain, a bar, and its name.</param>
/// <param name="Place">The position of its last change.</param>
/// <param name="Value">As the city had it last; empty if it was deleted.</param>
/// <param name="IsCertain">False if that change may not have been committed, or belongs to a transaction that may have aborted.</param>
internal sealed record LostState(GroupId Group, string Cell, long Place, ReadOnlyMemory<byte> Value, bool IsCertain)
{
    /// <summary>The attempt that has prepared the value, if the state has not been written since; else null.</summary>
    public Guid? Transaction { get; init; }
}
