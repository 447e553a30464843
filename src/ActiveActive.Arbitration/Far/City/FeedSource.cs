using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Answers the far site's requests for the groups that this silo holds. Thread-safe.</summary>
internal sealed class FeedSource(IOwnership engine, FarSiteOptions options)
{
    /// <exception cref="ActiveActiveException">The store did not answer, or a hold has ended.</exception>
    public async Task<FeedAnswer> AnswerAsync(FeedRequest request) => request.Kind switch
    {
        FeedKind.Probe => ForEachServed((_, _) => 0),
        FeedKind.Pause => ForEachServed((held, now) =>
        {
            held.Holder.PauseCommits(request.Cut, now + options.LongestPause);
            return held.Holder.Last;
        }),
        FeedKind.Resume => await ResumeAsync(request.Cut).ConfigureAwait(false),
        FeedKind.Entries => await ReadEntriesAsync(request).ConfigureAwait(false),
        FeedKind.Changes => new([], await ReadChangesAsync(request.Wants[0]).ConfigureAwait(false)),
        _ => throw new InvalidRequestException("kind", $"a holder is not asked for {request.Kind}."),
    };

    private FeedAnswer ForEachServed(Func<HeldGroup, MonotonicTime, long> place) => engine.Change(silo => new FeedAnswer(
    [
        .. silo.Held.Values.Where(held => silo.Machine.Serves(held.Group, silo.Now))
            .Select(held => new GroupSlice(held.Group, held.Holder.Epoch, place(held, silo.Now))),
    ]));

    private async Task<FeedAnswer> ResumeAsync(long cut)
    {
        var (slices, commits) = (new List<GroupSlice>(), new List<Task>());
        engine.Step(silo =>
        {
            var now = silo.Now;
            foreach (var held in silo.Held.Values)
            {
                // Without the lease, or in a handover, another holder may have committed more.
                if (held.Holder.ResumeCommits(cut, now) is not { } place || !silo.Machine.Serves(held.Group, now)) continue;
                slices.Add(new(held.Group, held.Holder.Epoch, place));
                commits.Add(held.WhenCommitted(place));
            }
        });
        await Task.WhenAll(commits).ConfigureAwait(false);
        return new(slices);
    }

    private async Task<FeedAnswer> ReadEntriesAsync(FeedRequest request)
    {
        await Task.WhenAll(request.Wants.Select(want => LearnTermAsync(want.Group))).ConfigureAwait(false);
        var (slices, bytes) = (new List<GroupSlice>(), 0L);
        engine.Change(silo =>
        {
            var now = silo.Now;
            foreach (var want in request.Wants)
            {
                if (silo.Held.GetValueOrDefault(want.Group) is not { } held || held.Holder.Epoch != want.Epoch) continue;
                var entries = held.Tail.EntriesAfter(want.After, want.Term, want.UpTo);
                if (entries is not null) held.Far.OnWanted(want.After, now);
                if (entries is not null && want.Kept >= 0) held.Far.OnKept(want.Kept, now - request.Age);
                slices.Add(new(want.Group, want.Epoch, want.UpTo)
                {
                    HasGap = entries is null, Entries = FeedAnswer.Fitting(entries ?? [], ref bytes),
                });
            }
        });

        return new(slices);
    }

    /// <summary>Only the store knows who made the last entry that an earlier holder trimmed.</summary>
    private async Task LearnTermAsync(GroupId group)
    {
        if (engine.FindHeld(group) is not { IsServing: true, Tail: { TermBefore: null, Start: > 0 } } held) return;
        var standing = await engine.Stores.OwnCells!.DescribeAsync(group, held.Source, CancellationToken.None).ConfigureAwait(false);
        if (standing is { IsFormatTwo: true }) held.Tail.OnLineage(standing.Lineage);
    }

    private async Task<ChangePage?> ReadChangesAsync(GroupWant want)
    {
        if (engine.FindHeld(want.Group) is not { IsServing: true } held) return null;
        engine.Change(silo => held.Far.OnCopied(silo.Now));
        var cells = engine.Stores.OwnCells!;
        if (want.After < 0)
            return await cells.DescribeAsync(want.Group, held.Source, CancellationToken.None).ConfigureAwait(false)
                is { IsSettled: true } standing ? new(standing, 0, [], []) : null;
        var page = await cells.ReadChangesAsync(want.Group, held.Source, want.After, CancellationToken.None).ConfigureAwait(false);
        if (page is { IsLast: true }) engine.Change(silo => held.Far.OnWanted(page.UpTo, silo.Now));
        return page;
    }
}
