using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>
/// Advances shifts. Every gateway does so for each step: the first in name order acts, and the others only if it has not, so a shift
/// outlives the gateway that began it.
/// </summary>
internal sealed partial class ShiftDriver(
    PolicyKeeper policies, TrafficWatch watch, IMultiClusterClient clusters, OwnershipSites ownership, TimeProvider time,
    ILogger<ShiftDriver> logger) : BackgroundService
{
    private const int MostDue = 100;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>How much longer the next gateway in the order waits.</summary>
    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(2);

    /// <summary>How long after a rollback groups are still moved back: later, somebody may have moved them on purpose.</summary>
    private static readonly TimeSpan ReturnsWithin = TimeSpan.FromMinutes(10);

    private readonly ILogger _logger = logger;

    /// <summary>When each pending action became due.</summary>
    private readonly Dictionary<string, long> _due = new(StringComparer.Ordinal);

    /// <summary>Shifts whose groups have moved back.</summary>
    private readonly HashSet<string> _returned = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new Periodic(Period, time) { OnError = error => LogNotCarriedOn(error.Message) }.RunAsync(TickAsync, stoppingToken);

    private async Task TickAsync(CancellationToken stop)
    {
        if (policies.Policy.Shift is { Phase: ShiftPhase.Running } running) await CarryOnAsync(running, stop);
        else if (policies.Policy.Shift is { Phase: ShiftPhase.WentBack, MovesGroups: true } back && !_returned.Contains(back.Id)
            && time.GetUtcNow() - back.Since < ReturnsWithin && await MoveGroupsAsync(back, stop)) _returned.Add(back.Id);
    }

    private async Task CarryOnAsync(TrafficShift shift, CancellationToken stop)
    {
        var next = ShiftDecision.Next(shift, await LookAsync(shift, stop), time.GetUtcNow());
        if (next == shift || !IsMyTurn($"{shift.Id}/{shift.Step}/go on")) return;
        await policies.ChangeAsync(
            $"shift:{shift.Id}", "traffic.shift", $"{next.To} {next.Share} %",
            policy => policy.Shift is { } now && now.Id == shift.Id && now.Step == shift.Step && now.Phase == shift.Phase
                ? next.In(policy) : policy, stop);
        LogStep(shift.Id, next.To, next.Share, next.Phase, next.Why);
    }

    /// <summary>Whether the gateways ahead of this one have had time to do what is due.</summary>
    private bool IsMyTurn(string due)
    {
        if (_due.Count > MostDue) _due.Clear();
        if (!_due.TryGetValue(due, out var since)) _due[due] = since = time.GetTimestamp();
        return time.GetElapsedTime(since) >= watch.Before * TurnTime;
    }

    /// <summary>A site that is down has nothing to wait for.</summary>
    private async Task<ShiftSight> LookAsync(TrafficShift shift, CancellationToken stop) => watch.CallsOf(
        shift.To,
        await watch.LagAsync([.. clusters.Traffic.Sites.Where(s => s.Health != SiteHealth.Down).Select(s => s.Site)], stop),
        areGroupsMoved: !shift.MovesGroups || await MoveGroupsAsync(shift, stop));

    /// <summary>Gives the site the same share of the groups, lowest numbers first; returns whether it owns them.</summary>
    private async Task<bool> MoveGroupsAsync(TrafficShift shift, CancellationToken stop)
    {
        var (records, _) = await ownership.RecordsAsync(stop);
        var share = (int)Math.Ceiling(records.Count * shift.Share / 100.0);
        var coming = records.Take(share).Where(r => r.OwnerSite != shift.To).Select(r => r.Group.Value).ToArray();
        // Groups beyond the share go home, unless this site is their home.
        var going = records.Skip(share).Where(r => r.OwnerSite == shift.To && r.PreferredSite != shift.To).ToLookup(r => r.PreferredSite);
        if (coming.Length == 0 && going.Count == 0) return true;
        if (!IsMyTurn($"{shift.Id}/{shift.Step}/{shift.Phase}/groups")) return false;
        var moves = new List<OwnershipMoves>();
        if (coming.Length > 0) moves.Add(await ownership.MoveAsync(coming, shift.To, stop));
        foreach (var home in going) moves.Add(await ownership.MoveAsync([.. home.Select(r => r.Group.Value)], home.Key, stop));
        return moves.All(m => m.Items.All(g => g.Moved));
    }

    [LoggerMessage(1, LogLevel.Information, "shift {Id}: site {To} has {Share} %, {Phase} {Why}")]
    private partial void LogStep(string id, SiteId to, int share, ShiftPhase phase, string? why);

    [LoggerMessage(2, LogLevel.Warning, "a traffic shift could not be advanced; retrying: {Reason}")]
    private partial void LogNotCarriedOn(string reason);
}

/// <summary><c>/admin/traffic/shift</c>.</summary>
internal static class ShiftEndpoints
{
    public static void MapShifts(this IEndpointRouteBuilder admin)
    {
        admin.MapPost("/traffic/shift", PostAsync);
        admin.MapDelete("/traffic/shift", StopAsync);
    }

    private static async Task<IResult> PostAsync(
        HttpContext context, KnownSites sites, PolicyKeeper policies, TrafficReader reader, IMultiClusterClient clusters, TimeProvider time)
    {
        var asked = await JsonBody.ReadAsync(context.Request, fields => ShiftRequest.Read(fields, sites, time.GetUtcNow()));
        await BeginAsync(AuditTrail.ActorOf(context), asked, policies, clusters, context.RequestAborted);
        return reader.Answer();
    }

    /// <summary>Begins a shift.</summary>
    /// <exception cref="ConflictException">One is under way, or the site would be too busy.</exception>
    public static Task BeginAsync(
        string actor, ShiftRequest asked, PolicyKeeper policies, IMultiClusterClient clusters, CancellationToken stop) =>
        policies.ChangeAsync(
            actor, asked.IsForced ? "traffic.shift.force" : "traffic.shift", $"{asked.Shift.To}", policy =>
            {
                if (policy.Shift is { Phase: ShiftPhase.Running } running)
                    throw new ConflictException($"traffic is being shifted to site '{running.To}' already: stop that first.");
                var shift = asked.Shift with { Before = TrafficShift.ShareIn(policy, asked.Shift.To, asked.Shift.Match) };
                if (!asked.IsForced && TooBusy(clusters.Traffic, shift) is { } reason) throw new ConflictException(reason);
                return shift.In(policy);
            }, stop);

    private static async Task<IResult> StopAsync(
        HttpContext context, string? back, PolicyKeeper policies, TrafficReader reader, TimeProvider time)
    {
        await policies.ChangeAsync(AuditTrail.ActorOf(context), "traffic.shift.stop", "", policy =>
        {
            if (policy.Shift is not { } shift
                || !(shift.Phase == ShiftPhase.Running || (shift.Phase != ShiftPhase.WentBack && back == "true")))
                throw new ConflictException("no traffic is being shifted.");
            return (shift with
            {
                Phase = back == "true" ? ShiftPhase.WentBack : ShiftPhase.Stopped,
                Since = time.GetUtcNow(),
                Why = "an operator stopped it",
            }).In(policy);
        }, context.RequestAborted);
        return reader.Answer();
    }

    private static string? TooBusy(TrafficSnapshot traffic, TrafficShift shift) => ShiftDecision.Overload(
        Math.Max(0, shift.Steps.Max() - shift.Before) / 100.0, traffic.Sites.First(s => s.Site == shift.To).Busy,
        traffic.Sites.Where(s => s.Site != shift.To).Select(s => s.Busy), traffic.BusyLimit);
}
