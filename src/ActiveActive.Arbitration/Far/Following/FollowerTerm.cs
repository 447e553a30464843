using System.Text;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One follower's time at the far store (S22). Each round stores the entries up to a cut, records the cut, and only then applies it. So
/// whenever the follower or the city dies, the recorded cut can be completed from the far site alone.
/// </summary>
/// <remarks>After any failure but a <see cref="CityUnavailableException"/>, begin a new term. Only reads may be concurrent.</remarks>
internal sealed class FollowerTerm
{
    /// <summary>An unchanged cut is recorded again after so long, so that a promotion can tell its age.</summary>
    private static readonly TimeSpan RecordEvery = TimeSpan.FromSeconds(2);

    /// <summary>The time of an earlier follower's cut is from another silo's clock.</summary>
    private static readonly TimeSpan ClockMargin = TimeSpan.FromMilliseconds(200);

    private readonly FollowerParts _parts;
    private readonly FarRecords _records;
    private readonly FarStore _store;
    private readonly FollowedGroup[] _groups;
    private FarState _state;
    private volatile Shown? _shown;
    private int _tidied;

    private FollowerTerm(FollowerParts parts, FarState state, CancellationToken cancellationToken)
    {
        (_parts, _records, _state) = (parts, new(parts.Arbiters.Far), state);
        _store = new(parts.Store, new(state.Cut!.Incarnation, state.Cut.Epoch, state.Cut.Nonce), cancellationToken);
        _groups = [.. Enumerable.Range(0, parts.Groups).Select(group => new FollowedGroup(new(group), _store, parts.City))];
        if (AgeOf(state.Cut, parts.Time) is not { } age) return;
        _shown = new(parts.Time.GetTimestamp(), age + ClockMargin, new());
        _shown.Applied.SetResult(true);
    }

    /// <summary>The age of the recorded cut; null if there is none.</summary>
    public TimeSpan? Age => _shown?.Age(_parts.Time);

    /// <summary>How many groups still need a copy of their cells.</summary>
    public int Copying => _groups.Count(group => group.NeedsCopy);

    /// <summary>The age of a cut that an earlier follower has recorded, by the wall clock.</summary>
    public static TimeSpan? AgeOf(FarCut? cut, TimeProvider time) =>
        cut is { Groups.Count: > 0 } ? TimeSpan.FromTicks(Math.Max(0, (time.GetUtcNow() - cut.At).Ticks)) : null;

