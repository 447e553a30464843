using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Drills.Reports;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Drill state shared by all gateways: one runs at a time. Settable, so that omitted members keep their defaults.</summary>
internal sealed record DrillState
{
    /// <summary>The drill that runs, or ran last; null when there was none.</summary>
    public DrillRun? Run { get; set; }

    /// <summary>When scheduled drills were last due and dealt with, by name.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Scheduled { get; set; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>What clients were asked to do about the faults of <see cref="Run"/>.</summary>
    public IReadOnlyList<FaultAsk> Asks { get; set; } = [];
}

/// <summary>A drill in progress: all that another gateway needs to restore the world if the one running it dies.</summary>
internal sealed record DrillRun
{
    /// <summary>Its id.</summary>
    public required string Id { get; set; }

    /// <summary>Name of the drill.</summary>
    public required string Drill { get; set; }

    /// <summary>What it is for.</summary>
    public string About { get; set; } = "";

    /// <summary>Who asked for it.</summary>
    public string By { get; set; } = "";

    /// <summary>The gateway that runs it, or restores the world afterwards.</summary>
    public required string Gateway { get; set; }

    /// <summary>Whether it skips faults.</summary>
    public bool IsPractice { get; set; }

    /// <summary>When it began, UTC.</summary>
    public DateTimeOffset BeganAt { get; set; }

    /// <summary>Its phase.</summary>
    public DrillPhase Phase { get; set; }

    /// <summary>The step it is at, from 1; 0 before the first.</summary>
    public int Step { get; set; }

    /// <summary>The steps in words.</summary>
    public IReadOnlyList<string> Steps { get; set; } = [];

    /// <summary>Heartbeat: grows while its gateway lives.</summary>
    public long Beat { get; set; }

    /// <summary>Who aborted it; null: nobody.</summary>
    public string? AbortedBy { get; set; }

    /// <summary>Who chose to leave things as they are, as they cannot be restored; null: nobody.</summary>
    public string? GivenUpBy { get; set; }

    /// <summary>Faults that were begun, and may be active.</summary>
    public IReadOnlyList<DrillFault> Faults { get; set; } = [];

    /// <summary>Percent of the traffic that shifts gave to each site before; null when the drill moved none.</summary>
    public IReadOnlyDictionary<string, int>? Shares { get; set; }

    /// <summary>The groups of strong state that each site owned before; null when the drill may have moved none.</summary>
    public IReadOnlyDictionary<string, int[]>? Groups { get; set; }

    /// <summary>How many silos each site had before; null if a gateway of an earlier release began the drill.</summary>
    public IReadOnlyDictionary<string, int>? Silos { get; set; }

    /// <summary>The latest events.</summary>
    public IReadOnlyList<DrillEvent> Events { get; set; } = [];

    /// <summary>Its outcome; null until it is over.</summary>
    public DrillOutcome? Outcome { get; set; }

    /// <summary>The end of a sentence about a restore that was given up: what somebody else has to end.</summary>
    public string Unended() => Faults.Count == 0 ? ""
        : $"; see that these faults are over: {string.Join(", ", Faults.Select(f => $"{f.Kind} {f.Target}").Distinct())}";
}

/// <summary>A drill's phase.</summary>
internal enum DrillPhase
{
    /// <summary>Its steps are running.</summary>
    Running,

    /// <summary>The world is restored.</summary>
    Restoring,

    /// <summary>The writes are compared with the stored state.</summary>
    Checking,

    /// <summary>It is over.</summary>
    Over,
}

/// <summary>A fault as it is begun and ended.</summary>
/// <param name="Kind">What is done.</param>
/// <param name="Target">To what.</param>
/// <param name="Seconds">How long it lasts.</param>
/// <param name="DelayMilliseconds">For a delay: by how much.</param>
internal sealed record DrillFault(string Kind, string Target, double Seconds, double? DelayMilliseconds)
{
    /// <summary>Whether an operator's client begins and ends it.</summary>
    public bool IsByClient { get; init; }
}

/// <summary>Body of <c>GET /admin/drills</c>.</summary>
/// <param name="Run">The drill that runs, or ran last.</param>
/// <param name="Drills">The drills available by name.</param>
/// <param name="Reports">Earlier drills' reports, newest first, without details.</param>
/// <param name="Problems">Files of the installation's own drills that cannot be read, and why.</param>
/// <param name="Unknown">Why the drill state is unknown, so that none can start; null if it is known.</param>
internal sealed record DrillListing(
    DrillRun? Run, IReadOnlyList<ListedDrill> Drills, IReadOnlyList<DrillReport> Reports, IReadOnlyList<string> Problems,
    string? Unknown = null)
{
    /// <summary>What clients were asked to do about the faults of <see cref="Run"/>.</summary>
    public IReadOnlyList<FaultAsk> Asks { get; init; } = [];
}

/// <summary>A drill available by name.</summary>
/// <param name="Name">Its name.</param>
/// <param name="About">What it is for.</param>
/// <param name="Next">Its next scheduled start; null if there is none.</param>
internal sealed record ListedDrill(string Name, string About, DateTimeOffset? Next);

/// <summary>Answer of <c>POST /admin/drills/check</c>: a valid drill.</summary>
/// <param name="Drill">Its name.</param>
/// <param name="Steps">Its steps in words.</param>
/// <param name="Warnings">What its author may not have meant.</param>
internal sealed record DrillPreview(string Drill, IReadOnlyList<string> Steps, IReadOnlyList<string> Warnings);

/// <summary>Serializer contract of drills: camel case, enums by name.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, UseStringEnumConverter = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DrillState))]
[JsonSerializable(typeof(DrillRun))]
[JsonSerializable(typeof(DrillReport))]
[JsonSerializable(typeof(DrillListing))]
[JsonSerializable(typeof(DrillPreview))]
[JsonSerializable(typeof(FaultAsk))]
[JsonSerializable(typeof(List<DrillReport>))]
internal sealed partial class DrillJson : JsonSerializerContext;
