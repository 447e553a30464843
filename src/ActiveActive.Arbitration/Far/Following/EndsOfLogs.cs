using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes an ordinary cut of the logs that a promoted far site's holders have left, so that it is never without one (S29).
/// </summary>
internal static class EndsOfLogs
{
    private const string Nonce = "ends";

    /// <summary>The store was in every in-sync set, so its logs are what a takeover would find. Safe to rerun.</summary>
    /// <exception cref="FarStoreRefusedException">Somebody else does the same, or the store has lost data.</exception>
    public static async Task<FarState> CutAsync(IArbiter far, IStrongStore store, FarState state, CancellationToken cancellationToken)
    {
        var records = new FarRecords(far);
        var listed = new SiteChanges((await far.ViewAsync(cancellationToken).ConfigureAwait(false)).Listing);
        var highest = listed.Groups.Select(group => group.Epoch).Append(state.Cut!.Epoch).Max();
        var cut = state.Cut with { Epoch = new(highest.Value + OwnershipRepair.Leap), Nonce = Nonce };
        // First, so that whoever comes next fences above it.
        state = await records.WriteAsync(state, cut, cancellationToken).ConfigureAwait(false);
        var writer = new FarStore(store, new(cut.Incarnation, cut.Epoch, Nonce), cancellationToken);
        var ends = new CutGroup[cut.Groups.Count];
        await FarStore.ForEachAsync(Enumerable.Range(0, ends.Length), async group =>
        {
            var standing = await writer.SettleAsync(new(group)).ConfigureAwait(false);
            var log = await writer.FenceAsync(new(group)).ConfigureAwait(false);
            ends[group] = new(
                log.Last,
                log.Entries is [.., var last] ? CommitBody.Decode(last.Body).Term ?? Lineage.TermOf(last.Epoch)
                    : standing.Lineage.TermAt(log.Base));
        }).ConfigureAwait(false);
        return await records.WriteAsync(state, cut with { Groups = ends, IsAtEnds = false }, cancellationToken).ConfigureAwait(false);
    }
}
