namespace ActiveActive.Traffic;

/// <summary>
/// For each pair of sites, the time up to which all writes that one has acknowledged are known to be at the other, in Unix ms. Polls only
/// while a session needs it. Safe for concurrent use.
/// </summary>
internal sealed class SettledSites(IReadOnlyList<ClusterConnection> clusters, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly long[] _until = new long[clusters.Count * clusters.Count];

    /// <summary>The same on this process's monotonic clock, with the time of the answer. Guarded by the lock.</summary>
    private readonly (long Until, long Answered)?[] _recent = new (long, long)?[clusters.Count * clusters.Count];
    private readonly Task[] _asking = [.. clusters.Select(_ => Task.CompletedTask)];

    /// <summary>What is known at this moment, by pair.</summary>
    public long[] Read()
    {
        var known = new long[_until.Length];
        for (var i = 0; i < known.Length; i++) known[i] = Interlocked.Read(ref _until[i]);
        return known;
    }

    /// <summary>Polls a site until its writes up to a time have reached another, or the wait ends.</summary>
    public async Task WaitAsync(int site, int reader, long at, TimeSpan wait)
    {
        // No site can confirm it before the clock margin has passed.
        if (at + SessionScope.ClockMargin.TotalMilliseconds > (time.GetUtcNow() + wait).ToUnixTimeMilliseconds()) return;
        for (var started = time.GetTimestamp(); !Has(Read(), site, reader, at) && wait > time.GetElapsedTime(started);)
        {
            var left = wait - time.GetElapsedTime(started);
            await Ask(site).WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!Has(Read(), site, reader, at)) await Task.Delay(Pause, time).ConfigureAwait(false);
        }
    }

    /// <summary>Whether a site's writes up to a time have reached another.</summary>
    public bool Has(long[] known, int site, int reader, long at) =>
        reader >= 0 && known[Pair(site, reader)] - (long)SessionScope.ClockMargin.TotalMilliseconds >= at;

    /// <summary>
    /// Each site's staleness at a moment, relative to the others' acknowledged writes; <see cref="TimeSpan.MaxValue"/> if one of them has
    /// never reported.
    /// </summary>
    public TimeSpan[] Ages(long moment)
    {
        var ages = new TimeSpan[clusters.Count];
        lock (_gate)
            for (var site = 0; site < ages.Length; site++)
                for (var other = 0; other < ages.Length; other++)
                {
                    if (other == site) continue;
                    var age = _recent[Pair(other, site)] is { } known ? time.GetElapsedTime(known.Until, moment) : TimeSpan.MaxValue;
                    if (age > ages[site]) ages[site] = age;
                }

        return ages;
    }

    /// <summary>Time since the newest of the answers that <see cref="Ages"/> uses.</summary>
    public TimeSpan SinceAnswered()
    {
        lock (_gate)
            return _recent.Max(r => r?.Answered) is { } answered ? time.GetElapsedTime(answered) : TimeSpan.MaxValue;
    }

    /// <summary>Polls until a site is known to be within a staleness bound, or the wait ends.</summary>
    /// <param name="site">The site.</param>
    /// <param name="moment">The moment from which the bound counts back.</param>
    /// <param name="bound">The staleness allowed.</param>
    /// <param name="wait">How long to wait while another site has it.</param>
    /// <param name="longest">How long to wait while none is known to.</param>
    public async Task WaitAsync(int site, long moment, TimeSpan bound, TimeSpan wait, TimeSpan longest)
    {
        for (var started = time.GetTimestamp(); ;)
        {
            var ages = Ages(moment);
            var left = (ages.Any(age => age <= bound) ? wait : longest) - time.GetElapsedTime(started);
            if (ages[site] <= bound || left <= TimeSpan.Zero) return;
            await Task.WhenAll(Enumerable.Range(0, ages.Length).Select(Ask)).WaitAsync(left, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Ages(moment)[site] > bound) await Task.Delay(Pause, time).ConfigureAwait(false);
        }
    }

    private int Pair(int writer, int reader) => (writer * clusters.Count) + reader;

    private Task Ask(int site)
    {
        lock (_gate) return _asking[site].IsCompleted ? _asking[site] = Task.Run(() => AskAsync(site)) : _asking[site];
    }

    private async Task AskAsync(int site)
    {
        try
        {
            var asked = time.GetTimestamp();
            if (clusters[site].Client is not { } client) return;
            var marks = await Watermarks.AskAsync(client, [.. clusters.Where(c => c != clusters[site]).Select(c => c.Site)])
                .WaitAsync(Patience, time).ConfigureAwait(false);
            foreach (var other in Enumerable.Range(0, clusters.Count).Where(other => other != site))
            {
                var at = Array.FindIndex(marks, mark => mark.Site == clusters[other].Site);
                // A site that does not take part has no writes that this one could lack, unless it runs: it then speaks for itself.
                if (at < 0 && clusters[other].Current is not { Gateways.Connected: > 0 }) NoteRecent(Pair(other, site), asked);
                else if (at >= 0 && marks[at].Time is { } settled) Note(Pair(site, other), settled, asked);
            }
        }
        catch (Exception)
        {
            // Any failure leaves it unknown: the call then goes to the site that has the write, or reports the staleness.
        }
    }

    private void Note(int pair, SettledTime settled, long asked)
    {
        Interlocked.Exchange(ref _until[pair], Math.Max(Interlocked.Read(ref _until[pair]), settled.Until.ToUnixTimeMilliseconds()));
        // A write's time comes from the clock of the silo that made it.
        var age = settled.Age > TimeSpan.Zero ? settled.Age + SessionScope.ClockMargin : TimeSpan.Zero;
        NoteRecent(pair, asked - (long)(age.TotalSeconds * time.TimestampFrequency));
    }

    private void NoteRecent(int pair, long until)
    {
        lock (_gate)
            if (_recent[pair] is not { } known || known.Until < until) _recent[pair] = (until, time.GetTimestamp());
    }
}
