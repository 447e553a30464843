using System.CommandLine;
using System.Text.Json;
using ActiveActive.Client.Admin;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>doctor</c>: what is wrong, since when, and what to do.</summary>
internal static class DoctorCommand
{
    public static Command Create(CommonOptions common)
    {
        var command = new Command(
            "doctor", "Show what is wrong, since when, and how to fix it. Exits 1 on a problem, or unless any one site could be lost now.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var found = await admin.GetDoctorAsync(stop).ConfigureAwait(false); // when nobody answers this, that is the finding
            var findings = found.GetProperty("findings").EnumerateArray().ToArray();
            common.Screen(parsed).Show(found, console =>
            {
                if (findings.Length == 0) console.WriteLine(found.GetProperty("summary").GetString()!);
                foreach (var finding in findings)
                {
                    var since = finding.GetProperty("since") is { ValueKind: JsonValueKind.String } known
                        ? $" (for {Span(found.GetProperty("at").GetDateTimeOffset() - known.GetDateTimeOffset())})" : "";
                    console.WriteLine($"{finding.GetProperty("what").GetString()}{since}");
                    foreach (var line in GatewayReports.Items(finding, "lastWords")) console.WriteLine($"  log: {line}");
                    console.WriteLine($"  do: {finding.GetProperty("remedy").GetString()}");
                    foreach (var follows in finding.GetProperty("follows").EnumerateArray())
                        console.WriteLine($"  so: {follows.GetString()}");
                }

                foreach (var note in GatewayReports.Items(found, "notes"))
                    console.WriteLine($"note: {note.GetProperty("what").GetString()}\n  do: {note.GetProperty("remedy").GetString()}");
                foreach (var line in Outlook(found)) console.WriteLine(line);
            });
            var isSafe = GatewayReports.Items(found, "sites").All(site => site.GetProperty("loss").ValueEquals("safe"));
            return findings.Length == 0 && isSafe ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    /// <summary>A gateway of an earlier release tells none of this.</summary>
    private static IEnumerable<string> Outlook(JsonElement found)
    {
        var now = found.GetProperty("at").GetDateTimeOffset();
        foreach (var site in GatewayReports.Items(found, "sites"))
            yield return $"losing site {site.GetProperty("site")} now: {site.GetProperty("loss")}"
                + string.Concat(GatewayReports.Items(site, "reasons").Take(1).Select(reason => $", since {reason}"));
        if (found.TryGetProperty("firstCertificate", out var first) && first.ValueKind == JsonValueKind.Object)
            yield return $"first certificate to end: that of {first.GetProperty("of")}, at {first.GetProperty("at").GetDateTimeOffset():u}";
        if (!found.TryGetProperty("backup", out var backup)) yield break;
        yield return "last good backup: " + (!backup.GetProperty("isKnown").GetBoolean() ? "unknown"
            : backup.GetProperty("last") is { ValueKind: JsonValueKind.String } last ? $"{Span(now - last.GetDateTimeOffset())} ago"
            : "none");
    }

    private static string Span(TimeSpan span) => span switch
    {
        { TotalMinutes: < 2 } => $"{Math.Max(0, span.TotalSeconds):0} s",
        { TotalHours: < 2 } => $"{span.TotalMinutes:0} min",
        { TotalDays: < 2 } => $"{span.TotalHours:0} h",
        _ => $"{span.TotalDays:0} days",
    };
}
