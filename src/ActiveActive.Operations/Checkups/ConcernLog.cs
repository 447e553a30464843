namespace ActiveActive.Operations;

/// <summary>Turns a process's events and levels into its concerns. Pure and bounded; not thread-safe.</summary>
/// <remarks>Times are durations since any one origin.</remarks>
internal sealed class ConcernLog
{
    /// <summary>Events older than this are over.</summary>
    public static readonly TimeSpan Current = TimeSpan.FromMinutes(1);

    /// <summary>How long events are remembered.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromMinutes(15);

    /// <summary>Subjects of one watch. Further ones are counted with the first, so that their number still shows.</summary>
    internal const int MostSubjects = 16;

    /// <summary>Details may quote a caller's keys, which can be very long.</summary>
    internal const int MostDetailLength = 400;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);

    private readonly Dictionary<EventWatch, Dictionary<string, Events>> _events = [];
    private readonly Dictionary<(LevelWatch Watch, string Subject), (double Level, TimeSpan Since)> _bad = [];

    /// <summary>A detail, cut to its limit.</summary>
    public static string Cut(string detail) => detail.Length <= MostDetailLength
        ? detail : $"{detail[..(MostDetailLength - (char.IsHighSurrogate(detail[MostDetailLength - 1]) ? 1 : 0))]}…";

    /// <summary>Counts events.</summary>
    /// <param name="watch">Their kind.</param>
    /// <param name="subject">Their subject.</param>
    /// <param name="count">How many.</param>
    /// <param name="detail">The latest one in words; null for none.</param>
    /// <param name="now">When.</param>
    public void Count(EventWatch watch, string subject, long count, string? detail, TimeSpan now)
    {
        if (!_events.TryGetValue(watch, out var subjects)) _events[watch] = subjects = new(StringComparer.Ordinal);
        if (!subjects.TryGetValue(subject, out var events))
            events = subjects.Count < MostSubjects ? subjects[subject] = new() : subjects.Values.First();
        events.Add(count, detail is null ? null : Cut(detail), now, watch.Quiet);
    }

    /// <summary>Takes all levels of one moment. One that is no longer reported is no longer bad.</summary>
    public void Measure(IEnumerable<(LevelWatch Watch, string Subject, double Level)> levels, TimeSpan now)
    {
        var bad = levels.Where(l => l.Watch.IsBad(l.Level)).GroupBy(l => (l.Watch, l.Subject), l => l.Level)
            .ToDictionary(same => same.Key, same => same.Max());
        foreach (var over in _bad.Keys.Except(bad.Keys).ToArray()) _bad.Remove(over);
        foreach (var (key, level) in bad) _bad[key] = (level, _bad.TryGetValue(key, out var before) ? before.Since : now);
    }

    /// <summary>The concerns.</summary>
    public List<Concern> Read(TimeSpan now)
    {
        var concerns = new List<Concern>();
        foreach (var ((watch, subject), (level, since)) in _bad)
            if (now - since >= watch.Grace)
                concerns.Add(new(watch.Kind, subject, Words(watch, level, subject), watch.Remedy, IsCurrent: true, now - since));
        foreach (var (watch, subjects) in _events)
            foreach (var (subject, events) in subjects)
            {
                var count = events.Within(Remembered, now);
                if (count == 0) subjects.Remove(subject);
                else if (count >= watch.Least || watch.Least == EventWatch.Never) concerns.Add(Judge(watch, subject, events, now));
            }

        return concerns;
    }

    private static Concern Judge(EventWatch watch, string subject, Events events, TimeSpan now)
    {
        var isNow = !watch.Lasts && now - events.Last <= watch.Quiet && events.Within(Current, now) >= watch.Least;
        var count = events.Within(isNow ? Current : Remembered, now);
        var what = $"{Words(watch, count, subject)} in the last {(isNow ? "minute" : $"{Remembered.TotalMinutes} min")}"
            + (events.Detail is null ? "" : $": {events.Detail}");
        return new(watch.Kind, subject, what, watch.Remedy, isNow || watch.Lasts, now - (isNow ? events.Began : events.Last));
    }

    private static string Words(Watch watch, double amount, string subject) => FormattableString.Invariant(watch.Says(amount, subject));

    /// <summary>The events of one subject, counted in steps.</summary>
    private sealed class Events
    {
        private readonly List<(TimeSpan At, long Count)> _steps = [];

        /// <summary>When they began after the last quiet spell.</summary>
        public TimeSpan Began { get; private set; }

        public TimeSpan Last { get; private set; }

        public string? Detail { get; private set; }

        public void Add(long count, string? detail, TimeSpan now, TimeSpan quiet)
        {
            if (_steps.Count == 0 || now - Last > quiet) Began = now;
            Last = now;
            Detail = detail;
            if (_steps is [.., var newest] && now - newest.At < Step)
            {
                _steps[^1] = (newest.At, newest.Count + count);
                return;
            }

            _steps.RemoveAll(step => now - step.At > Remembered);
            _steps.Add((now, count));
        }

        public long Within(TimeSpan span, TimeSpan now) => _steps.Where(step => now - step.At <= span).Sum(step => step.Count);
    }
}