    /// <summary>Completes the recorded cut, and deposes any earlier follower.</summary>
    /// <param name="parts">What it works with.</param>
    /// <param name="state">The far arbiter's records, as just read.</param>
    /// <param name="nonce">Chosen at random.</param>
    /// <param name="cancellationToken">Ends the term.</param>
    /// <exception cref="ActiveActiveException">It cannot begin now.</exception>
    public static async Task<FollowerTerm> BeginAsync(
        FollowerParts parts, FarState state, string nonce, CancellationToken cancellationToken)
    {
        if (state.Authority.State != AuthorityState.City) throw new ConflictException($"site {parts.Site} was promoted.");
        var listing = (await parts.Arbiters.City.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        var highest = RequireFollowable(parts, listing);
        if (await parts.Arbiters.RefuseAsync(cancellationToken).ConfigureAwait(false) is { } mismatch)
            throw new ConflictException(mismatch);
        // A far arbiter that is new must count on from the city's, or nobody would take its promotion for the later word.
        if (new SiteChanges(listing).Authority is { State: AuthorityState.City } ofCity && ofCity.Generation > state.Authority.Generation)
            state = await new FarRecords(parts.Arbiters.Far).WriteAsync(state, ofCity with { IsCopy = false }, cancellationToken)
                .ConfigureAwait(false);
        var life = await parts.Store.ProbeAsync(parts.Silo, cancellationToken).ConfigureAwait(false);
        await MarkAsync(parts, listing, life, cancellationToken).ConfigureAwait(false);
        // Before the first cut: a promotion needs the store's identity.
        await ArbiterMirror.CopyAsync(parts.Arbiters.City, parts.Arbiters.Far, state.AuthorityAt, withGroups: true, cancellationToken)
            .ConfigureAwait(false);
        if (state.Cut is { IsAtEnds: true } left && left.Incarnation == life)
            state = await EndsOfLogs.CutAsync(parts.Arbiters.Far, parts.Store, state, cancellationToken).ConfigureAwait(false);

        // A leap, since the far arbiter may have forgotten earlier followers.
        var cut = new FarCut(life, new(Math.Max(highest.Value, state.Cut?.Epoch.Value ?? 0) + OwnershipRepair.Leap), nonce);
        if (state.Cut is { } before && before.Incarnation == life && before.Groups.Count == parts.Groups
            && await TryCompleteAsync(parts.Store, before, cancellationToken).ConfigureAwait(false))
            cut = cut with { At = before.At, Groups = [.. before.Groups.Select(group => group with { Copy = null })] };
        var term = new FollowerTerm(
            parts, await new FarRecords(parts.Arbiters.Far).WriteAsync(state, cut, cancellationToken)
                .ConfigureAwait(false), cancellationToken);
        await FarStore.ForEachAsync(term._groups, group => group.OpenAsync(cut.Groups.ElementAtOrDefault(group.Id.Value)))
            .ConfigureAwait(false);
        return term;
    }

    /// <summary>Applies a recorded cut under its follower's name.</summary>
    /// <returns>False if the store no longer has it.</returns>
    public static async Task<bool> TryCompleteAsync(IStrongStore store, FarCut cut, CancellationToken cancellationToken)
    {
        var writer = new FarStore(store, new(cut.Incarnation, cut.Epoch, cut.Nonce), cancellationToken);
        try
        {
            await FarStore.ForEachAsync(cut.Groups.Index(), group => writer.ApplyAsync(new(group.Index), group.Item)).ConfigureAwait(false);
            return true;
        }
        catch (FarStoreRefusedException)
        {
            return false;
        }
    }

    /// <summary>Advances to a new cut.</summary>
    /// <returns>False if some groups need a copy first, which the next round makes.</returns>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        await ForEachAsync(_groups.Where(group => group.NeedsCopy), group => group.CopyAsync()).ConfigureAwait(false);
        var (askedAt, at) = (_parts.Time.GetTimestamp(), _parts.Time.GetUtcNow());
        if (!await FetchAsync().ConfigureAwait(false)) return false;
        var before = _state.Cut!;
        FollowedGroup[] changed = [.. _groups.Where(group =>
            group.Cut is var next && (next.Copy is not null || next.Place != before.Groups[group.Id.Value].Place))];
        if (changed.Length > 0 || (at - before.At).Duration() >= RecordEvery)
            _state = await _records.WriteAsync(_state, before with { At = at, Groups = [.. _groups.Select(g => g.Cut)] }, cancellationToken)
                .ConfigureAwait(false);
        var applied = changed.Length > 0 || _shown is null ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _shown.Applied;
        _shown = new(askedAt, TimeSpan.Zero, applied);
        try
        {
            await FarStore.ForEachAsync(changed, group => group.ApplyAsync()).ConfigureAwait(false);
            applied.TrySetResult(true);
            return true;
        }
        finally
        {
            applied.TrySetResult(false);
        }
    }

    /// <summary>Keeps the far arbiter ready to decide.</summary>
    public Task MirrorAsync(CancellationToken cancellationToken) =>
        ArbiterMirror.CopyAsync(_parts.Arbiters.City, _parts.Arbiters.Far, _state.AuthorityAt, withGroups: true, cancellationToken);

    /// <summary>Drops expired results and graves of the next groups in turn. Nobody copies from this store what it has deleted.</summary>
    /// <param name="groups">How many.</param>
    /// <param name="retention">How long results are kept.</param>
    public Task TidyAsync(int groups, TimeSpan retention)
    {
        var tidy = new TidyCells((_parts.Time.GetUtcNow() - retention).ToUnixTimeMilliseconds(), 0, MostGraves: 0);
        GroupId[] due = [.. Enumerable.Range(_tidied, Math.Min(groups, _groups.Length)).Select(n => new GroupId(n % _groups.Length))];
        _tidied = (_tidied + due.Length) % _groups.Length;
        return FarStore.ForEachAsync(due, async group =>
        {
            for (var began = _parts.Time.GetTimestamp(); _parts.Time.GetElapsedTime(began) < RecordEvery / 10;)
                if (!(await _store.ChangeAsync(group, tidy).ConfigureAwait(false)).HasMore) return;
        });
    }

