using System.Globalization;
using ActiveActive.Drills.Reports;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>What a drill does, and what has to hold meanwhile and afterwards.</summary>
internal sealed record DrillPlan
{
    /// <summary>Maximum steps.</summary>
    public const int MostSteps = 50;

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>What it is for, in a sentence.</summary>
    public string About { get; init; } = "";

    /// <summary>What has to hold.</summary>
    public DrillObjectives Objectives { get; init; } = new();

    /// <summary>Time after which it aborts.</summary>
    public TimeSpan Longest { get; init; } = TimeSpan.FromMinutes(20);

    /// <summary>Percentage of failed calls within ten seconds at which it aborts; null for no limit.</summary>
    public double? MostFailed { get; init; }

    /// <summary>The steps, one after the other.</summary>
    public required IReadOnlyList<DrillStep> Steps { get; init; }

    /// <summary>Sites that it takes down entirely: it must be run from another site.</summary>
    public IEnumerable<string> LostSites => Steps.OfType<FaultStep>().Where(f => f.Target.StartsWith("site:", StringComparison.Ordinal))
        .Select(f => f.Target["site:".Length..]);
}

/// <summary>One step. Its text is shown to people.</summary>
internal abstract record DrillStep
{
    /// <summary>A duration as people write it.</summary>
    protected static string Text(TimeSpan time) => time.TotalSeconds < 120
        ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.#} s")
        : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0.#} min");
}

/// <summary>Lets callers work for a while.</summary>
internal sealed record WaitStep(TimeSpan Time) : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() => $"wait {Text(Time)}";
}

/// <summary>Begins a fault, and goes on at once.</summary>
/// <param name="Kind">What is done, e.g. <c>kill</c>.</param>
/// <param name="Target">To what: a process by name, or <c>site:</c>, <c>silo:</c>, <c>store:</c>, <c>hub:</c>, <c>arbiter:</c>,
/// <c>gateway:</c> and a site, or <c>link:a-b</c>.</param>
/// <param name="Time">How long it lasts; null: the default, where a duration applies.</param>
/// <param name="Delay">By how much a link is delayed; null for other faults.</param>
internal sealed record FaultStep(string Kind, string Target, TimeSpan? Time, TimeSpan? Delay) : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() => Time is { } time ? $"{Kind} {Target} for {Text(time)}" : $"{Kind} {Target}";
}

/// <summary>Moves traffic in steps, and waits until it has moved.</summary>
/// <param name="To">The site that gets it.</param>
/// <param name="Shares">Percent of the calls after each step.</param>
/// <param name="Every">Shortest time between two steps.</param>
/// <param name="WithGroups">Whether the same share of the groups of strong state goes with it.</param>
/// <param name="Limits">Limits the site must meet; otherwise the traffic rolls back and the drill fails.</param>
internal sealed record ShiftStep(SiteId To, IReadOnlyList<int> Shares, TimeSpan Every, bool WithGroups, ShiftLimits Limits) : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"shift {string.Join(", ", Shares)} % of the traffic{(WithGroups ? " and of strong state" : "")} to site {To}";
}

/// <summary>Hands all groups of strong state over to a site.</summary>
internal sealed record GroupsStep(SiteId To) : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() => $"hand strong state over to site {To}";
}

/// <summary>Undoes the drill's changes so far: faults end, traffic and strong state move back.</summary>
internal sealed record RestoreStep : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() => "put everything back";
}

/// <summary>Waits for a condition; the drill fails if it is not met.</summary>
internal sealed record UntilStep(DrillCondition Condition, TimeSpan Within) : DrillStep
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"wait until {(Condition == DrillCondition.Served ? "all callers are served" : "nothing is missing")}, at most {Text(Within)}";
}

/// <summary>What a drill can wait for.</summary>
internal enum DrillCondition
{
    /// <summary>Callers of every gateway, or of its replacements, get both kinds of write acknowledged.</summary>
    Served,

    /// <summary>Every process is up, and every site has all state.</summary>
    Whole,
}
