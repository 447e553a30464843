using System.Globalization;
using System.Net;
using System.Text;

namespace ActiveActive.Drills.Reports;

/// <summary>A report as one self-contained page that opens from disk and prints.</summary>
internal static class HtmlReport
{
    private const int Width = 900;
    private const int Height = 150;
    private const int Labels = 18;

    /// <summary>Writes it.</summary>
    public static string Write(DrillReport report)
    {
        var page = new StringBuilder();
        var (verdict, tone) = report.Outcome switch
        {
            DrillOutcome.Passed when report.IsPractice => ("practice passed", "muted"),
            DrillOutcome.Passed => ("passed", "good"),
            DrillOutcome.Failed => ("failed", "bad"),
            _ => ("given up, and put back", "bad"),
        };
        page.Append(CultureInfo.InvariantCulture, $"""
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{Text($"{report.Drill}: {verdict}")}</title><style>{Style}</style></head><body><main>
            <h1>{Text(report.Drill)} <span class="{tone}">{verdict}</span></h1>
            <p>{Text(report.About)}</p>
            <p class="muted">{report.BeganAt.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, {(report.EndedAt - report.BeganAt).TotalSeconds:0} s,
            run by {Text(report.Gateway)} for {Text(report.By)}{(report.IsPractice
                ? ", practice: without faults" : "")}, id {Text(report.Id)}</p>
            """);
        if (report.Why.Length > 0) page.Append(CultureInfo.InvariantCulture, $"<p class=\"why\">{Text(report.Why)}</p>");
        page.Append("<h2>Objectives</h2>"
            + "<table><tr><th>What</th><th class=\"num\">Measured</th><th class=\"num\">At most</th><th></th></tr>");
        foreach (var figure in report.Figures)
            page.Append(CultureInfo.InvariantCulture, $"""
                <tr><td>{Text(figure.Name)}</td><td class="num">{figure.Value:#,0.##} {Text(figure.Unit)}</td>
                <td class="num">{(figure.Objective is { } most
                    ? string.Create(CultureInfo.InvariantCulture, $"{most:#,0.##} {Text(figure.Unit)}")
                    : "")}</td>
                <td>{(figure.Objective is null ? ""
                    : figure.IsMet ? "<span class=\"good\">met</span>" : "<span class=\"bad\">missed</span>")}</td></tr>
                """);
        page.Append("</table><h2>Time line</h2>").Append(Chart(report)).Append("<ol class=\"events\">");
        foreach (var happened in report.Events)
            page.Append(CultureInfo.InvariantCulture,
                $"<li class=\"{happened.Kind.ToString().ToLowerInvariant()}\"><time>{happened.Seconds:0.0} s</time> "
                + $"{Text(happened.Text)}</li>");
        page.Append("</ol><h2>Proof on the data</h2><table><tr><th>Check</th><th>Result</th></tr>");
        foreach (var proof in report.Verdicts)
            page.Append(CultureInfo.InvariantCulture, $"<tr><td>{Text(proof.Promise)}</td><td>{Found(proof)}</td></tr>");
        page.Append(report.Verdicts.Count == 0 ? "<tr><td colspan=\"2\">The data were not checked.</td></tr>" : "").Append("</table>");
        if (report.NotChecked.Count > 0)
            page.Append("<h2>Not checked</h2><ul>").AppendJoin("", report.NotChecked.Select(what => $"<li>{Text(what)}</li>"))
                .Append("</ul>");
        if (report.Left.Length > 0)
            page.Append(CultureInfo.InvariantCulture, $"<p class=\"why\">The drill's own state was left: {Text(report.Left)}</p>");
        return page.Append("</main></body></html>\n").ToString();
    }

    private static string Found(DrillVerdict proof) => proof.Violations == 0
        ? $"<span class=\"good\">{Text(proof.Result ?? "held")}</span>"
        : $"<span class=\"bad\">{Text(proof.Result ?? $"broken {proof.Violations} times")}</span>"
            + string.Concat(proof.First.Where(one => one != proof.Result).Select(one => $"<br>{Text(one)}"));

