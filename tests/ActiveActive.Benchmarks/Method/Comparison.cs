namespace ActiveActive.Benchmarks.Method;

/// <summary>A finished comparison of a variant with its baseline.</summary>
/// <param name="Name">What was compared, e.g. <c>B7 in-process router / direct client</c>.</param>
/// <param name="Throughput">What is judged, pair by pair, so that more is better: operations per second of the variant over those of the
/// baseline, or a cost of the baseline over the variant's.</param>
/// <param name="Cpu">Processor time per operation of the variant over that of the baseline; null where it was not measured, as what
/// follows.</param>
/// <param name="Control">The baseline over itself, measured in the same rounds; far from 1 the run is void.</param>
/// <param name="BaselinePerSecond">Median throughput of the baseline on this machine, for orientation only.</param>
/// <param name="BaselineCpu">Median processor time per operation of the baseline in microseconds.</param>
/// <param name="Bytes">Median of bytes allocated per operation in the caller's process by the variant.</param>
/// <param name="BaselineBytes">Likewise by the baseline.</param>
/// <param name="Pass">Least <see cref="Throughput"/> that passes, compared with the interval's lower bound.</param>
/// <param name="WorldClass">Likewise, for the best there is.</param>
/// <param name="Ratios">Every pair's throughput ratio, in order.</param>
/// <param name="ControlRatios">Every control pair's.</param>
/// <param name="CpuRatios">Every pair's ratio of processor time, in order.</param>
internal sealed record Comparison(
    string Name, Interval Throughput, Interval? Cpu, Interval Control, double BaselinePerSecond, double? BaselineCpu, double? Bytes,
    double? BaselineBytes, double Pass, double WorldClass,
    IReadOnlyList<double> Ratios, IReadOnlyList<double> ControlRatios, IReadOnlyList<double> CpuRatios)
{
    /// <summary>Processor time per operation of each process of the measurement, the caller's first.</summary>
    public IReadOnlyList<ProcessCpu> CpuOfProcesses { get; init; } = [];

    /// <summary>The machine was too restless for the ratio to mean anything.</summary>
    public bool Void => Turns.IsVoid(Control);

    /// <summary>
    /// The same run judged by processor time: that of the baseline over that of the variant, so that more is better here too.
    /// </summary>
    public Comparison OfCpu(string name, double pass, double worldClass) => this with
    {
        Name = name,
        Throughput = new Interval(1 / Cpu!.Value.Mean, 1 / Cpu.Value.High, 1 / Cpu.Value.Low),
        Pass = pass,
        WorldClass = worldClass,
        Ratios = [.. CpuRatios.Select(r => 1 / r)],
    };

    public string Verdict => Void ? "void" : Throughput.Low >= WorldClass ? "world-class" : Throughput.Low >= Pass ? "pass" : "below";
}
