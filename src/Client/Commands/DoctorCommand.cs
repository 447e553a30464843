using System.CommandLine;
using ActiveActive.Client.Admin;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>doctor</c>: what is wrong, since when, and what to do.</summary>
internal static class DoctorCommand
{
    public static Command Create(CommonOptions common)
    {
        var command = new Command("doctor", "Show what is wrong, since when, and how to fix it. Exits 1 if it finds a problem.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var found = await admin.GetDoctorAsync(stop).ConfigureAwait(false); // when nobody answers this, that is the finding
            var findings = found.GetProperty("findings").EnumerateArray().ToArray();
            common.Screen(parsed).Show(found, console =>
            {
                if (findings.Length == 0) console.WriteLine(found.GetProperty("summary").GetString()!);
                foreach (var finding in findings)
                {
                    var since = finding.GetProperty("since") is { ValueKind: System.Text.Json.JsonValueKind.String } known
                        ? $" ({Span(found.GetProperty("at").GetDateTimeOffset() - known.GetDateTimeOffset())})" : "";
                    console.WriteLine($"{finding.GetProperty("what").GetString()}{since}");
                    foreach (var line in GatewayReports.Items(finding, "lastWords")) console.WriteLine($"  log: {line}");
                    console.WriteLine($"  do: {finding.GetProperty("remedy").GetString()}");
                    foreach (var follows in finding.GetProperty("follows").EnumerateArray())
                        console.WriteLine($"  so: {follows.GetString()}");
                }

                foreach (var note in GatewayReports.Items(found, "notes"))
                    console.WriteLine($"note: {note.GetProperty("what").GetString()}\n  do: {note.GetProperty("remedy").GetString()}");
            });
            return findings.Length == 0 ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static string Span(TimeSpan span) => span switch
    {
        { TotalMinutes: < 2 } => $"for {Math.Max(0, span.TotalSeconds):0} s",
        { TotalHours: < 2 } => $"for {span.TotalMinutes:0} min",
        { TotalDays: < 2 } => $"for {span.TotalHours:0} h",
        _ => $"for {span.TotalDays:0} days",
    };
}
