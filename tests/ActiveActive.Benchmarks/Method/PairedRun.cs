namespace ActiveActive.Benchmarks.Method;

/// <summary>
/// Compares variants with a baseline in the same run: in every round the baseline runs twice and each variant once, in <see cref="Turns"/>.
/// The two baseline slices of a round are the A/A control.
/// </summary>
internal sealed class PairedRun(SliceRunner runner, int pairs, int seed)
{
    /// <summary>How long each variant runs before anything counts.</summary>
    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>Runs it.</summary>
    /// <param name="baseline">What the others are compared with.</param>
    /// <param name="candidates">Variants with their names and marks.</param>
    /// <param name="progress">Told after every round.</param>
    public async Task<IReadOnlyList<Comparison>> RunAsync(Variant baseline, IReadOnlyList<Candidate> candidates, Action<string> progress)
    {
        Variant[] line = [baseline, baseline, .. candidates.Select(c => c.Variant)];
        // Thrown away, so that tiered compilation is through: it takes seconds, in every process of the measurement, and they would be
        // charged to whatever runs meanwhile.
        foreach (var variant in line.Skip(1))
        {
            progress($"warms up: {variant.Name}");
            for (var warm = TimeSpan.Zero; warm < WarmUp; warm += runner.Length) await runner.RunAsync(variant);
        }

        var (slices, control) = (new List<Slice[]>(), new List<double>());
        foreach (var order in Turns.Of(line.Length, pairs, control, new Random(seed)))
        {
            var results = new Slice[line.Length];
            foreach (var index in order) results[index] = await runner.RunAsync(line[index]);
            slices.Add(results);
            control.Add(results[1].PerSecond / results[0].PerSecond);
            progress($"round {slices.Count} of at least {pairs}");
        }

        return [.. candidates.Select((candidate, i) => Compare(candidate, slices, i + 2, control))];
    }

    private static Comparison Compare(Candidate candidate, List<Slice[]> slices, int index, List<double> control)
    {
        // Against the mean of the round's two baseline slices, which surround the candidate more often than one does.
        var ratios = slices.ConvertAll(s => s[index].PerSecond / Math.Sqrt(s[0].PerSecond * s[1].PerSecond));
        var cpu = slices.ConvertAll(
            s => s[index].CpuMicrosecondsPerOperation / Math.Sqrt(s[0].CpuMicrosecondsPerOperation * s[1].CpuMicrosecondsPerOperation));
        return new Comparison(
            candidate.Title, Interval.Of(ratios), Interval.Of(cpu), Interval.Of(control),
            Median(slices.Select(s => s[0].PerSecond)), Median(slices.Select(s => s[0].CpuMicrosecondsPerOperation)),
            Median(slices.Select(s => s[index].AllocatedBytesPerOperation)), Median(slices.Select(s => s[0].AllocatedBytesPerOperation)),
            candidate.Pass, candidate.WorldClass, ratios, control, cpu)
        {
            CpuOfProcesses =
            [
                .. Enumerable.Range(0, slices[0][0].CpuOfProcesses.Count).Select(process => new ProcessCpu(
                    Median(slices.Select(s => s[index].CpuOfProcesses[process] * 1e6 / s[index].Operations)),
                    Median(slices.Select(s => s[0].CpuOfProcesses[process] * 1e6 / s[0].Operations)))),
            ],
        };
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return sorted[sorted.Length / 2];
    }
}
