using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>A shift as it is stored, sent and shown.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ShiftDocument
{
    public required string Id { get; set; }

    public required string To { get; set; }

    public MatchDocument? Match { get; set; }

    /// <summary>Percent of the calls after each step.</summary>
    public required IReadOnlyList<int> Share { get; set; }

    public double EverySeconds { get; set; }

    public int Before { get; set; }

    public bool Groups { get; set; }

    public double MaxFailedPercent { get; set; }

    public double MaxMilliseconds { get; set; }

    public double MaxLagSeconds { get; set; }

    public int Step { get; set; }

    public DateTimeOffset Since { get; set; }

    public required ShiftPhase Phase { get; set; }

    public string? Why { get; set; }

    public static ShiftDocument From(TrafficShift shift) => new()
    {
        Id = shift.Id, To = shift.To.Value, Match = MatchDocument.From(shift.Match), Share = shift.Steps,
        EverySeconds = shift.Every.TotalSeconds, Before = shift.Before, Groups = shift.MovesGroups,
        MaxFailedPercent = shift.Limits.FailedPercent, MaxMilliseconds = shift.Limits.Latency.TotalMilliseconds,
        MaxLagSeconds = shift.Limits.Lag.TotalSeconds, Step = shift.Step, Since = shift.Since, Phase = shift.Phase, Why = shift.Why,
    };

    /// <exception cref="InvalidRequestException">A value is invalid.</exception>
    public TrafficShift ToShift() => new()
    {
        Id = Id,
        To = SiteId.TryParse(To, out var to) ? to : throw new InvalidRequestException("shift.to", "it contains an invalid site id."),
        Match = Match?.ToMatch("shift.match") ?? new(),
        Steps = [.. Share],
        Every = Seconds(EverySeconds),
        Before = Before,
        MovesGroups = Groups,
        Limits = ToLimits(MaxFailedPercent, MaxMilliseconds, MaxLagSeconds),
        Step = Step,
        Since = Since,
        Phase = Phase,
        Why = Why,
    };

    public static ShiftLimits ToLimits(double failedPercent, double milliseconds, double lagSeconds) => new()
    {
        FailedPercent = Finite(failedPercent), Latency = TimeSpan.FromMilliseconds(Math.Clamp(Finite(milliseconds), 0, 1e9)),
        Lag = Seconds(lagSeconds),
    };

    public static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(Math.Clamp(Finite(seconds), 0, 1e6));

    /// <summary>The serializer reads "NaN" and "Infinity" but cannot write them: such a policy could be neither stored nor shown.</summary>
    private static double Finite(double number) =>
        double.IsFinite(number) ? number : throw new InvalidRequestException("policy", "a time or a limit is not a finite number.");
}
