namespace ActiveActive.Benchmarks.Method;

/// <summary>A geometric mean with its confidence interval.</summary>
/// <param name="Mean">Geometric mean.</param>
/// <param name="Low">Lower bound of the 95 % interval.</param>
/// <param name="High">Upper bound.</param>
internal readonly record struct Interval(double Mean, double Low, double High)
{
    /// <summary>Student's interval of the mean of logarithms. A bootstrap's is a third too narrow with six rounds.</summary>
    public static Interval Of(IReadOnlyList<double> ratios)
    {
        var (mean, freedom) = (ratios.Average(Math.Log), ratios.Count - 1);
        var reach = Quantile(freedom) * Math.Sqrt(ratios.Sum(r => Math.Pow(Math.Log(r) - mean, 2)) / freedom / ratios.Count);
        return new Interval(Math.Exp(mean), Math.Exp(mean - reach), Math.Exp(mean + reach));
    }

    public override string ToString() => FormattableString.Invariant($"{Mean:0.000} [{Low:0.000}, {High:0.000}]");

    /// <summary>Of Student's t at 97.5 %; from three degrees of freedom by Abramowitz and Stegun, 26.7.5.</summary>
    private static double Quantile(double freedom) => freedom switch
    {
        1 => 12.706,
        2 => 4.303,
        _ => 1.960 + ((2.372 + ((2.823 + ((2.556 + (1.590 / freedom)) / freedom)) / freedom)) / freedom),
    };
}
