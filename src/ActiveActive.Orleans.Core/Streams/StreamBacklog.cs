using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// The events of one shared stream, with how far its subscribers have come. Used in the stream's turns, by one writer at a time.
/// </summary>
/// <param name="cells">The stream's.</param>
/// <param name="deliveries">Those of all its subscribers, as they change.</param>
/// <param name="maxBytes">What it may keep.</param>
/// <param name="time">The clock.</param>
internal sealed class StreamBacklog(GrainCells cells, IReadOnlyCollection<Delivery> deliveries, long maxBytes, TimeProvider time)
{
    private const string Name = "events";

    private bool _isListed;

    public PagedLog Log { get; } = new(cells, Name);

    /// <summary>As committed.</summary>
    public StreamProgress Progress { get; private set; } = StreamProgress.At(0);

    /// <summary>Whether it may be among the <see cref="BusyStreams"/>.</summary>
    public bool IsBusy { get; set; }

    /// <summary>The share of its room that the slowest subscriber has yet to get, taking all entries for equally large.</summary>
    public double Fill => Log.Head.Bytes < maxBytes / 100 || IsEmpty
        ? 0
        : Math.Min(1, (double)(Log.Head.End - LeastOf(deliveries)) / (Log.Head.End - Log.Head.Start)) * Log.Head.Bytes / maxBytes;

    private bool IsEmpty => Log.Head.Start == Log.Head.End;

    private bool IsSaved => IsEmpty
        || (deliveries.Count == 0 ? Progress.Common == Log.Head.End : deliveries.All(one => one.Position == Progress.Of(one.Subscriber)));

    /// <param name="least">The least position at which a new log may begin.</param>
    public async Task OpenAsync(long least)
    {
        // As in Orleans' memory streams, tokens start from the time. So they keep rising although an idle stream is deleted.
        var other = await Log.OpenAsync(Math.Max(least, time.GetUtcNow().UtcTicks));
        if (other is { Bytes.IsEmpty: false }) throw cells.Unreadable(Name, "it is no log.");
        Progress = other is null ? cells.Decode(Name, Log.Head.Note, StreamProgress.Decode)
            : StreamProgress.At(Log.Head.Start).Under(cells.Epoch);
        IsBusy = _isListed = !IsEmpty;
    }

    /// <exception cref="StrongStateTooLargeException">It can never be stored.</exception>
    public void Require(Publication publication)
    {
        if (publication.Body.Length + sizeof(long) > Log.MaxEntryBytes)
            throw new StrongStateTooLargeException(
                $"an event for {cells.Grain.Key} has {publication.Body.Length} bytes; {Log.MaxEntryBytes} are allowed ({cells.Limit}).");
    }

    /// <returns>How many were new.</returns>
    /// <exception cref="OverloadedException">A subscriber is too far behind.</exception>
    public async Task<int> AppendAsync(IEnumerable<Publication> publications)
    {
        var (next, entries, now) = (Progress, new List<ReadOnlyMemory<byte>>(), time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var (body, read) in publications)
        {
            if (read is not null && next.Has(read)) continue;
            entries.Add(new StreamEntry(now, body).Encode());
            if (read is not null) next = next.With(read);
        }

        if (entries.Count == 0) return 0;
        if (Log.Head.Bytes >= maxBytes) await MakeRoomAsync();
        IsBusy = true;
        if (!_isListed) await BusyStreams.SetAsync(cells, isBusy: true);
        _isListed = true;
        await CommitAsync(entries, next);
        return entries.Count;
    }

    /// <summary>Commits how far the subscribers have come, unless an append has done so.</summary>
    public Task SaveAsync() => IsSaved ? Task.CompletedTask : CommitAsync([], Progress);

    /// <summary>Drops the events that all subscribers have had, once they are older than the retention; and at last the log.</summary>
    public async Task TidyAsync(TimeSpan retention)
    {
        if (!IsBusy) return;
        await SaveAsync();
        var (needed, now, start) = (LeastOf(deliveries), time.GetUtcNow().ToUnixTimeMilliseconds(), Log.Head);
        await Log.TrimAsync((left, page) => IsOneStep(start, left) && page.End <= needed
            && (page.IsGap || now - StreamEntry.Decode(page.Entries[^1]).At >= retention.TotalMilliseconds));
        if (!IsEmpty) return;
        // The other site's reader may bring a hub's events again at any time.
        if (Progress.Taken.Count == 0) await Log.DeleteAsync([]);
        _isListed = false;
        await BusyStreams.SetAsync(cells, isBusy: false);
        IsBusy = false;
    }

    /// <summary>Publishers wait while pages are dropped.</summary>
    private static bool IsOneStep(LogHead before, LogHead left) => left.FirstPage - before.FirstPage < 128;

    private long LeastOf(IEnumerable<Delivery> some) =>
        some.Select(one => Math.Min(one.Position, Progress.Of(one.Subscriber))).DefaultIfEmpty(Log.Head.End).Min();

    private async Task CommitAsync(List<ReadOnlyMemory<byte>> entries, StreamProgress next)
    {
        next = next.With([.. deliveries.Select(one => (one.Subscriber, one.Position))], Log.Head.End)
            .Under(entries.Count > 0 ? cells.Epoch : Progress.Epoch);
        // Subscribers would take new events at the positions of lost ones for repeats. No position has overtaken the time (S29).
        var first = entries.Count > 0 && Progress.MayHaveGoneBack(cells.Epoch) ? time.GetUtcNow().UtcTicks : 0;
        await Log.AppendAsync(entries, next.Encode(), notBefore: first);
        Progress = next;
    }

    /// <summary>A subscriber that is slow holds up the publishers. One that is failing must not, and loses its oldest events.</summary>
    private async Task MakeRoomAsync()
    {
        await SaveAsync();
        var (needed, ofWorking, start) = (LeastOf(deliveries), LeastOf(deliveries.Where(one => !one.IsFailing)), Log.Head);
        await Log.TrimAsync((left, page) =>
            left.Bytes >= maxBytes ? page.End <= ofWorking : page.End <= needed && IsOneStep(start, left) && left.Bytes > maxBytes / 2);
        if (Log.Head.Bytes >= maxBytes)
            throw new OverloadedException(
                $"{deliveries.Where(one => !one.IsFailing).MinBy(one => one.Position)?.Subscriber.Consumer} is {Log.Head.Bytes} bytes "
                + $"behind in stream {cells.Grain.Key} (Streams:MaxBacklogBytes).",
                TimeSpan.FromSeconds(1));
    }
}
