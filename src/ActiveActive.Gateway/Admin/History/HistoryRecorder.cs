using System.Collections.Concurrent;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.History;

/// <summary>Takes a sample every ten seconds and keeps a day of them for the console's charts. No decision depends on them.</summary>
internal sealed partial class HistoryRecorder(
    KnownSites sites, TrafficReader traffic, TrafficWatch watch, ReplicationSites replication, DrillBoard drills, GatewayFiles files,
    TimeProvider time, ILogger<HistoryRecorder> logger, ControlClient? control = null) : BackgroundLoop
{
    /// <summary>Slower sources are left out of a sample: samples matter most during an outage.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private readonly ILogger _logger = logger;
    private readonly ConcurrentQueue<Sample> _samples = [];
    private readonly HistoryFile _file = new(files.HistoryFile);
    private readonly MarkFinder _marks = new(time.GetUtcNow());
    private readonly Dictionary<SiteId, LagGauge> _lags = sites.All.ToDictionary(site => site, site => new LagGauge(site));
    private bool _isFileFailing;

    public HistoryDocument Read(TimeSpan span) => HistoryDocument.Of(_samples, time.GetUtcNow(), span);

    /// <summary>Takes one sample. Not for concurrent use.</summary>
    public async Task SampleAsync(CancellationToken stop)
    {
        var now = time.GetUtcNow();
        var calls = sites.All.Select(site => (Site: site, Calls: CallsOf(site))).ToArray();
        var (asked, drill, faults) = (
            TryAsync(replication.ReadAsync(stop), stop), TryAsync(DrillAsync(stop), stop), TryAsync(FaultsAsync(stop), stop));
        var replicated = await asked ?? new(now, []);
        var sample = new Sample(
            now,
            [
                .. calls.Select(of => of.Calls with
                {
                    LagMilliseconds = _lags[of.Site].Look(replicated),
                    Lost = SiteSample.Known(replicated.Sites.FirstOrDefault(s => s.Site == of.Site)?.Report?.LostIfDied),
                }),
            ],
            _marks.Look(now, traffic.Read().Policy, await drill, await faults ?? []));
        Keep(sample);
        UseFile(() => _file.Append(sample));
    }

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        UseFile(() => _file.Read().ForEach(Keep));
        // Sample in the middle of a chart step, so that a late sample still falls in its step.
        var period = Sample.Period.Ticks;
        await Task.Delay(TimeSpan.FromTicks(period - ((time.GetUtcNow().UtcTicks + (period / 2)) % period)), time, stoppingToken);
        using var timer = new PeriodicTimer(Sample.Period, time);
        do
        {
            try
            {
                await SampleAsync(stoppingToken);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotSampled(error); // a chart is no reason to end a gateway
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private void Keep(Sample sample)
    {
        _samples.Enqueue(sample);
        if (_samples.Count > HistoryFile.MostLines) _samples.TryDequeue(out _);
    }

    private SiteSample CallsOf(SiteId site)
    {
        var seconds = (int)Sample.Period.TotalSeconds;
        var seen = watch.ViewsOf(site).Select(view => view.Seen).ToArray();
        return new(
            site.Value,
            seen.Sum(s => s.Calls.Calls.TakeLast(seconds).Sum()) / (double)seconds,
            seen.Sum(s => s.Calls.Failures.TakeLast(seconds).Concat(s.Calls.Rejections?.TakeLast(seconds) ?? []).Sum()) / (double)seconds,
            TrafficWatch.MeanMilliseconds(seen) is { } mean ? Math.Round(mean, 2) : null, null, null);
    }

    private async Task<DrillRun?> DrillAsync(CancellationToken stop) => (await drills.ReadAsync(stop)).State.Run;

    /// <summary>Only a local world has any.</summary>
    private async Task<IReadOnlyList<FaultStatus>> FaultsAsync(CancellationToken stop) =>
        control is null ? [] : await control.GetFaultsAsync(stop);

    private async Task<T?> TryAsync<T>(Task<T> asking, CancellationToken stop)
    {
        try
        {
            return await asking.WaitAsync(Patience, time, stop);
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            return default; // a gap in the chart; the doctor says why
        }
    }

    private void UseFile(Action use)
    {
        try
        {
            use();
            _isFileFailing = false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!_isFileFailing) LogNotKept(files.HistoryFile, error.Message);
            _isFileFailing = true;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The console's charts will not survive a restart, because {File} cannot be used: {Reason}")]
    private partial void LogNotKept(string file, string reason);

    [LoggerMessage(2, LogLevel.Warning, "A sample for the console's charts could not be taken")]
    private partial void LogNotSampled(Exception error);
}

/// <summary>How long one site's writes take to reach the others, between two replication reports.</summary>
/// <remarks>Receivers measure lag on arrival, so their figure freezes exactly when replication stalls. The time since the last arrival is
/// used then.</remarks>
internal sealed class LagGauge(SiteId site)
{
    private readonly Dictionary<(SiteId Receiver, string Type), long> _applied = [];
    private DateTimeOffset? _waitingSince;

    /// <summary>The median of the slowest grain type with arrivals since the last poll, or the backlog's age if greater.</summary>
    /// <remarks>Not the 99th percentile: it covers the last 512 events, and would show an outage long after it ended.</remarks>
    /// <returns>Milliseconds; null when the site did not answer.</returns>
    public long? Look(ReplicationDocument seen)
    {
        long? arrived = null;
        foreach (var receiver in seen.Sites.Select(s => s.Report).OfType<ReplicationReport>())
            foreach (var type in receiver.Received.Where(from => from.Origin == site).SelectMany(from => from.Types))
            {
                // A count that fell means a silo left, not an arrival.
                if (type.Applied > _applied.GetValueOrDefault((receiver.Site, type.Type))) arrived = Math.Max(arrived ?? 0, type.LagP50);
                _applied[(receiver.Site, type.Type)] = type.Applied;
            }

        if (seen.Sites.FirstOrDefault(s => s.Site == site)?.Report is not { } own) return null;
        _waitingSince = own.LostIfDied.Total == 0 ? null : arrived is null ? _waitingSince ?? seen.At : seen.At;
        var waiting = (long)(seen.At - (_waitingSince ?? seen.At)).TotalMilliseconds;
        return Math.Max(Math.Max(arrived ?? 0, own.Outbox.OldestMilliseconds), waiting);
    }
}

/// <summary>Detects, poll by poll, what is in progress. The gateways agree on all of it, so each makes the same marks.</summary>
/// <param name="began">Anything over by then is not marked.</param>
internal sealed class MarkFinder(DateTimeOffset began)
{
    private readonly Dictionary<string, DateTimeOffset> _drained = [];
    private Dictionary<string, Mark> _open = [];
    private DateTimeOffset _looked = began;

    /// <summary>What is in progress, and what has ended since the last poll.</summary>
    public IReadOnlyList<Mark> Look(DateTimeOffset now, PolicyDocument policy, DrillRun? drill, IEnumerable<FaultStatus> faults)
    {
        var (marks, open) = (_open.Values.ToDictionary(mark => mark.Id, mark => mark with { To = now }), new Dictionary<string, Mark>());
        if (drill is not null)
            Add(drill.Id, "drill", drill.Drill + (drill.IsPractice ? " (practice)" : ""), drill.BeganAt, drill.Phase != DrillPhase.Over);
        if (policy.Shift is { } shift) Add(shift.Id, "shift", $"to site {shift.To}", shift.Since, shift.Phase == ShiftPhase.Running);
        foreach (var fault in faults.Where(fault => fault.State != "failed"))
            Add($"{fault.Id} {fault.Since:O}", "fault", $"{fault.Kind} {fault.Target}", fault.Since, fault.State == "active", fault.Until);
        foreach (var site in policy.Failover?.Sites.Where(site => site.Phase != FailoverPhase.Serving) ?? [])
            Add($"{site.Site} {site.Since:O}", "fail-over", $"site {site.Site} {Words(site.Phase)}", site.Since, isOn: true);

        // The policy does not say since when.
        foreach (var site in _drained.Keys.Except(policy.Drained).ToArray()) _drained.Remove(site);
        foreach (var site in policy.Drained) _drained.TryAdd(site, now);
        foreach (var (site, since) in _drained) Add($"{site} {since:O}", "drain", $"site {site}", since, isOn: true);
        (_looked, _open) = (now, open);
        return [.. marks.Values];

        void Add(string id, string kind, string text, DateTimeOffset from, bool isOn, DateTimeOffset? until = null)
        {
            var mark = new Mark($"{kind} {id}", kind, text, from, until < now ? until.Value : now);
            if (isOn) open[mark.Id] = mark;
            if (isOn || from > _looked || marks.ContainsKey(mark.Id)) marks[mark.Id] = mark;
        }
    }

    private static string Words(FailoverPhase phase) => phase switch
    {
        FailoverPhase.LossProposed => "seems lost",
        FailoverPhase.Lost => "is lost",
        FailoverPhase.ReturnProposed => "is ready to return",
        _ => "returns",
    };
}
