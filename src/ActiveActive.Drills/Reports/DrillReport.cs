using System.Text.Json.Serialization;

namespace ActiveActive.Drills.Reports;

/// <summary>The result of a drill. Members are settable, so those missing from a document keep their defaults.</summary>
internal sealed record DrillReport
{
    /// <summary>Its id.</summary>
    public required string Id { get; set; }

    /// <summary>Name of the drill.</summary>
    public required string Drill { get; set; }

    /// <summary>What it is for.</summary>
    public string About { get; set; } = "";

    /// <summary>Who asked for it.</summary>
    public string By { get; set; } = "";

    /// <summary>The gateway that ran it.</summary>
    public string Gateway { get; set; } = "";

    /// <summary>Whether it was a dry run without the faults.</summary>
    public bool IsPractice { get; set; }

    /// <summary>When it began, UTC.</summary>
    public DateTimeOffset BeganAt { get; set; }

    /// <summary>When the world was restored, UTC.</summary>
    public DateTimeOffset EndedAt { get; set; }

    /// <summary>Its outcome.</summary>
    public DrillOutcome Outcome { get; set; }

    /// <summary>Why it did not pass; empty when it did.</summary>
    public string Why { get; set; } = "";

    /// <summary>What happened, in order.</summary>
    public IReadOnlyList<DrillEvent> Events { get; set; } = [];

    /// <summary>What was measured.</summary>
    public IReadOnlyList<DrillFigure> Figures { get; set; } = [];

    /// <summary>The results of the data checks.</summary>
    public IReadOnlyList<DrillVerdict> Verdicts { get; set; } = [];

    /// <summary>What the drill says nothing about, each with the reason.</summary>
    public IReadOnlyList<string> NotChecked { get; set; } = [];

    /// <summary>Why state of the drill's own grains was left in the stores; empty if it was removed.</summary>
    public string Left { get; set; } = "";

    /// <summary>Calls over time: successes and failures per slice of <see cref="SliceSeconds"/>.</summary>
    public IReadOnlyList<int[]> Calls { get; set; } = [];

    /// <summary>Length of a slice.</summary>
    public double SliceSeconds { get; set; } = 1;
}

/// <summary>The outcome of a drill.</summary>
internal enum DrillOutcome
{
    /// <summary>Every objective was met, and nothing was lost.</summary>
    Passed,

    /// <summary>An objective was missed, an awaited condition never held, or data was lost.</summary>
    Failed,

    /// <summary>It was aborted early, and the world was restored.</summary>
    Aborted,
}

/// <summary>Something that happened.</summary>
/// <param name="Seconds">Since the beginning.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Text">In words.</param>
internal sealed record DrillEvent(double Seconds, DrillEventKind Kind, string Text);

/// <summary>Kinds of drill events.</summary>
internal enum DrillEventKind
{
    /// <summary>A step of the drill.</summary>
    Step,

    /// <summary>A fault began or ended.</summary>
    Fault,

    /// <summary>The installation noticed or decided something.</summary>
    Seen,

    /// <summary>Something went wrong.</summary>
    Trouble,
}

/// <summary>Something that was measured.</summary>
/// <param name="Name">What it is.</param>
/// <param name="Value">How much.</param>
/// <param name="Unit">Its unit, e.g. <c>s</c>.</param>
/// <param name="Objective">The allowed maximum; null if there is no objective.</param>
internal sealed record DrillFigure(string Name, double Value, string Unit, double? Objective = null)
{
    /// <summary>Whether it is within its objective.</summary>
    [JsonIgnore]
    public bool IsMet => !(Value > Objective);
}

/// <summary>What one check says about the data.</summary>
/// <param name="Promise">The guarantee checked.</param>
/// <param name="Violations">How often it was broken.</param>
/// <param name="First">The first few cases, in words.</param>
internal sealed record DrillVerdict(string Promise, int Violations, IReadOnlyList<string> First)
{
    /// <summary>What a verification of all data has found, in words; null for a check of the drill's own callers.</summary>
    public string? Result { get; init; }
}
