using System.ComponentModel;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using Cronos;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Section <c>Drills</c>. All optional; the same at every gateway.</summary>
public sealed class DrillOptions
{
    /// <summary>
    /// Program that injects faults outside a local world. Called with <c>begin</c> or <c>end</c>, the kind and the target; 0 is success.
    /// </summary>
    [Description("program that injects faults outside a local world; called with 'begin' or 'end', the kind and the target")]
    public string FaultCommand { get; set; } = "";

    /// <summary>Folder with the installation's own drills, one JSON file each.</summary>
    [Description("folder with drills of your own, a JSON file each")]
    public string Folder { get; set; } = "";

    /// <summary>Scheduled drills, under any names.</summary>
    [Description("scheduled drills, e.g. Drills:Schedule:weekly:Cron='0 3 * * 2' and …:Drill=site-evacuation")]
    public Dictionary<string, ScheduledDrillOptions> Schedule { get; set; } = [];
}

/// <summary>A scheduled drill.</summary>
public sealed class ScheduledDrillOptions
{
    /// <summary>Cron expression in UTC: minute, hour, day of month, month, day of week.</summary>
    public string Cron { get; set; } = "";

    /// <summary>Name of the drill.</summary>
    public string Drill { get; set; } = "";

    /// <summary>The target site; empty: one other than that of the gateway that starts it.</summary>
    public string Site { get; set; } = "";

    /// <summary>Whether it skips faults.</summary>
    public bool Practice { get; set; }
}

/// <summary>The validated section.</summary>
/// <param name="FaultCommand">The program; null for none.</param>
/// <param name="Folder">The folder; null for none.</param>
/// <param name="Schedule">The scheduled drills.</param>
internal sealed record DrillSettings(string? FaultCommand, string? Folder, IReadOnlyList<ScheduledDrill> Schedule)
{
    /// <summary>Checks.</summary>
    public static DrillSettings Read(DrillOptions options, KnownSites? sites, ConfigurationProblems problems)
    {
        problems.Require(
            options.FaultCommand.Length == 0 || File.Exists(options.FaultCommand), "Drills:FaultCommand", options.FaultCommand,
            "there is no such file; give the program's full path.");
        problems.Require(
            options.Folder.Length == 0 || Directory.Exists(options.Folder), "Drills:Folder", options.Folder, "there is no such folder.");
        var schedule = new List<ScheduledDrill>();
        foreach (var (name, drill) in options.Schedule)
        {
            var key = $"Drills:Schedule:{name}";
            problems.Require(drill.Drill.Length > 0, $"{key}:Drill", drill.Drill, "name a drill; 'activeactive drill list' shows them.");
            problems.Require(
                drill.Site.Length == 0 || sites is null || (SiteId.TryParse(drill.Site, out var site) && sites.Contains(site)),
                $"{key}:Site", drill.Site, $"must be one of {sites}.");
            if (problems.Require(
                CronExpression.TryParse(drill.Cron, out var cron), $"{key}:Cron", drill.Cron,
                "five fields: minute, hour, day of the month, month, day of the week; '0 3 * * 2' is Tuesday, 3:00 UTC."))
                schedule.Add(new ScheduledDrill(name, cron!, drill.Drill, drill.Site.Length == 0 ? null : drill.Site, drill.Practice));
        }

        return new DrillSettings(
            options.FaultCommand.Length == 0 ? null : options.FaultCommand, options.Folder.Length == 0 ? null : options.Folder, schedule);
    }
}

/// <summary>A scheduled drill.</summary>
internal sealed record ScheduledDrill(string Name, CronExpression Cron, string Drill, string? Site, bool IsPractice)
{
    /// <summary>How late it may start; after that it is skipped.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>Its recent due time; null if it is not due.</summary>
    public DateTimeOffset? Due(DateTimeOffset now) =>
        Cron.GetNextOccurrence(now - Grace, TimeZoneInfo.Utc, inclusive: true) is { } at && at <= now ? at : null;

    /// <summary>When it begins next; null when never.</summary>
    public DateTimeOffset? Next(DateTimeOffset now) => Cron.GetNextOccurrence(now, TimeZoneInfo.Utc);
}
