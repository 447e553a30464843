using System.Text.Json;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>
/// Parses a drill. An invalid one is rejected up front, with the error's location: mid-drill is no time to find a typo in the last step.
/// </summary>
/// <param name="site">The target site: <c>{site}</c>.</param>
/// <param name="sites">All sites; the first other one is <c>{other}</c>.</param>
internal sealed class DrillReader(SiteId site, KnownSites sites)
{
    private const int LongestName = 60;
    private const int LongestText = 500;

    private static readonly TimeSpan LongestStep = TimeSpan.FromHours(4);

    private static readonly string[] Kinds = ["wait", "fault", "shift", "groups", "restore", "until"];

    private readonly string _other = sites.All.FirstOrDefault(s => s != site, site).Value;

    /// <summary>Reads it.</summary>
    /// <exception cref="InvalidRequestException">It is invalid; the field is the error's location, e.g. <c>steps[2].for</c>.</exception>
    public DrillPlan Read(JsonElement drill) => Object(drill, "", fields =>
    {
        var usual = new DrillPlan { Name = "", Steps = [] };
        return new DrillPlan
        {
            Name = NameOf(fields),
            About = fields.Has("about") ? Text(fields, "about") : "",
            Objectives = fields.Any("objectives") is { } objectives
                ? Object(objectives, "objectives", ReadObjectives)
                : new DrillObjectives(),
            Longest = Time(fields, "longest", TimeSpan.FromSeconds(10), LongestStep) ?? usual.Longest,
            MostFailed = fields.OptionalNumber("mostFailedPercent", 0, 100),
            Steps = ReadSteps(fields),
        };
    });

    /// <summary>Name of a drill.</summary>
    /// <exception cref="InvalidRequestException">It has no valid name.</exception>
    public static string NameOf(JsonFields fields) =>
        fields.String("name") is { Length: > 0 and <= LongestName } name && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
        ? name : throw new InvalidRequestException("name", $"a name has 1 to {LongestName} letters, digits, '-' and '_'.");

    private static DrillObjectives ReadObjectives(JsonFields fields) => new(
        Time(fields, "longestPause", TimeSpan.FromMilliseconds(1), LongestStep),
        Time(fields, "wholeAgain", TimeSpan.FromSeconds(1), LongestStep),
        fields.OptionalNumber("failedPercent", 0, 100));

    private DrillStep[] ReadSteps(JsonFields fields)
    {
        if (fields.Any("steps") is not { ValueKind: JsonValueKind.Array } steps || steps.GetArrayLength() is 0 or > DrillPlan.MostSteps)
            throw new InvalidRequestException("steps", $"steps is an array of 1 to {DrillPlan.MostSteps} steps.{fields.Misspelt("steps")}");
        return [.. steps.EnumerateArray().Select((step, i) => Object(step, $"steps[{i}]", ReadStep))];
    }

    private DrillStep ReadStep(JsonFields fields)
    {
        if (fields.Has("wait")) return new WaitStep(Time(fields, "wait", TimeSpan.Zero, LongestStep)!.Value);
        if (fields.Has("fault")) return ReadFault(fields);
        if (fields.Has("shift"))
            return new ShiftStep(
                Site(fields, "shift"), ReadShares(fields.Any("share")),
                Time(fields, "every", TimeSpan.FromSeconds(1), LongestStep) ?? TimeSpan.FromSeconds(10), Flag(fields, "groups"),
                ReadLimits(fields));
        if (fields.Has("groups")) return new GroupsStep(Site(fields, "groups"));
        if (fields.Has("restore"))
            return Flag(fields, "restore") ? new RestoreStep() : throw new InvalidRequestException("restore", "restore is true.");
        if (!fields.Has("until"))
            throw new InvalidRequestException("wait", $"a step has one of these: {string.Join(", ", Kinds)}.{fields.Misspelt(Kinds)}");
        var condition = Text(fields, "until");
        return new UntilStep(
            condition switch
            {
                "served" => DrillCondition.Served,
                "whole" => DrillCondition.Whole,
                _ => throw new InvalidRequestException("until", $"'{condition}' is no condition; 'served' and 'whole' are."),
            }, Time(fields, "within", TimeSpan.FromSeconds(1), LongestStep) ?? TimeSpan.FromMinutes(5));
    }

