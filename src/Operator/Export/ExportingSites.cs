using System.Globalization;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;

namespace ActiveActive.Operator.Export;

/// <summary>One silo of each site, as <c>export</c> drives them.</summary>
internal sealed class ExportingSites
{
    private const int PartsAtOnce = 4;

    /// <summary>A database that is down would otherwise be waited for once for each record.</summary>
    private const int MostFailures = 100;

    private static readonly TimeSpan TellEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    private readonly (AdminClient Silo, Description Of)[] _sites;
    private readonly Screen _screen;
    private readonly Dictionary<string, ILookup<string, ulong>> _disputed = [];
    private long _revision;
    private long _toldAt = TimeProvider.System.GetTimestamp();

    private ExportingSites((AdminClient, Description)[] sites, Screen screen) => (_sites, _screen) = (sites, screen);

    /// <summary>Whether an earlier run had closed the application.</summary>
    public bool WasPaused => _sites[0].Of.Stage == NameOf(ExportStage.Closed);

    public static async Task<ExportingSites> FindAsync(AdminClient[] silos, Screen screen, CancellationToken stop)
    {
        var found = await Task.WhenAll(silos.Select(silo => AskAsync<Description>(silo, HttpMethod.Get, "export", stop)))
            .ConfigureAwait(false);
        return new([.. silos.Zip(found).DistinctBy(site => site.Second.Site)], screen);
    }

    /// <summary>A site that is left out would keep its grains active, and its database old.</summary>
    public void RequireAll()
    {
        if (_sites.SelectMany(site => site.Of.Sites).Except(_sites.Select(site => site.Of.Site)).FirstOrDefault() is { } missing)
            throw new UsageException(
                $"site {missing} would be left out: specify one silo per site with --silo URL,URL. If it is gone for good, remove it "
                + "first with 'activeactive sites remove'.");
    }

    /// <summary>Has each silo find out which of its providers' tables are one, by writing and clearing blank rows.</summary>
    public async Task TryTablesAsync(CancellationToken stop)
    {
        foreach (var (silo, site) in _sites)
        {
            _screen.Line($"site {site.Site}: trying the providers");
            var same = await AskAsync<int>(silo, HttpMethod.Post, "export/trial", stop).ConfigureAwait(false);
            if (same > 0) _screen.Line($"  tables that are also known by another name: {same}");
        }
    }

    /// <summary>Runs a pass that writes nothing. What it finds of the providers' rows holds for the passes that follow.</summary>
    public async Task<ExportTally> PlanAsync(string pass, string doing, CancellationToken stop)
    {
        var tally = new ExportTally();
        _disputed.Clear();
        foreach (var (silo, site) in _sites)
        {
            var rows = new RowLedger();
            await WalkAsync(silo, site, new(pass, doing, tally, rows), stop).ConfigureAwait(false);
            if (rows.Disputed() is { Count: > 0 } disputed) _disputed[site.Site] = disputed;
        }

        // Only the silos can tell whose they are. After a failure, claims are missing.
        return _disputed.Count == 0 || tally.HasFailed
            ? tally : await WalkAsync("plan", "looking at shared and old rows", stop).ConfigureAwait(false);
    }

    /// <summary>Runs one pass over all data. The sites take turns, since they may use one database.</summary>
    public async Task<ExportTally> WalkAsync(string pass, string doing, CancellationToken stop, bool isPartial = false)
    {
        var walk = new Walk(pass, doing, new()) { IsPartial = isPartial };
        foreach (var (silo, site) in _sites) await WalkAsync(silo, site, walk, stop).ConfigureAwait(false);
        return walk.Tally;
    }

    /// <summary>Finds the rows that somebody else has changed since an earlier run of this pause, or that cannot be read now.</summary>
    public async Task<ExportTally> FindChangesAsync(CancellationToken stop)
    {
        var changes = new ExportTally();
        foreach (var line in (await WalkAsync("guard", "looking for writes of plain Orleans", stop).ConfigureAwait(false)).Lines)
            if (line.Fate == ExportLine.Failed)
                changes.Add(line.Site, line);
        return changes;
    }

    /// <summary>Has all of the application's grains save and deactivate, and keeps them so.</summary>
    /// <returns>What may have been lost because it was forced; null if nothing.</returns>
    /// <exception cref="ConflictException">It does not come to rest, and runs again.</exception>
    public async Task<ExportLine?> PauseAsync(bool isForced, CancellationToken stop)
    {
        var (drain, began) = (new Drain(isForced, WasPaused), TimeProvider.System.GetTimestamp());
        for (; ; await Task.Delay(LookEvery, TimeProvider.System, stop).ConfigureAwait(false))
        {
            await SetAsync(drain.Stage, stop).ConfigureAwait(false);
            var all = await SweepAsync(stop).ConfigureAwait(false);
            var (active, waitsFor) = (all.Sum(site => site.Active), FindUnsettled(all));
            var grain = all.OrderByDescending(site => site.Active).ThenByDescending(site => site.Begun).First().Grain ?? "";
            switch (drain.Look(active, all.Sum(site => site.Begun), waitsFor is null, TimeProvider.System.GetElapsedTime(began)))
            {
                case true:
                    return !drain.WasForced ? null : new(
                        ExportLine.Left, "last calls of deactivating grains", 1, grain, "the application was closed while it was in use");
                case false:
                    await ResumeAsync(stop).ConfigureAwait(false);
                    throw new ConflictException(
                        $"the application does not come to rest: {waitsFor ?? $"grains such as {grain} stay in use. Stop their callers"}. "
                        + "Nothing was written, and it runs again.");
            }

            Tell($"  {active:N0} grains are active{(waitsFor is null ? "" : $"; {waitsFor}")}");
        }
    }

