using System.Runtime.InteropServices;

namespace ActiveActive.Arbitration;

/// <summary>
/// Which reminders of a group come when, at the silo that holds it. To look costs as much as there is due, however many there are. Not
/// for concurrent use.
/// </summary>
internal sealed class ReminderAgenda
{
    /// <summary>A reminder that could not be handed over comes again after a second, then two, up to this.</summary>
    private const long LongestPause = 60_000;

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _underWay = new(StringComparer.Ordinal);
    private readonly PriorityQueue<(string Key, long At), long> _queue = new();

    /// <summary>When the first one comes; it may have been put off since.</summary>
    public long NextAt => _queue.TryPeek(out _, out var at) ? at : long.MaxValue;

    /// <summary>Places in the queue, those that do not count any more included.</summary>
    public int Awaited => _queue.Count;

    /// <summary>Takes note of what is kept of a reminder now.</summary>
    public void Keep(string key, StrongReminder reminder)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, key, out _);
        // What is kept may still be what another clock wrote; what this one made of it counts here.
        if (entry.Kept != reminder) entry = new(reminder, reminder, reminder.DueAt, 0);
        Await(key, entry.At);
    }

    /// <summary>A reminder as it is stored; null when there is none.</summary>
    public StrongReminder? Find(string key) => _entries.TryGetValue(key, out var entry) ? entry.Kept : null;

    /// <summary>The reminder is not kept any more.</summary>
    public void Forget(string key) => _entries.Remove(key);

    /// <summary>Goes on with the reminders by a clock that did not write them.</summary>
    /// <param name="now">Unix time in milliseconds.</param>
    /// <param name="leaveOut">Told of each reminder whose schedule cannot be followed here, and why. It does not come here.</param>
    /// <returns>Those that have to be kept otherwise: as they are, and as they should be.</returns>
    public IReadOnlyList<(string Key, StrongReminder Kept, StrongReminder Adopted)> Adopt(long now, Action<string, string> leaveOut)
    {
        var changed = new List<(string, StrongReminder, StrongReminder)>();
        foreach (var (key, entry) in _entries.ToArray())
        {
            StrongReminder adopted;
            try
            {
                adopted = ReminderBeat.Adopt(entry.Kept, now);
            }
            catch (InvalidRequestException problem)
            {
                _entries[key] = entry with { At = long.MaxValue };
                leaveOut(key, problem.Message);
                continue;
            }

            if (adopted == entry.Adopted) continue;
            _entries[key] = new(entry.Kept, adopted, adopted.DueAt, 0);
            Await(key, adopted.DueAt);
            if (adopted != entry.Kept) changed.Add((key, entry.Kept, adopted));
        }

        return changed;
    }

    /// <summary>
    /// Takes reminders that come now, the longest due first. They are under way until <see cref="End"/>: a slow grain is not called twice
    /// at once.
    /// </summary>
    /// <param name="now">Unix time in milliseconds.</param>
    /// <param name="most">How many at most.</param>
    public IReadOnlyList<ReminderTick> Take(long now, int most)
    {
        var ticks = new List<ReminderTick>();
        while (ticks.Count < most && _queue.TryPeek(out var next, out var at) && at <= now)
        {
            _queue.Dequeue();
            if (_entries.TryGetValue(next.Key, out var entry) && entry.At == at && _underWay.Add(next.Key))
                ticks.Add(new(next.Key, entry.Kept, entry.Adopted, now));
        }

        return ticks;
    }

    /// <summary>A tick is over.</summary>
    /// <param name="key">The reminder.</param>
    /// <param name="retryFrom">When it did not arrive: the present, from which a pause counts. Null: it is written down.</param>
    public void End(string key, long? retryFrom = null)
    {
        _underWay.Remove(key);
        if (!_entries.TryGetValue(key, out var entry)) return;
        if (retryFrom is { } now && entry.Adopted.DueAt <= now)
            _entries[key] = entry = entry with
            {
                At = now + Math.Min(LongestPause, 1_000L << Math.Min(entry.Failures, 10)),
                Failures = entry.Failures + 1,
            };
        Await(key, entry.At);
    }

    private void Await(string key, long at)
    {
        // Places that do not count any more stay until their time comes, which may be long.
        if (_queue.Count > (2 * _entries.Count) + 1_000)
        {
            _queue.Clear();
            foreach (var (other, entry) in _entries) _queue.Enqueue((other, entry.At), entry.At);
        }

        if (!_underWay.Contains(key)) _queue.Enqueue((key, at), at);
    }

    private readonly record struct Entry(StrongReminder Kept, StrongReminder Adopted, long At, int Failures);
}

/// <summary>A reminder that comes now.</summary>
/// <param name="Key">Which.</param>
/// <param name="Kept">As it is kept.</param>
/// <param name="Reminder">As this silo's clock has it; mostly the same.</param>
/// <param name="Began">The present, in milliseconds of Unix time.</param>
internal readonly record struct ReminderTick(string Key, StrongReminder Kept, StrongReminder Reminder, long Began)
{
    /// <summary>The reminder to store once the tick has arrived; unchanged if it was registered again meanwhile.</summary>
    public StrongReminder After(StrongReminder kept) => kept == Kept || kept == Reminder ? ReminderBeat.Ticked(Reminder, Began) : kept;
}

/// <summary>One reminder as it is kept. Times and durations are in milliseconds, times since 1970 in UTC.</summary>
/// <param name="DueAt">When it comes next.</param>
/// <param name="Period">How often it comes. When <see cref="Cron"/> says that, it is the longest there is, for silos that do not know
/// <see cref="Cron"/>.</param>
/// <param name="DueIn">How long after it was set it comes first: for holders whose clock is behind the one that set it. Null once it has
/// come, and where the first release set it.</param>
/// <param name="First">When it came first; null until it has.</param>
/// <param name="Cron">Its schedule in cron form, instead of a period.</param>
/// <param name="Zone">The time zone of that schedule.</param>
/// <param name="Home">Of a grain with Orleans' own interface for reminders: its site, when it lives in each for itself; empty when it has
/// one owner. Null for a grain with ours.</param>
internal sealed record StrongReminder(
    long DueAt, long Period, long? DueIn = null, long? First = null, string? Cron = null, string? Zone = null, string? Home = null)
{
    public bool HasSameScheduleAs(StrongReminder? other) =>
        other is not null && (Cron, Zone, Period) == (other.Cron, other.Zone, other.Period);
}
