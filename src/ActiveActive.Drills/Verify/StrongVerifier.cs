namespace ActiveActive.Drills.Verify;

/// <summary>Has the holders compare every group of strong state, until each has passed what was acknowledged at its first step.</summary>
/// <param name="step">Compares a group after a position.</param>
/// <param name="time">The clock.</param>
internal sealed class StrongVerifier(Func<int, long, CancellationToken, Task<ComparedStep>> step, TimeProvider time)
{
    private const int AtOnce = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>The newest writes stay in the log for this long while a far site lags.</summary>
    private static readonly TimeSpan InLog = TimeSpan.FromSeconds(40);

    private readonly Lock _gate = new();
    private readonly StrongResult _result = new();

    /// <summary>The sites that must be in sync; null for all that should have a copy.</summary>
    public IReadOnlyCollection<string>? Sites { get; init; }

    /// <summary>Compares every group that the sites know.</summary>
    public Task<StrongResult> RunAsync(
        OwnershipDocument ownership, TimeSpan wait, Action<string> progress, CancellationToken cancellationToken) =>
        // Silos without an arbiter do not answer that question.
        ownership is { Groups.Count: 0, Unknown.Count: > 0 }
            ? Task.FromResult(new StrongResult { Skipped = "no silo answers for it, as in an installation without an arbiter" })
            : RunAsync(ownership.Groups.Select(group => group.Group).DefaultIfEmpty(), wait, progress, cancellationToken);

    /// <param name="groups">Their numbers.</param>
    /// <param name="wait">How long a group may be without an owner, or a store out of sync.</param>
    /// <param name="progress">Is told after each step.</param>
    /// <param name="cancellationToken">Stops it.</param>
    public async Task<StrongResult> RunAsync(
        IEnumerable<int> groups, TimeSpan wait, Action<string> progress, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        Cursor[] all = [.. groups.Select(group => new Cursor(group))];
        // A step for each in turn, so that the waits for their newest writes overlap.
        while (_result.Skipped is null && all.Where(cursor => !cursor.IsOver).ToArray() is [_, ..] open)
        {
            if (open.All(cursor => cursor.StuckSince is not null)) await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
            var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
            await Parallel.ForEachAsync(open, options, async (cursor, stop) =>
            {
                await AdvanceAsync(cursor, wait, stop).ConfigureAwait(false);
                lock (_gate)
                    progress(
                        $"strong state: {all.Count(each => each.IsOver)} of {all.Length} groups, {_result.Compared.Values.Sum()} records");
            }).ConfigureAwait(false);
        }

        _result.ElapsedSeconds = Math.Round(time.GetElapsedTime(began).TotalSeconds, 3);
        return _result;
    }

    private async Task AdvanceAsync(Cursor cursor, TimeSpan wait, CancellationToken stop)
    {
        string trouble;
        try
        {
            var done = await step(cursor.Group, cursor.After, stop).ConfigureAwait(false);
            if (done.Behind.Find(site => Sites?.Contains(site) != false) is { } behind)
                trouble = $"the store of site {behind} is not in sync";
            else if (Take(cursor, done)) return;
            else (trouble, wait) = ("its stores do not take the newest writes out of the log", wait + InLog);
        }
        catch (ActiveActiveException old) when (old.Slug == ErrorSlugs.NotFound)
        {
            _result.Skipped = "the gateway runs an earlier release";
            return;
        }
        catch (ActiveActiveException error)
            when (error.Slug is not (ErrorSlugs.InvalidRequest or ErrorSlugs.Unauthorized or ErrorSlugs.Forbidden))
        {
            trouble = error.Message;
        }

        if (time.GetElapsedTime(cursor.StuckSince ??= time.GetTimestamp()) < wait) return;
        cursor.IsOver = true;
        lock (_gate) _result.Uncompared[cursor.Group] = trouble;
    }

    /// <returns>Whether it has come any further.</returns>
    private bool Take(Cursor cursor, ComparedStep done)
    {
        lock (_gate)
        {
            foreach (var (kind, count) in done.Compared) _result.Compared[kind] = _result.Compared.GetValueOrDefault(kind) + count;
            _result.Differences.AddRange(done.Differences.Take(ComparedStep.MostListed - _result.Differences.Count));
            _result.Sites.UnionWith(done.Sites);
            (_result.Differing, _result.Repaired) = (_result.Differing + done.Differing, _result.Repaired + done.Repaired);
            _result.Skipped ??= done.Skipped;
        }

        cursor.Until ??= done.Committed;
        cursor.IsOver = done.IsLast && done.UpTo >= cursor.Until;
        if (done.UpTo <= cursor.After) return cursor.IsOver;
        (cursor.After, cursor.StuckSince) = (done.UpTo, null);
        return true;
    }

    private sealed class Cursor(int group)
    {
        public int Group => group;

        public long After { get; set; }

        public long? Until { get; set; }

        public long? StuckSince { get; set; }

        public bool IsOver { get; set; }
    }
}

/// <summary>What the comparison of strong state has found. The members are those of <see cref="ComparedStep"/>, summed up.</summary>
internal sealed class StrongResult
{
    public SortedSet<string> Sites { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, long> Compared { get; } = StrongKinds.All.ToDictionary(kind => kind, _ => 0L);

    public long Repaired { get; set; }

    public long Differing { get; set; }

    public List<CopyDifference> Differences { get; } = [];

    /// <summary>The groups that could not be compared to their end, with the reason.</summary>
    public SortedDictionary<int, string> Uncompared { get; } = [];

    public string? Skipped { get; set; }

    public double ElapsedSeconds { get; set; }

    public bool HasFailed => Differing > 0 || Uncompared.Count > 0;
}