    /// <summary>Durations with a unit, as elsewhere; or as numbers, under their names in a request.</summary>
    private static ActiveActive.Traffic.ShiftLimits ReadLimits(JsonFields fields)
    {
        var limits = ShiftRequest.ReadLimits(fields);
        return limits with
        {
            Latency = Time(fields, "maxLatency", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(10)) ?? limits.Latency,
            Lag = Time(fields, "maxLag", TimeSpan.Zero, TimeSpan.FromDays(1)) ?? limits.Lag,
        };
    }

    private FaultStep ReadFault(JsonFields fields)
    {
        var (kind, target) = (Text(fields, "fault"), Text(fields, "target"));
        if (!FaultWords.Kind.IsMatch(kind))
            throw new InvalidRequestException("fault", "a fault is a word such as kill, pause or cut.");
        if (!FaultWords.Target.IsMatch(target))
            throw new InvalidRequestException(
                "target",
                "a target is the name of a process, or as site:a, silo:a, store:a or link:a-b: letters, digits, and . : / @ = , + - _");
        if (target.StartsWith("site:", StringComparison.Ordinal)
            && !(SiteId.TryParse(target["site:".Length..], out var lost) && sites.Contains(lost)))
            throw new InvalidRequestException("target", $"there is no such site; the sites are {sites}.");
        var delay = Time(fields, "delay", TimeSpan.Zero, TimeSpan.FromSeconds(10));
        if (delay is null == (kind == ActiveActive.World.FaultKinds.Delay))
            throw new InvalidRequestException("delay", "delay is required for a fault of kind delay, and allowed for no other.");
        return new FaultStep(kind, target, Time(fields, "for", TimeSpan.FromMilliseconds(100), FaultWords.Longest), delay);
    }

    private static int[] ReadShares(JsonElement? value)
    {
        if (value is null) return [100];
        if (value is not { ValueKind: JsonValueKind.Array } shares
            || shares.GetArrayLength() is 0 or > ActiveActive.Traffic.TrafficShift.MaxSteps
            || !shares.EnumerateArray().All(s => s.ValueKind == JsonValueKind.Number
                && s.TryGetInt32(out var share) && share is >= 0 and <= 100))
            throw new InvalidRequestException("share", "share is an array of percentages, one a step: [10, 50, 100].");
        return [.. shares.EnumerateArray().Select(s => s.GetInt32())];
    }

    private SiteId Site(JsonFields fields, string name) => SiteId.TryParse(Text(fields, name), out var to) && sites.Contains(to)
        ? to : throw new InvalidRequestException(name, $"{name} must be one of {sites}, or {{site}} or {{other}}.");

    private static bool Flag(JsonFields fields, string name) => fields.Any(name) switch
    {
        null or { ValueKind: JsonValueKind.False } => false,
        { ValueKind: JsonValueKind.True } => true,
        _ => throw new InvalidRequestException(name, $"{name} must be true or false."),
    };

    private static TimeSpan? Time(JsonFields fields, string name, TimeSpan least, TimeSpan most)
    {
        if (!fields.Has(name)) return null;
        return fields.Any(name) is { ValueKind: JsonValueKind.String } text && Duration.TryParse(text.GetString(), out var time)
            && time >= least && time <= most
            ? time : throw new InvalidRequestException(
                name,
                $"{name} is a time with its unit, such as 30s or 5m, from {DurationText.Write(least)} to {DurationText.Write(most)}.");
    }

    private string Text(JsonFields fields, string name)
    {
        var text = fields.String(name).Replace("{site}", site.Value, StringComparison.Ordinal)
            .Replace("{other}", _other, StringComparison.Ordinal);
        if (text.Length > LongestText) throw new InvalidRequestException(name, $"{name} has more than {LongestText} characters.");
        return text.Contains('{', StringComparison.Ordinal)
            ? throw new InvalidRequestException(name, "only {site} and {other} stand for something.") : text;
    }

    /// <summary>Reads an object, and adds the location to any error in it.</summary>
    private static T Object<T>(JsonElement value, string path, Func<JsonFields, T> read)
    {
        if (value.ValueKind != JsonValueKind.Object)
            throw new InvalidRequestException(path.Length == 0 ? JsonBody.Field : path, "an object is expected here.");
        try
        {
            var fields = new JsonFields(value);
            var result = read(fields);
            fields.RequireNothingElse();
            return result;
        }
        catch (InvalidRequestException error) when (path.Length > 0)
        {
            throw new InvalidRequestException($"{path}.{error.Field}", error.Message);
        }
    }
}
