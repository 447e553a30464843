using System.Globalization;
using System.Xml.Linq;

namespace ActiveActive.Drills.Reports;

/// <summary>A report as test results for build servers: one case per objective and per check.</summary>
internal static class JUnitReport
{
    /// <summary>Writes it.</summary>
    public static string Write(DrillReport report)
    {
        var kind = report.IsPractice ? "practice" : "drill";
        var cases = new List<XElement>
        {
            Case("the drill was carried through", report.Outcome == DrillOutcome.Aborted ? Or(report.Why) : null)
        };
        cases.AddRange(report.Figures.Where(f => f.Objective is not null).Select(f => Case(
            f.Name,
            f.IsMet
                ? null
                : string.Create(CultureInfo.InvariantCulture, $"{f.Value} {f.Unit}, at most {f.Objective} {f.Unit} is allowed"))));
        cases.AddRange(report.Verdicts.Select(v => Case(v.Promise, v.Violations == 0 ? null : Or(string.Join('\n', v.First)))));
        var failures = cases.Count(c => c.HasElements);
        // A drill can fail because a condition never held, which has no test case of its own.
        if (failures == 0 && report.Outcome == DrillOutcome.Failed)
            (cases[0], failures) = (Case("the drill was carried through", Or(report.Why)), 1);
        foreach (var what in report.NotChecked)
        {
            cases.Add(Case($"not checked: {what}", null));
            cases[^1].Add(new XElement("skipped"));
        }

        string[] said =
        [
            .. report.Verdicts.Where(v => v.Result is not null).Select(v => $"{v.Promise}: {v.Result}"),
            .. report.Left.Length > 0 ? [$"the drill's own state was left: {report.Left}"] : Array.Empty<string>(),
        ];
        return new XDocument(new XElement(
            "testsuite", new XAttribute("name", $"{kind} {report.Drill}"), new XAttribute("tests", cases.Count),
            new XAttribute("failures", failures), new XAttribute("skipped", report.NotChecked.Count),
            new XAttribute("timestamp", report.BeganAt.UtcDateTime.ToString("s", CultureInfo.InvariantCulture)),
            new XAttribute("time", (report.EndedAt - report.BeganAt).TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture)),
            cases, new XElement("system-out", Legal(string.Join('\n', said))))).ToString();

        XElement Case(string name, string? failure) => new(
            "testcase", new XAttribute("classname", $"{kind}.{report.Drill}"), new XAttribute("name", Legal(name)),
            failure is null ? null : new XElement("failure", new XAttribute("message", Legal(failure.Split('\n')[0])), Legal(failure)));
    }

    private static string Or(string text) => text.Length > 0 ? text : "no reason was given";

    /// <summary>XML forbids control characters.</summary>
    private static string Legal(string text) => string.Concat(text.Where(c => !char.IsControl(c) || c == '\n'));
}
