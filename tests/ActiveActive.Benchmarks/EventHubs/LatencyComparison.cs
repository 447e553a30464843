using System.Globalization;
using System.Text;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.EventHubs;

/// <summary>Latency of a variant over that of the baseline, slice by slice, beside the baseline over itself.</summary>
internal sealed class LatencyComparison(string name, int perSecond)
{
    private readonly List<(double[] Baseline, double[] Again, double[] Variant)> _slices = [];

    /// <summary>The baseline's median over itself, in each round.</summary>
    public IReadOnlyList<double> Control => ControlAt(0.5);

    /// <summary>Adds one round: the baseline twice and the variant once, each sorted.</summary>
    public void Add(double[] baseline, double[] again, double[] variant) => _slices.Add((baseline, again, variant));

    /// <summary>Markdown table of the median and the 99th percentile.</summary>
    public string Table()
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"| {name}, {perSecond}/s | ratio [95 %] | A/A control | baseline ms | variant ms |");
        text.AppendLine("|---|---|---|---|---|");
        foreach (var (title, quantile) in new[] { ("p50", 0.50), ("p99", 0.99) })
        {
            var ratio = Interval.Of(
                _slices.ConvertAll(s => At(s.Variant, quantile) / Math.Sqrt(At(s.Baseline, quantile) * At(s.Again, quantile))));
            var control = Interval.Of(ControlAt(quantile));
            text.AppendLine(CultureInfo.InvariantCulture,
                $"| {title} | {ratio} | {control} | {Median(s => At(s.Baseline, quantile)):0.00} | "
                + $"{Median(s => At(s.Variant, quantile)):0.00} |");
        }

        return text.ToString();

        double Median(Func<(double[] Baseline, double[] Again, double[] Variant), double> of)
        {
            var sorted = _slices.Select(of).Order().ToArray();
            return sorted[sorted.Length / 2];
        }
    }

    /// <summary>The same as comparisons: latency of the baseline over that of the variant, so that more is better here too.</summary>
    /// <param name="marks">Per quantile its title, the greatest ratio of variant over baseline that passes, and that of the best.</param>
    public IReadOnlyList<Comparison> Compare(params IEnumerable<(string Title, double Quantile, double Pass, double WorldClass)> marks)
    {
        return
        [
            .. marks.Select(mark =>
            {
                var ratios = _slices.ConvertAll(
                    s => Math.Sqrt(At(s.Baseline, mark.Quantile) * At(s.Again, mark.Quantile)) / At(s.Variant, mark.Quantile));
                var control = ControlAt(mark.Quantile);
                return new Comparison(
                    $"{name}, {mark.Title}", Interval.Of(ratios), null, Interval.Of(control), perSecond, null, null, null,
                    1 / mark.Pass, 1 / mark.WorldClass, ratios, control, []);
            }),
        ];
    }

    private List<double> ControlAt(double quantile) => _slices.ConvertAll(s => At(s.Again, quantile) / At(s.Baseline, quantile));

    private static double At(double[] sorted, double quantile) => sorted[Math.Min(sorted.Length - 1, (int)(sorted.Length * quantile))];
}