    /// <summary>Calls over time, with a line where a fault began or ended.</summary>
    private static string Chart(DrillReport report)
    {
        if (report.Calls.Count == 0) return "";
        var length = report.Calls.Count * report.SliceSeconds;
        var peak = Math.Max(1, report.Calls.Max(c => c[0] + c[1]));
        double X(double seconds) => Math.Clamp(seconds / length, 0, 1) * Width;
        var svg = new StringBuilder().Append(CultureInfo.InvariantCulture,
            $"<svg viewBox=\"0 0 {Width} {Height + Labels}\" role=\"img\" aria-label=\"Calls over time; failed ones in red\">");
        var wide = (double)Width / report.Calls.Count;
        foreach (var (i, calls) in report.Calls.Index())
        {
            var (good, bad) = ((double)calls[0] * Height / peak, (double)calls[1] * Height / peak);
            svg.Append(CultureInfo.InvariantCulture,
                $"<rect class=\"ok\" x=\"{i * wide:0.##}\" y=\"{Height - good:0.##}\" width=\"{wide:0.##}\" height=\"{good:0.##}\"/>");
            if (bad > 0)
                svg.Append(CultureInfo.InvariantCulture,
                    $"<rect class=\"no\" x=\"{i * wide:0.##}\" y=\"{Height - good - bad:0.##}\" "
                    + $"width=\"{wide:0.##}\" height=\"{bad:0.##}\"/>");
        }

        foreach (var fault in report.Events.Where(e => e.Kind == DrillEventKind.Fault))
            svg.Append(CultureInfo.InvariantCulture,
                $"<line x1=\"{X(fault.Seconds):0.#}\" x2=\"{X(fault.Seconds):0.#}\" y1=\"0\" y2=\"{Height}\">"
                + $"<title>{Text(fault.Text)}</title></line>");
        return svg.Append(CultureInfo.InvariantCulture, $"""
            <text x="0" y="{Height + Labels - 3}">0 s</text>
            <text x="{Width}" y="{Height + Labels - 3}" text-anchor="end">{length:0} s</text>
            <text x="{Width / 2}" y="{Height + Labels - 3}" text-anchor="middle">
            at most {peak / report.SliceSeconds:0} calls a second; red: failed; lines: faults</text></svg>
            """).ToString();
    }

    private static string Text(string text) => WebUtility.HtmlEncode(text);

    private const string Style = """
        :root{color-scheme:light dark}body{font:15px/1.5 system-ui,sans-serif;margin:0;padding:1.5rem}main{max-width:60rem;margin:auto}
        h1 span{font-size:.6em;vertical-align:middle;padding:.15em .6em;border-radius:1em}.good{color:#13703c}.bad{color:#b3261e}
        h1 .good{background:#e2f4e9}h1 .bad{background:#fce5e3}.muted{opacity:.7}.why{border-left:4px solid #b3261e;padding-left:.8rem}
        table{border-collapse:collapse;width:100%}
        td,th{text-align:left;padding:.3rem .8rem .3rem 0;border-bottom:1px solid #8884;vertical-align:top}
        .num{text-align:right;font-variant-numeric:tabular-nums}svg{width:100%}.ok{fill:#0b6e8f}.no{fill:#b3261e}
        line{stroke:#8a5200;stroke-width:2;stroke-dasharray:4 3}text{font-size:12px;fill:currentColor}
        .events{list-style:none;padding:0}.events li{padding-left:5rem;text-indent:-5rem}
        .events time{display:inline-block;width:5rem;text-indent:0;opacity:.7;font-variant-numeric:tabular-nums}
        .fault{color:#8a5200}.trouble{color:#b3261e}.step{font-weight:600}
        @media(prefers-color-scheme:dark){.good{color:#62d391}.bad,.trouble{color:#ff8a80}.fault{color:#f0b45b}
        h1 .good{background:#12301f}h1 .bad{background:#3b1815}.ok{fill:#4fb8dc}}
        """;
}
