using System.Runtime.InteropServices;

namespace ActiveActive.Arbitration;

/// <summary>
/// The schedule of a group's reminders on its holder. A check costs in proportion to the reminders due, not to their total number. Not
/// thread-safe.
/// </summary>
internal sealed class ReminderAgenda
{
    private static readonly Backoff RetryBackoff = Backoff.FromMilliseconds(1_000, 60_000);

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _underWay = new(StringComparer.Ordinal);
    private readonly PriorityQueue<(string Key, long At), long> _queue = new();

    /// <summary>When the first is due; it may have been postponed since.</summary>
    public long NextAt => _queue.TryPeek(out _, out var at) ? at : long.MaxValue;

    /// <summary>Queue entries, including obsolete ones.</summary>
    public int Awaited => _queue.Count;

    /// <summary>Records a reminder's current stored form.</summary>
    public void Keep(string key, StrongReminder reminder)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, key, out _);
        // The stored value may still be from another clock; the locally adjusted one applies here.
        if (entry.Kept != reminder) entry = new(reminder, reminder, reminder.DueAt, 0);
        Await(key, entry.At);
    }

    /// <summary>A reminder as it is stored; null when there is none.</summary>
    public StrongReminder? Find(string key) => _entries.TryGetValue(key, out var entry) ? entry.Kept : null;

    /// <summary>The reminder is no longer stored.</summary>
    public void Forget(string key) => _entries.Remove(key);

    /// <summary>Adopts reminders written by another clock.</summary>
    /// <param name="now">Unix time in milliseconds.</param>
    /// <param name="leaveOut">Gets each reminder whose schedule cannot be evaluated here, and why. It does not fire here.</param>
    /// <returns>The reminders to rewrite, each in its stored and its new form.</returns>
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
    /// Takes due reminders, most overdue first. They are in flight until <see cref="End"/>, so a slow grain is not called twice at once.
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
    /// <param name="retryFrom">If delivery failed, the current time, to back off from. Null: the tick is recorded.</param>
    public void End(string key, long? retryFrom = null)
    {
        _underWay.Remove(key);
        if (!_entries.TryGetValue(key, out var entry)) return;
        if (retryFrom is { } now && entry.Adopted.DueAt <= now)
            _entries[key] = entry = entry with
            {
                At = now + (long)RetryBackoff.After(entry.Failures + 1).TotalMilliseconds,
                Failures = entry.Failures + 1,
            };
        Await(key, entry.At);
    }

    private void Await(string key, long at)
    {
        // Obsolete entries stay queued until they are due, which may take long.
        if (_queue.Count > (2 * _entries.Count) + 1_000)
        {
            _queue.Clear();
            foreach (var (other, entry) in _entries) _queue.Enqueue((other, entry.At), entry.At);
        }

        if (!_underWay.Contains(key)) _queue.Enqueue((key, at), at);
    }

    private readonly record struct Entry(StrongReminder Kept, StrongReminder Adopted, long At, int Failures);
}

/// <summary>A reminder that is due.</summary>
/// <param name="Key">Which.</param>
/// <param name="Kept">As stored.</param>
/// <param name="Reminder">Adjusted to this silo's clock; usually the same.</param>
/// <param name="Began">The present, in milliseconds of Unix time.</param>
internal readonly record struct ReminderTick(string Key, StrongReminder Kept, StrongReminder Reminder, long Began)
{
    /// <summary>The reminder to store once the tick has arrived; unchanged if it was registered again meanwhile.</summary>
    public StrongReminder After(StrongReminder kept) => kept == Kept || kept == Reminder ? ReminderBeat.Ticked(Reminder, Began) : kept;
}

/// <summary>A stored reminder. Times and durations are in milliseconds, times since 1970 in UTC.</summary>
/// <param name="DueAt">When it is next due.</param>
/// <param name="Period">The interval. With <see cref="Cron"/> it is the maximum period, for silos that do not know
/// <see cref="Cron"/>.</param>
/// <param name="DueIn">Delay from registration to the first tick, for holders whose clock lags the registering one. Null once it has fired,
/// or if the first release set it.</param>
/// <param name="First">When it first fired; null until then.</param>
/// <param name="Cron">Its schedule in cron form, instead of a period.</param>
/// <param name="Zone">The time zone of that schedule.</param>
/// <param name="Home">For a grain using Orleans' own reminder interface: its site if it is site-local, empty if it has one owner. Null for
/// a grain using our interface.</param>
internal sealed record StrongReminder(
    long DueAt, long Period, long? DueIn = null, long? First = null, string? Cron = null, string? Zone = null, string? Home = null)
{
    /// <summary>The version in the handle of a reminder that has none.</summary>
    public const int NoVersion = 0;

    /// <summary>
    /// Tells one registration from the next, as Orleans' ETag does. Null if it was imported, or if a silo of 0.3.0 has set or fired it.
    /// </summary>
    public int? Version { get; init; }

    /// <summary>Whether it is known to have been registered again since a handle was made.</summary>
    /// <param name="handle">The handle's version; null if it has none.</param>
    public bool Outdates(int? handle) => Version is not null && handle is not null && Version != handle;

    public bool HasSameScheduleAs(StrongReminder? other) =>
        other is not null && (Cron, Zone, Period) == (other.Cron, other.Zone, other.Period);
}
