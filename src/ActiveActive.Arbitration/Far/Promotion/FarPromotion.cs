using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// Gives all strong state to the far site, as of its last cut. It needs nothing of the city. Safe to rerun after any failure.
/// </summary>
/// <param name="far">The far arbiter.</param>
/// <param name="site">The far site.</param>
/// <param name="leaseSpan">How long a session must be unchanged for its lease to expire.</param>
/// <param name="time">The clock.</param>
internal sealed class FarPromotion(IArbiter far, SiteId site, TimeSpan leaseSpan, TimeProvider time)
{
    /// <summary>Under this name the promotion fences the far store, and later those of the city.</summary>
    public const string Nonce = "promotion";

    /// <summary>The city may have issued epochs that the far arbiter has not heard of.</summary>
    private const long EpochsAhead = 1_000_000;

    private const int Attempts = 20;

    private readonly FarRecords _records = new(far);

    /// <summary>Reads what a promotion would keep. Changes nothing.</summary>
    /// <returns>Records with a consistent cut.</returns>
    /// <exception cref="ActiveActiveException">There is nothing to promote, or the far arbiter does not answer.</exception>
    public async Task<FarState> LookAsync(CancellationToken cancellationToken)
    {
        var state = await _records.ReadAsync(cancellationToken).ConfigureAwait(false);
        var view = await far.ViewAsync(cancellationToken).ConfigureAwait(false);
        if (state.Cut is { } cut && view.MarkOf(StoreLabel.NameOf(site, 0)) != cut.Incarnation && view.NameOf(cut.Incarnation) is { } other)
            throw new ConflictException($"site {site} is not the far site: that is {other.Split('/')[0]}. Nothing was changed.");
        if (state.Authority.State == AuthorityState.Returning && !CityReturn.HasEverything(site, view.Listing))
            throw new ConflictException(
                $"the city is getting strong state back, and site {site} lacks some of it: finish that with 'activeactive far return'.");
        return state.Cut is { Groups.Count: > 0 } ? state : throw new ConflictException(
            "this arbiter knows no consistent copy of strong state: the far site was never filled, or this is not its arbiter. "
            + "Wait for the city, or restore a backup.");
    }

