using System.Collections.Concurrent;
using System.Text.Json;
using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Starts, runs and aborts drills, one at a time across the installation.</summary>
internal sealed partial class DrillDesk(
    DrillBoard board, DrillLibrary library, DrillHands hands, DrillFaults faults, GatewaySettings settings, GatewayFiles files,
    PolicyExchange exchange, AdminAddress address, IMultiClusterClient clusters, ITrafficControl traffic, AuditTrail audit,
    DrillVerification verification, DrillNewKeys newKeys, DrillCleanup cleanup, DrillMetrics metrics, TimeProvider time,
    ILogger<DrillDesk> logger)
    : IHostedService, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A lost machine refuses no connection: it is silent. Its callers must not wait longer for that than real ones.</summary>
    private static readonly TimeSpan Connecting = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = logger;
    private readonly string _name = settings.Gateway.Name;
    private readonly CancellationTokenSource _leaving = new();
    private Task _running = Task.CompletedTask;
    private readonly SharedAnswer<DrillListing> _listing = new(time);

    /// <summary>Drills that run here, are about to, or are being rolled back here.</summary>
    public ConcurrentDictionary<string, bool> Own { get; } = new(StringComparer.Ordinal);

    /// <summary>The running drill, the available ones, and earlier reports.</summary>
    public Task<DrillListing> ListAsync(CancellationToken stop) => _listing.GetAsync(ListAsync, stop);

    private async Task<DrillListing> ListAsync()
    {
        var now = time.GetUtcNow();
        var (known, problems) = library.Read();
        ListedDrill[] drills =
        [
            .. known.Select(d => new ListedDrill(
                d.Key, d.Value.TryGetProperty("about", out var about) && about.ValueKind == JsonValueKind.String ? about.GetString()! : "",
                settings.Drills.Schedule.Where(s => s.Drill == d.Key).Select(s => s.Next(now)).Min())),
        ];
        try
        {
            var state = (await board.ReadAsync(CancellationToken.None)).State;
            var reports = await board.ReportsAsync(CancellationToken.None);
            return new DrillListing(state.Run, drills, [.. reports.Select(Listed)], problems) { Asks = state.Asks };
        }
        catch (ArbiterUnreachableException error)
        {
            return new DrillListing(null, drills, [], problems, error.Message);
        }
    }

    /// <summary>Without its details, but with the verdicts on all data.</summary>
    private static DrillReport Listed(DrillReport report) =>
        report with { Events = [], Calls = [], Verdicts = [.. report.Verdicts.Where(v => v.Result is not null)] };

    /// <summary>What a drill would do, as a dry run.</summary>
    /// <exception cref="InvalidRequestException">It is invalid.</exception>
    public async Task<DrillPreview> PreviewAsync(DrillRequest asked, CancellationToken stop)
    {
        var (plan, made) = await CheckAsync(asked, stop);
        var waits = TimeSpan.FromTicks(plan.Steps.OfType<WaitStep>().Sum(step => step.Time.Ticks));
        string?[] warnings =
        [
            Elsewhere(plan, made, asked.IsPractice),
            plan.Steps.Any(step => step is FaultStep or ShiftStep or GroupsStep)
                ? null : "it injects no fault and moves nothing, so it proves little.",
            waits < plan.Longest ? null
                : $"it waits for {DurationText.Write(waits)}, but is aborted after {DurationText.Write(plan.Longest)}: raise longest.",
        ];
        return new DrillPreview(plan.Name, [.. plan.Steps.Select(step => step.ToString()!)], [.. warnings.OfType<string>()]);
    }

    /// <summary>The report of a finished drill.</summary>
    /// <param name="id">Its id; <c>last</c> for the newest.</param>
    /// <param name="stop">Cancels it.</param>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task<DrillReport> ReportAsync(string id, CancellationToken stop) =>
        (await board.ReportsAsync(stop)).FirstOrDefault(r => id == "last" || r.Id == id)
        ?? throw new NotFoundException($"there is no report of a drill '{id}'; 'activeactive drill list' shows those that are kept.");

    /// <summary>Starts a drill. It continues even if the requester disconnects.</summary>
    /// <exception cref="InvalidRequestException">It is invalid. Nothing was done.</exception>
    /// <exception cref="ConflictException">It may not begin now, or not here. Nothing was done.</exception>
    public async Task<DrillRun> BeginAsync(DrillRequest asked, string actor, CancellationToken stop)
    {
        var (plan, made) = await CheckAsync(asked, stop);
        if (Elsewhere(plan, made, asked.IsPractice) is { } reason) throw new ConflictException(reason);
        if (settings.Sites.All.Any(site => clusters.Lacks(site, Packages.Drills)))
            throw new ConflictException($"the silos lack the grains that a drill calls: {Packages.Remedy(Packages.Drills)}.");
        if (!asked.IsForced && await hands.MissingAsync(silos: null, stop) is { } missing)
            throw new ConflictException($"the installation is already degraded: {missing}. Fix that first, or start the drill with force.");
        var run = new DrillRun
        {
            Id = Guid.NewGuid().ToString("N")[..8], Drill = plan.Name, About = plan.About, By = actor, Gateway = _name,
            IsPractice = asked.IsPractice, BeganAt = time.GetUtcNow(), Steps = [.. plan.Steps.Select(s => s.ToString()!)],
            Silos = await hands.SilosAsync(stop),
            Shares = plan.Steps.Any(s => s is ShiftStep) ? hands.Shares() : null,
            Groups = plan.Steps.Any(s => s is FaultStep or GroupsStep or ShiftStep { WithGroups: true })
                ? await hands.GroupsAsync(stop)
                : null,
        };
        using var act = audit.Begin(actor, "drill.run", plan.Name, null, run, DrillJson.Default.DrillRun);
        // Before it is recorded, or the watcher would treat it as an orphaned drill.
        Own[run.Id] = true;
        try
        {
            // An attempt whose response was lost may have recorded it.
            await board.ChangeAsync(state => state.Run is { Phase: not DrillPhase.Over } other && other.Id != run.Id
                ? throw new ConflictException($"the drill {other.Drill} runs already, at {other.Gateway}: wait for it, or abort it.")
                : state with { Run = run, Asks = [], Scheduled = asked.Due is { } due ? Dealt(state, due) : state.Scheduled }, stop);
        }
        catch (Exception refused)
        {
            // If it was recorded anyway, it is treated as lost; nothing has been done yet.
            Own.TryRemove(run.Id, out _);
            act.Failed((refused as ActiveActiveException)?.Outcome ?? CallOutcome.Unknown, refused.Message);
            throw;
        }

        act.Done();
        _listing.Outdate();
        _running = Task.Run(() => RunAsync(plan, made, run, _leaving.Token), CancellationToken.None);
        return run;
    }

    /// <summary>
    /// Aborts the running drill on any gateway and restores everything. A second abort during the restore leaves things as they are.
    /// </summary>
    /// <param name="actor">Who asks.</param>
    /// <param name="mayGiveUp">False if the caller may be unaware that somebody else just aborted it.</param>
    /// <param name="stop">Cancels the request.</param>
    /// <exception cref="ConflictException">None runs.</exception>
    public async Task<DrillRun> AbortAsync(string actor, bool mayGiveUp, CancellationToken stop)
    {
        using var act = audit.Begin(actor, "drill.abort", "", null, null, DrillJson.Default.DrillRun);
        // Decided on the first pass: a change whose response was lost is evaluated again, and is not a second abort.
        bool? wasAborted = null;
        try
        {
            var state = await board.ChangeAsync(state =>
            {
                if (state.Run is not { Phase: not DrillPhase.Over } run)
                    throw new ConflictException("no drill runs.");
                wasAborted ??= run.AbortedBy is not null;
                if (run.AbortedBy is null) return state with { Run = run with { AbortedBy = actor } };
                return mayGiveUp && wasAborted.Value && run.Phase == DrillPhase.Restoring
                    ? state with { Run = run with { GivenUpBy = run.GivenUpBy ?? actor } } : state;
            }, stop);
            act.Done(state.Run, DrillJson.Default.DrillRun);
            _listing.Outdate();
            return state.Run!;
        }
        catch (ActiveActiveException refused)
        {
            act.Failed(refused.Outcome, refused.Message);
            throw;
        }
    }

    /// <summary>Records that a client takes a request about a fault, or has carried it out.</summary>
    /// <exception cref="ConflictException">The request is withdrawn, or another client's.</exception>
    public async Task<FaultAsk> AnswerAsync(FaultAnswer answer, string actor, CancellationToken stop)
    {
        using var act = audit.Begin(actor, "drill.fault", answer.Ask, null, null, DrillJson.Default.FaultAsk);
        try
        {
            var asked = (await board.ChangeAsync(state => state.Answering(answer), stop)).Asks.First(ask => ask.Id == answer.Ask);
            act.Done(asked, DrillJson.Default.FaultAsk);
            _listing.Outdate();
            return asked;
        }
        catch (ActiveActiveException refused)
        {
            act.Failed(refused.Outcome, refused.Message);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        // Another gateway restores the world, or this one after a restart: all they need is recorded.
        await _leaving.CancelAsync();
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Dispose() => _leaving.Dispose();

    /// <summary>When each schedule was last dealt with, this one included.</summary>
    public static Dictionary<string, DateTimeOffset> Dealt(DrillState state, (string Name, DateTimeOffset At) due) =>
        new(state.Scheduled) { [due.Name] = due.At };

    /// <summary>Parses a drill and resolves the faults it would inject.</summary>
    /// <exception cref="InvalidRequestException">It is invalid.</exception>
    public async Task<(DrillPlan Plan, IReadOnlyList<DrillFault> Faults)> CheckAsync(DrillRequest asked, CancellationToken stop)
    {
        var site = asked.Site ?? settings.Sites.All.FirstOrDefault(s => s != settings.Sites.Home, settings.Sites.Home);
        var plan = new DrillReader(site, settings.Sites).Read(asked.Drill);
        var made = new List<DrillFault>();
        foreach (var (index, step) in plan.Steps.Index().Where(s => s.Item is FaultStep))
        {
            try
            {
                made.Add(asked.IsPractice || asked.HasClientFaults
                    ? DrillFaults.AsWritten((FaultStep)step) with { IsByClient = asked.HasClientFaults }
                    : await faults.ResolveAsync((FaultStep)step, stop));
                if (!asked.IsPractice) await faults.CheckAsync(made[^1], stop);
            }
            catch (ActiveActiveException error) when (error is InvalidRequestException or ConflictException)
            {
                throw new InvalidRequestException($"steps[{index}].target", error.Message);
            }
        }

        return (plan, made);
    }

    /// <summary>Why another gateway has to run it; null when this one can.</summary>
    public string? Elsewhere(DrillPlan plan, IReadOnlyList<DrillFault> made, bool isPractice) =>
        !isPractice && (plan.LostSites.Contains(settings.Sites.Home.Value)
            || made.Any(f => f.Target == _name || f.Target == $"gateway:{settings.Sites.Home}"))
        ? $"the drill would take down {_name}, which runs it: use another site's gateway, or target another site." : null;

    private async Task RunAsync(DrillPlan plan, IReadOnlyList<DrillFault> made, DrillRun run, CancellationToken leaving)
    {
        LogBegun(run.Drill, run.Id, run.By);
        try
        {
            await using var journal = new DrillJournal(board, run, time);
            using var load = new DrillLoad(
                clusters, Gateways(), new PeerHandler(files.Key, settings.Tls.Own, Connecting),
                new DrillCallers(run.Id, await hands.IsReplicatedAsync(leaving), time), time);
            await using var execution = new DrillExecution(
                plan, made, journal, load, hands, faults, verification, newKeys, cleanup, traffic, time);
            if (await execution.RunAsync(leaving) is { } report) await FinishAsync(report, journal, leaving);
        }
        catch (Exception error)
        {
            // Its record is no longer updated, so it is recovered like that of a dead gateway.
            LogFailed(error, run.Drill, run.Id);
        }
        finally
        {
            Own.TryRemove(run.Id, out _);
        }
    }

    /// <summary>Stores the report and closes the record, however long the arbiter is down.</summary>
    public async Task FinishAsync(DrillReport report, DrillJournal journal, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, journal.TakenOver);
        for (var isKept = false; ; await Task.Delay(Pause, time, either.Token))
        {
            try
            {
                if (!isKept) await board.AddAsync(report, either.Token);
                isKept = true;
                await journal.SaveAsync(run => run with { Phase = DrillPhase.Over, Outcome = report.Outcome }, either.Token);
                break;
            }
            catch (ArbiterUnreachableException)
            {
                // The drill is over only once that is visible to all.
            }
        }

        metrics.Over(report);
        LogOver(report.Drill, report.Id, report.Outcome, report.Why);
    }

    /// <summary>This gateway first, then those that answer it.</summary>
    private IReadOnlyList<DrillGateway> Gateways() =>
    [
        new(_name, settings.Sites.Home.Value, address.Url),
        .. exchange.Peers.Where(p => p is { Reachable: true, Report: not null })
            .Select(p => new DrillGateway(p.Report!.Name, p.Report.Site, p.Url)),
    ];

    [LoggerMessage(1, LogLevel.Information, "drill {Drill} ({Id}) begins, for {By}")]
    private partial void LogBegun(string drill, string id, string by);

    [LoggerMessage(2, LogLevel.Information, "drill {Drill} ({Id}) is over: {Outcome} {Why}")]
    private partial void LogOver(string drill, string id, DrillOutcome outcome, string why);

    [LoggerMessage(3, LogLevel.Error, "drill {Drill} ({Id}) failed; the first gateway that finds its record stale will restore everything")]
    private partial void LogFailed(Exception error, string drill, string id);
}

/// <summary>A request for a drill.</summary>
/// <param name="Drill">The drill as it is written.</param>
/// <param name="Site">The target site; null: one other than the gateway's own.</param>
/// <param name="IsPractice">Whether faults are left out.</param>
/// <param name="IsForced">Whether it starts even if something is already missing.</param>
/// <param name="Due">The schedule that triggered it, and when it was due; null if unscheduled.</param>
internal sealed record DrillRequest(
    JsonElement Drill, SiteId? Site, bool IsPractice, bool IsForced, (string Name, DateTimeOffset At)? Due = null)
{
    /// <summary>Whether the client that asks begins and ends the faults.</summary>
    public bool HasClientFaults { get; init; }
}
