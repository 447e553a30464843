using System.Collections.Frozen;
using System.Diagnostics.Metrics;

namespace ActiveActive.Operations;

/// <summary>Turns uses near a limit into a metric and a concern. Both end by themselves when such uses do.</summary>
/// <remarks>Only the concern names the grain: as a tag it would make a series of each.</remarks>
internal sealed class LimitLog : ILimitLog
{
    private static readonly FrozenDictionary<DataLimit, EventWatch> WatchOf = DataLimit.All.ToFrozenDictionary(
        limit => limit,
        limit => new EventWatch(
            DataLimit.Kind, (n, setting) => $"came near the limit of {setting} {Watches.Count(n, "time")}", limit.Remedy));

    private readonly Checkup _checkup;
    private readonly RareEvents _near;

    public LimitLog(Checkup checkup, IMeterFactory meters)
    {
        _checkup = checkup;
        _near = new RareEvents(
            meters.Create("ActiveActive.Limits"), "activeactive.limits.near", "{write}", "Writes that needed 80 % of a limit or more.");
        foreach (var limit in DataLimit.All) _near.Expect(Tag(limit));
    }

    /// <inheritdoc/>
    public void Add(DataLimit limit, long used, long most, string user)
    {
        _near.Add(1, Tag(limit));
        // Past the limit, the refusal is the finding. The figures come first: a key may be longer than the detail.
        if (used <= most)
            _checkup.Count(
                WatchOf[limit], limit.Setting,
                FormattableString.Invariant($"{100 * used / most} %, {used:N0} of {most:N0} {limit.Unit}, by {user}"));
    }

    private static KeyValuePair<string, object?> Tag(DataLimit limit) => new("setting", limit.Setting);
}
