namespace ActiveActive.Benchmarks;

/// <summary>What every benchmark is run with.</summary>
/// <param name="Pairs">Rounds; the plan asks for at least 30.</param>
/// <param name="Slice">Length of one slice.</param>
/// <param name="Callers">Concurrent callers.</param>
/// <param name="Seed">Of the order of slices.</param>
/// <param name="Folder">Where results are written.</param>
/// <param name="SiloSettings">B16: settings of the world's silos, each KEY=VALUE.</param>
/// <param name="OverAmqp">B8: replicate over AMQP, and not over Kafka's protocol.</param>
/// <param name="Rate">B8: writes a second; half of what the slower side takes when null.</param>
/// <param name="InFlight">B1: only this many writes in flight; each of the plan's in turn when null.</param>
/// <param name="Minutes">Idle and growth: how long; their own default when null.</param>
/// <param name="Ids">How many operation ids one grain or coordinator gets; the benchmark's own default when null.</param>
internal sealed record BenchmarkOptions(int Pairs, TimeSpan Slice, int Callers, int Seed, string Folder, int? InFlight,
    IReadOnlyList<string> SiloSettings, bool OverAmqp = false, int? Rate = null, int? Minutes = null, int? Ids = null);
