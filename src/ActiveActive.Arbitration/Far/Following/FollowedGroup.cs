using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// What one follower has fetched of one group. Nothing here changes the group's cells: only a recorded cut does (S22). Not thread-safe.
/// </summary>
internal sealed class FollowedGroup(GroupId id, FarStore store, ICityFeed city)
{
    private StagedCopy? _copy;
    private long _attempt;
    private bool _isReceiving;
    private string _term = "";

    public GroupId Id => id;

    /// <summary>The store has the city's log up to here, perhaps on top of a copy that is not installed.</summary>
    public long Reach { get; private set; }

    /// <summary>Whether the city's log does not continue at <see cref="Reach"/>.</summary>
    public bool NeedsCopy { get; set; } = true;

    /// <summary>Its part of a cut that ends at <see cref="Reach"/>.</summary>
    public CutGroup Cut => new(Reach, _term, _copy is { } copy ? new(copy.Id, _attempt, copy.Cursor, copy.Term) : null);

    /// <summary>Takes the group from an earlier follower.</summary>
    /// <param name="kept">Its part of the recorded cut, applied; null if there is none.</param>
    public async Task OpenAsync(CutGroup? kept)
    {
        if ((await store.SettleAsync(id).ConfigureAwait(false)).Copy is not null || kept is null) return;
        await store.FenceAsync(id).ConfigureAwait(false);
        (Reach, _term, NeedsCopy) = (kept.Place, kept.Term, false);
    }

    public GroupWant Want(long kept) => new(id, Reach, _term, kept);

    /// <summary>Receives what the store lacks of the city's cells, beside its own.</summary>
    /// <exception cref="CityUnavailableException">It is incomplete; a later call goes on from there.</exception>
    public async Task CopyAsync()
    {
        var standing = await store.SettleAsync(id).ConfigureAwait(false);
        for (var isComplete = false; !isComplete;)
        {
            var page = (await CityUnavailableException.AskAsync(city, new(FeedKind.Changes, [new(id, standing.Copy?.Cursor ?? -1)]))
                .ConfigureAwait(false)).Page ?? throw new CityUnavailableException($"group {id} is not served.");
            // For every page, since another holder with another history may have sent it.
            if (CopyPlan.Choose(standing, page.Source, _attempt + 1) is { } begin)
            {
                _attempt++;
                standing = await store.ChangeAsync(id, begin).ConfigureAwait(false);
                continue;
            }

            var (copy, parts) = (standing.Copy!, GroupCopier.Parts(page));
            foreach (var (index, (cells, batches)) in parts.Index())
                standing = await store.ChangeAsync(id, new ReceiveChanges(
                    copy.Id, index == parts.Count - 1 ? page.UpTo : copy.Cursor, page.Source.Base,
                    page.Source.Lineage.TermAt(page.Source.Base), cells, batches)).ConfigureAwait(false);
            isComplete = page.IsLast;
        }

        _copy = standing.Copy!;
        (Reach, _term, _isReceiving, NeedsCopy) = (_copy.Cursor, _copy.Term, false, false);
    }

    /// <summary>Stores the entries that follow <see cref="Reach"/>.</summary>
    public async Task TakeAsync(IReadOnlyList<LogEntry> entries)
    {
        if (_copy is not null && !_isReceiving)
        {
            await store.BeginReceivingAsync(id, ++_attempt).ConfigureAwait(false);
            _isReceiving = true;
        }

        if (entries is not [.., var last]) return;
        await store.AppendAsync(id, entries).ConfigureAwait(false);
        (Reach, _term) = (last.Sequence, CommitBody.Decode(last.Body).Term ?? Lineage.TermOf(last.Epoch));
    }

    /// <summary>Applies <see cref="Cut"/>, once that is recorded.</summary>
    public async Task ApplyAsync()
    {
        await store.ApplyAsync(id, Cut).ConfigureAwait(false);
        _copy = null;
    }
}

/// <summary>The city did not answer. The follower has changed nothing that it does not know of, and may ask again.</summary>
internal sealed class CityUnavailableException(string message, Exception? inner = null) : Exception(message, inner)
{
    public static async Task<FeedAnswer> AskAsync(ICityFeed city, FeedRequest request)
    {
        try
        {
            return await city.AskAsync(request).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            throw new CityUnavailableException(error.Message, error);
        }
    }
}