    /// <inheritdoc cref="IFarSiteGrain.ReadAsync"/>
    public async Task<byte[][]?> ReadAsync(GroupId group, string[] cells, TimeSpan bound)
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            if (_shown is not { } shown || shown.Age(_parts.Time) > bound
                || !await shown.Applied.Task.ConfigureAwait(false)) return null;
            var found = await Task.WhenAll(cells.Select(cell => _store.ReadAsync(group, cell))).ConfigureAwait(false);
            // Two cells of different cuts could show half a transaction.
            if (cells.Length == 1 || _shown.Applied == shown.Applied) return [.. found.Select(cell => cell.State.ToArray())];
        }

        return null;
    }

    /// <returns>The highest epoch of any group.</returns>
    private static Epoch RequireFollowable(FollowerParts parts, IReadOnlyList<ArbiterEntry> listing)
    {
        GroupRecord[] groups = [.. new SiteChanges([.. listing]).Groups];
        if (groups.Length != parts.Groups)
            throw new ConflictException($"the city's arbiter has {groups.Length} groups, and Strong:Groups is {parts.Groups}.");
        if (groups.Count(group => group.InSync.Any(member => member.Site == parts.Site)) is > 0 and var own)
            throw new ConflictException(
                $"site {parts.Site} is still in the in-sync sets of {own} groups. If it owns some, run 'activeactive ownership move'.");
        // Otherwise a cut could reach the far arbiter before the rule by which it is grouped (S32).
        if (RecordedAffinity.In(listing).Text is null) throw new ConflictException("no silo of the city has held a group yet.");
        return listing.Any(entry => entry.Key == OwnershipKeys.FormatTwo) ? groups.Max(group => group.Epoch)
            : throw new ConflictException("strong state is still in format 1: every silo of every site needs Strong:Format=2.");
    }

    private static async Task MarkAsync(
        FollowerParts parts, IReadOnlyList<ArbiterEntry> listing, string life, CancellationToken cancellationToken)
    {
        var key = OwnershipKeys.Follower(parts.Site);
        var mark = listing.FirstOrDefault(entry => entry.Key == key) ?? ArbiterEntry.Missing(key);
        if (Encoding.UTF8.GetString(mark.Value.Span) == life) return;
        var change = ArbiterTransaction.Empty.Put(key, mark.Revision, Encoding.UTF8.GetBytes(life));
        if (!(await parts.Arbiters.City.CommitAsync(change, cancellationToken).ConfigureAwait(false)).RequireKnown())
            throw new ConflictException("another follower is beginning.");
    }

    /// <summary>A failure of the store must end the term, even if the city has failed for another group first.</summary>
    private static async Task ForEachAsync(IEnumerable<FollowedGroup> groups, Func<FollowedGroup, Task> act)
    {
        CityUnavailableException? away = null;
        await FarStore.ForEachAsync(groups.ToArray(), async group =>
        {
            try
            {
                if (away is null) await act(group).ConfigureAwait(false);
            }
            catch (CityUnavailableException error)
            {
                away = error;
            }
        }).ConfigureAwait(false);
        if (away is not null) throw away;
    }

    /// <summary>Has the city take a cut, and stores every entry up to it.</summary>
    private async Task<bool> FetchAsync()
    {
        var request = new FeedRequest(FeedKind.Cut, [.. _groups.Select(WantOf)]) { Age = Age ?? TimeSpan.Zero };
        while (request.Wants.Count > 0)
        {
            var answer = await CityUnavailableException.AskAsync(_parts.City, request).ConfigureAwait(false);
            if (answer.FindLacking(request.Wants.Select(want => want.Group)) is { } moved)
                throw new CityUnavailableException($"group {moved} has moved during a cut.");
            foreach (var slice in answer.Slices.Where(slice => slice.HasGap)) _groups[slice.Group.Value].NeedsCopy = true;
            if (Copying > 0) return false;
            await FarStore.ForEachAsync(answer.Slices, slice => _groups[slice.Group.Value].TakeAsync(slice.Entries)).ConfigureAwait(false);
            if (answer.Slices.FirstOrDefault(slice => _groups[slice.Group.Value].Reach > slice.Place) is { } earlier)
                throw new CityUnavailableException($"the cut of group {earlier.Group} is older than what is here.");
            request = new(FeedKind.Entries, [.. answer.Slices.Where(slice => _groups[slice.Group.Value].Reach < slice.Place)
                .Select(slice => WantOf(_groups[slice.Group.Value]) with { UpTo = slice.Place, Epoch = slice.Epoch })])
            {
                Age = Age ?? TimeSpan.Zero,
            };
        }

        return true;

        GroupWant WantOf(FollowedGroup group) => group.Want(_state.Cut!.Groups.ElementAtOrDefault(group.Id.Value)?.Place ?? -1);
    }

    /// <param name="At">When the last recorded cut was asked for, or found.</param>
    /// <param name="AgeThen">How old it was then.</param>
    /// <param name="Applied">Says whether the cells have it. Replaced before any cell changes.</param>
    private sealed record Shown(long At, TimeSpan AgeThen, TaskCompletionSource<bool> Applied)
    {
        public TimeSpan Age(TimeProvider time) => AgeThen + time.GetElapsedTime(At);
    }
}

/// <summary>What a follower works with.</summary>
/// <param name="Site">The far site.</param>
/// <param name="Silo">The follower's silo.</param>
/// <param name="Groups">The number of groups.</param>
/// <param name="Arbiters">Both arbiters.</param>
/// <param name="Store">The far store.</param>
/// <param name="City">The holders.</param>
/// <param name="Time">The clock.</param>
internal sealed record FollowerParts(
    SiteId Site, string Silo, int Groups, ArbiterPair Arbiters, IStrongStore Store, ICityFeed City, TimeProvider Time);
