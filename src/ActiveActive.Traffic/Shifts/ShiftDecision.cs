using System.Globalization;

namespace ActiveActive.Traffic;

/// <summary>What is known of the site that a shift moves traffic to.</summary>
/// <param name="IsUp">Whether gateways reach it.</param>
/// <param name="CallsPerSecond">Calls it got lately, from all gateways together.</param>
/// <param name="FailuresPerSecond">Those of them that it failed.</param>
/// <param name="Latency">Their mean duration.</param>
/// <param name="Lag">How far the sites are behind each other; null when that is not known.</param>
/// <param name="AreGroupsMoved">Whether the strong state groups are where this step needs them.</param>
public readonly record struct ShiftSight(
    bool IsUp, double CallsPerSecond, double FailuresPerSecond, TimeSpan Latency, TimeSpan? Lag, bool AreGroupsMoved);

/// <summary>Decides a shift's next step. Pure: the caller acts on the result.</summary>
public static class ShiftDecision
{
    /// <summary>Minimum failure rate that counts: one failure in three calls is just noise.</summary>
    private const double LeastFailuresPerSecond = 0.6;

    /// <summary>Minimum call rate for meaningful latency.</summary>
    private const double LeastCallsPerSecond = 2;

    /// <summary>How long a blocked step may wait, as a multiple of the step interval.</summary>
    private const int Patience = 10;

    private static readonly TimeSpan LeastPatience = TimeSpan.FromMinutes(1);

    /// <summary>The shift as it should be now; the same when nothing is to be done.</summary>
    public static TrafficShift Next(TrafficShift shift, in ShiftSight seen, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(shift);
        if (shift.Phase != ShiftPhase.Running) return shift;
        // A shift away from a site is not rolled back because that site is in trouble.
        if (shift.Steps[Math.Max(shift.Step, 0)] >= shift.Before && Trouble(shift, seen) is { } trouble)
            return shift with { Phase = ShiftPhase.WentBack, Why = trouble, Since = now };
        var lasted = now - shift.Since;
        if (shift.Step >= 0 && lasted < shift.Every) return shift;
        if (Obstacle(shift, seen) is { } obstacle)
        {
            var patience = shift.Every * Patience > LeastPatience ? shift.Every * Patience : LeastPatience;
            return lasted < patience ? shift : shift with { Phase = ShiftPhase.WentBack, Why = obstacle, Since = now };
        }

        return shift.Step + 1 < shift.Steps.Length
            ? shift with { Step = shift.Step + 1, Since = now }
            : shift with { Phase = ShiftPhase.Done, Since = now };
    }

    /// <summary>Why the shift should not start: it would overload the site. Null if it would not, or if loads are unknown.</summary>
    /// <param name="share">Largest extra share of the traffic it will get, 0 to 1.</param>
    /// <param name="busy">How busy the site is, 0 to 1.</param>
    /// <param name="others">How busy the others are.</param>
    /// <param name="limit">How busy it may be; 1 means that no load is too much.</param>
    public static string? Overload(double share, double? busy, IEnumerable<double?> others, double limit)
    {
        if (busy is not { } now || limit >= 1) return null;
        var coming = now + (share * others.Sum(o => o ?? 0));
        return coming <= limit ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"the site is {now:P0} busy and would be {coming:P0}, above {limit:P0}: move less, or use --force.");
    }

    /// <summary>Why it must roll back at once.</summary>
    private static string? Trouble(TrafficShift shift, in ShiftSight seen)
    {
        if (!seen.IsUp) return $"site {shift.To} is down";
        if (seen.FailuresPerSecond >= LeastFailuresPerSecond
            && seen.FailuresPerSecond * 100 > shift.Limits.FailedPercent * seen.CallsPerSecond)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"site {shift.To} fails {seen.FailuresPerSecond / seen.CallsPerSecond:P1} of its calls, more than "
                + $"{shift.Limits.FailedPercent} %");
        return seen.Latency > shift.Limits.Latency && seen.CallsPerSecond >= LeastCallsPerSecond
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"calls to site {shift.To} take {seen.Latency.TotalMilliseconds:0} ms, more than "
                + $"{shift.Limits.Latency.TotalMilliseconds:0} ms")
            : null;
    }

    /// <summary>What the next step waits for.</summary>
    private static string? Obstacle(TrafficShift shift, in ShiftSight seen) =>
        Behind(seen.Lag, shift.Limits) ?? (seen.AreGroupsMoved ? null : "groups of strong state did not move");

    /// <summary>Why this lag between the sites rules out more traffic; null if it does not.</summary>
    internal static string? Behind(TimeSpan? lag, ShiftLimits limits) => lag is not { } behind
        ? "the lag between the sites is unknown"
        : behind <= limits.Lag ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"the sites are {behind.TotalSeconds:0} s behind each other, more than {limits.Lag.TotalSeconds:0} s");
}