    /// <summary>Refuses if silos of the city renew their sessions. An arbiter that does not answer proves nothing.</summary>
    /// <exception cref="ConflictException">They do.</exception>
    public async Task RequireStoppedAsync(IArbiter city, CancellationToken cancellationToken)
    {
        if (await city.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false) is not { IsAvailable: true } before) return;
        SeenSession[] sessions = [.. new SiteChanges([.. before.Entries]).Sessions.Where(session => session.Site != site)];
        if (sessions.Length == 0) return;
        await Task.Delay(leaseSpan / 2, time, cancellationToken).ConfigureAwait(false);
        if (await city.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false) is { IsAvailable: true } after
            && new SiteChanges([.. after.Entries]).Renewed(sessions) is [_, ..] running)
            throw new ConflictException($"the city is running, with the silos {SiteList.Names(running)}: nothing was changed.");
    }

    /// <summary>Refuses if the far site still gets new cuts, as it does from a city that runs without its arbiter (S6).</summary>
    /// <exception cref="ConflictException">It does.</exception>
    public async Task RequireNoNewCutsAsync(FarCut last, CancellationToken cancellationToken)
    {
        if (time.GetUtcNow() - last.At > 2 * leaseSpan) return;
        // One more cut may have been on its way when the city stopped.
        for (var looks = 0; looks < 2; looks++)
        {
            await Task.Delay(leaseSpan / 2, time, cancellationToken).ConfigureAwait(false);
            if ((await _records.ReadAsync(cancellationToken).ConfigureAwait(false)).Cut is not { } next || next.At == last.At) return;
            last = next;
        }

        throw new ConflictException($"the city is running, and site {site} still follows it: nothing was changed.");
    }

    /// <param name="store">The far store, admitted at the far arbiter.</param>
    /// <param name="by">Who does it.</param>
    /// <param name="reason">Why.</param>
    /// <param name="progress">Receives each next step.</param>
    /// <param name="cancellationToken">Cancels it; strong state then waits for a rerun.</param>
    /// <returns>The cut that is served from now on.</returns>
    /// <exception cref="ActiveActiveException">It is not finished.</exception>
    public async Task<FarCut> RunAsync(
        IStrongStore store, string by, string reason, Action<string> progress, CancellationToken cancellationToken)
    {
        var state = await BeginAsync(store, by, reason, cancellationToken).ConfigureAwait(false);
        var (cut, began) = (state.Cut!, time.GetTimestamp());
        if (state.Authority.State == AuthorityState.Far) return cut;
        var listing = (await far.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        var listed = new SiteChanges([.. listing]);
        if (state.Authority.Epoch == default)
        {
            progress("completing the last cut");
            if (!await FollowerTerm.TryCompleteAsync(store, cut, cancellationToken).ConfigureAwait(false))
            {
                // Nothing was decided under this generation, so a city that returns may go on.
                await _records.WriteAsync(state, state.Authority.Next(AuthorityState.City), cancellationToken).ConfigureAwait(false);
                throw Lost();
            }

            var epoch = new Epoch(listed.Groups.Select(group => group.Epoch).Append(cut.Epoch).Max().Value + EpochsAhead);
            state = await _records.WriteAsync(state, state.Authority with { Epoch = epoch }, cancellationToken).ConfigureAwait(false);
        }

        progress($"opening {cut.Groups.Count} groups for site {site}");
        var writer = new FarStore(store, new(cut.Incarnation, state.Authority.Epoch, Nonce), cancellationToken);
        await FarStore.ForEachAsync(cut.Groups.Index(), group => writer.EndAtAsync(new(group.Index), group.Item.Place))
            .ConfigureAwait(false);
        await OpenAsync(state, listing, cancellationToken).ConfigureAwait(false);
        // A silo that still runs and reaches the far arbiter has stopped renewing by half this time.
        if ((1.5 * leaseSpan) - time.GetElapsedTime(began) is { Ticks: > 0 } left)
        {
            progress($"waiting {left.TotalSeconds:0.0} s for the city's last lease");
            await Task.Delay(left, time, cancellationToken).ConfigureAwait(false);
        }

        var promoted = state.Authority.Next(AuthorityState.Far) with { Fenced = [.. listed.Sites!.Members.Where(s => s != site)] };
        await _records.WriteAsync(state, promoted, cancellationToken).ConfigureAwait(false);
        return cut;
    }

    private ConflictException Lost() => new(
        $"the store of site {site} has lost writes since its last cut, so it has no consistent copy. "
        + "Wait for the city, or restore a backup.");

    /// <summary>From here on no follower records a cut, and silos that hear of it renew no lease.</summary>
    private async Task<FarState> BeginAsync(IStrongStore store, string by, string reason, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var state = await LookAsync(cancellationToken).ConfigureAwait(false);
            if (state.Authority.State is AuthorityState.Promoting or AuthorityState.Far) return state;
            if (await store.ProbeAsync(Nonce, cancellationToken).ConfigureAwait(false) != state.Cut!.Incarnation) throw Lost();
            var begun = state.Authority.Next(AuthorityState.Promoting) with
            {
                Site = site.Value,
                Epoch = default,
                Operator = by,
                Reason = reason,
            };
            try
            {
                if (state.Cut.IsAtEnds || state.Authority.State == AuthorityState.Returning)
                    state = await EndsOfLogs.CutAsync(far, store, state, cancellationToken).ConfigureAwait(false);
                return await _records.WriteAsync(state, begun, cancellationToken).ConfigureAwait(false);
            }
            catch (ActiveActiveException error) when (error is ConflictException or FarStoreRefusedException && attempt < Attempts)
            {
                // The follower has recorded another cut.
            }
        }
    }

    private async Task OpenAsync(FarState state, IReadOnlyList<ArbiterEntry> listing, CancellationToken cancellationToken)
    {
        InSyncMember[] set = [new(site, state.Cut!.Incarnation)];
        foreach (var entries in listing.Where(entry => OwnershipKeys.TryParseGroup(entry.Key, out _)).Chunk(ArbiterLimits.MaxKeys - 1))
        {
            var change = entries.Aggregate(ArbiterTransaction.Empty.Expect(OwnershipKeys.Authority, state.AuthorityAt), (all, entry) =>
                all.Put(entry.Key, entry.Revision, OwnershipRecords.Encode(
                    OwnershipRecords.DecodeGroup(entry.Value.Span).With(set) with { Epoch = state.Authority.Epoch, Holder = null })));
            if (!(await far.CommitAsync(change, cancellationToken).ConfigureAwait(false)).RequireKnown())
                throw new ConflictException("another operator is promoting the far site: try again.");
        }
    }
}
