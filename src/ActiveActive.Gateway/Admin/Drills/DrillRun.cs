using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Drills.Reports;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>What all gateways know of drills: one runs at a time. Members are settable, so that what a document leaves out has its default.</summary>
internal sealed record DrillState
{
    /// <summary>The drill that runs, or ran last; null when there was none.</summary>
    public DrillRun? Run { get; set; }

    /// <summary>When scheduled drills were last due and dealt with, by name.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Scheduled { get; set; } = new Dictionary<string, DateTimeOffset>();
}

/// <summary>A drill under way: all that another gateway needs to put the world back when the one that runs it is gone.</summary>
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

    /// <summary>The gateway that runs it, or puts the world back after it.</summary>
    public required string Gateway { get; set; }

    /// <summary>Whether it makes no faults.</summary>
    public bool IsPractice { get; set; }

    /// <summary>When it began, UTC.</summary>
    public DateTimeOffset BeganAt { get; set; }

    /// <summary>How it stands.</summary>
    public DrillPhase Phase { get; set; }

    /// <summary>The step it is at, from 1; 0 before the first.</summary>
    public int Step { get; set; }

    /// <summary>The steps in words.</summary>
    public IReadOnlyList<string> Steps { get; set; } = [];

    /// <summary>Grows while the gateway that runs it lives.</summary>
    public long Beat { get; set; }

    /// <summary>Who wants it to end; null: nobody.</summary>
    public string? AbortedBy { get; set; }

    /// <summary>Who wants things left as they are, since they cannot be put back; null: nobody.</summary>
    public string? GivenUpBy { get; set; }

    /// <summary>Faults that were begun, and may be active.</summary>
    public IReadOnlyList<DrillFault> Faults { get; set; } = [];

    /// <summary>Percent of the traffic that shifts gave to each site before; null when the drill moved none.</summary>
    public IReadOnlyDictionary<string, int>? Shares { get; set; }

    /// <summary>The groups of strong state that each site owned before; null when the drill may have moved none.</summary>
    public IReadOnlyDictionary<string, int[]>? Groups { get; set; }

    /// <summary>What happened last.</summary>
    public IReadOnlyList<DrillEvent> Events { get; set; } = [];

    /// <summary>What became of it; null until it is over.</summary>
    public DrillOutcome? Outcome { get; set; }
}

/// <summary>How a drill stands.</summary>
internal enum DrillPhase
{
    /// <summary>Its steps are made.</summary>
    Running,

    /// <summary>The world is put back.</summary>
    Restoring,

    /// <summary>What was written is compared with what is there.</summary>
    Checking,

    /// <summary>It is over.</summary>
    Over,
}

/// <summary>A fault as it is begun and ended.</summary>
/// <param name="Kind">What is done.</param>
/// <param name="Target">To what.</param>
/// <param name="Seconds">How long it lasts.</param>
/// <param name="DelayMilliseconds">For a delay: by how much.</param>
internal sealed record DrillFault(string Kind, string Target, double Seconds, double? DelayMilliseconds);

/// <summary>Body of <c>GET /admin/drills</c>.</summary>
/// <param name="Run">The drill that runs, or ran last.</param>
/// <param name="Drills">Those that can be asked for by name.</param>
/// <param name="Reports">What became of earlier ones, newest first, without their details.</param>
/// <param name="Problems">Files of the installation's own drills that cannot be read, and why.</param>
/// <param name="Unknown">Why it is not known what runs and what ran, and none can begin; null when it is.</param>
internal sealed record DrillListing(
    DrillRun? Run, IReadOnlyList<ListedDrill> Drills, IReadOnlyList<DrillReport> Reports, IReadOnlyList<string> Problems, string? Unknown = null);

/// <summary>A drill that can be asked for by name.</summary>
/// <param name="Name">Its name.</param>
/// <param name="About">What it is for.</param>
/// <param name="Next">When it begins by itself; null when it does not.</param>
internal sealed record ListedDrill(string Name, string About, DateTimeOffset? Next);

/// <summary>Answer of <c>POST /admin/drills/check</c>: a drill that can work.</summary>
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
[JsonSerializable(typeof(List<DrillReport>))]
internal sealed partial class DrillJson : JsonSerializerContext;
