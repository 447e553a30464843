using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.History;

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