    /// <exception cref="ConflictException">It may have written since <see cref="PauseAsync"/>.</exception>
    public async Task RequireStillPausedAsync(CancellationToken stop)
    {
        var all = await SweepAsync(stop).ConfigureAwait(false);
        if ((all.Any(site => site.Active > 0) ? "a grain is active" : FindUnsettled(all)) is { } reason)
            throw new ConflictException($"the application may have written during the export: {reason}. Run it again.");
    }

    /// <summary>Returns once the silos know that they may run again.</summary>
    public async Task ResumeAsync(CancellationToken stop)
    {
        await SetAsync(ExportStage.Over, stop).ConfigureAwait(false);
        await SweepAsync(stop).ConfigureAwait(false);
    }

    private static string NameOf(ExportStage stage) => stage.ToString().ToLowerInvariant();

    private static async Task<T> AskAsync<T>(
        AdminClient silo, HttpMethod method, string path, CancellationToken stop, string? body = null) =>
        (await silo.SendJsonAsync(method, path, body, stop).ConfigureAwait(false)).Deserialize<T>(JsonSerializerOptions.Web)!;

    private Task WalkAsync(AdminClient silo, Description site, Walk walk, CancellationToken stop)
    {
        string[] parts = [.. site.Parts.SelectMany(kind => Enumerable.Range(0, kind.Value), (kind, part) => $"{kind.Key}/{part}")];
        var (done, records, failures) = (0, 0L, 0L);
        _screen.Line($"site {site.Site}: {walk.Doing}");
        return Parallel.ForEachAsync(
            parts, new ParallelOptions { MaxDegreeOfParallelism = PartsAtOnce, CancellationToken = stop }, async (part, token) =>
        {
            var disputed = JsonSerializer.Serialize(_disputed.GetValueOrDefault(site.Site)?[part] ?? []);
            var path = $"export/{walk.Pass}/{part}?partial={walk.IsPartial}";
            for (var query = ""; query is not null && Interlocked.Read(ref failures) < MostFailures;)
            {
                var page = await AskAsync<Page>(silo, HttpMethod.Post, path + query, token, disputed).ConfigureAwait(false);
                walk.Add(site.Site, part, page);
                Interlocked.Add(ref failures, page.Lines.Where(line => line.Fate == ExportLine.Failed).Sum(line => line.Count));
                var sum = Interlocked.Add(ref records, page.Lines.Sum(line => line.Count));
                Tell($"  {sum:N0} records in {Volatile.Read(ref done)} of {parts.Length} parts, {walk.Tally.Written:N0} rows changed");
                query = page.Next is null ? null : $"&after={Uri.EscapeDataString(page.Next)}";
            }

            Interlocked.Increment(ref done);
        });
    }

    private async Task SetAsync(ExportStage stage, CancellationToken stop) =>
        _revision = await AskAsync<long>(_sites[0].Silo, HttpMethod.Put, $"export/pause/{NameOf(stage)}", stop).ConfigureAwait(false);

    private Task<Sweep[]> SweepAsync(CancellationToken stop) =>
        Task.WhenAll(_sites.Select(site => AskAsync<Sweep>(site.Silo, HttpMethod.Post, "export/sweep", stop)));

    private string? FindUnsettled(Sweep[] all) => all.Any(site => site.Revisions is not [var known] || known != _revision)
        ? "a silo does not know of this pause. It has no arbiter or another one, or somebody else runs an export"
        : all.Select(site => site.WaitsFor).FirstOrDefault(reason => reason is not null);

    private void Tell(FormattableString progress)
    {
        var last = Interlocked.Read(ref _toldAt);
        if (TimeProvider.System.GetElapsedTime(last) >= TellEvery
            && Interlocked.CompareExchange(ref _toldAt, TimeProvider.System.GetTimestamp(), last) == last)
            _screen.Line(progress.ToString(CultureInfo.InvariantCulture));
    }

    private sealed record Description(string Site, string[] Sites, Dictionary<string, int> Parts, string Stage);

    private sealed record Sweep(long[] Revisions, long Active, long Begun, string? Grain, string? WaitsFor);

    private sealed record Page(string? Next, int Written, ExportLine[] Lines, Claim[] Claims, ulong[] Found);

    private sealed record Claim(ulong Row, ulong State);

    private sealed record Walk(string Pass, string Doing, ExportTally Tally, RowLedger? Rows = null)
    {
        public bool IsPartial { get; init; }

        public void Add(string site, string part, Page page)
        {
            foreach (var line in page.Lines) Tally.Add(site, line);
            Tally.AddWritten(page.Written);
            foreach (var claim in page.Claims) Rows?.Claim(part, claim.Row, claim.State);
            Rows?.Find(part, page.Found);
        }
    }
}
