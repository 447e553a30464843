using System.Diagnostics;
using System.Globalization;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>For any input, a decoder returns a value or its typed error, in bounded memory (X2).</summary>
/// <remarks>
/// Seed and count are fixed. To look for new faults, set <c>FUZZ_SECONDS</c>, which all targets share, and <c>FUZZ_SEED</c>. An input that
/// fails becomes a row of <see cref="FoundInputTests"/>, as it is printed.
/// </remarks>
public sealed class DecoderFuzzTests(ITestOutputHelper output)
{
    private const int Inputs = 1000;

    internal static Dictionary<string, FuzzTarget> Targets { get; } =
        new[] { ReplicatedTargets.All, StrongTargets.All, StoreTargets.All, GatewayTargets.All, TextTargets.All, WireTargets.All }
            .SelectMany(targets => targets).ToDictionary(target => target.Name);

    public static TheoryData<string> Names => new(Targets.Keys);

    [Theory]
    [MemberData(nameof(Names))]
    public void Decoder_ChangedSamples_ReadsOrRefusesThem(string target) => Fuzz(Targets[target]);

    [Fact]
    public void Broker_ChangedRequests_AnswersOrRefusesThem()
    {
        using var broker = new BrokerRequests();
        Fuzz(broker.Target);
    }

    private void Fuzz(FuzzTarget target)
    {
        var share = TimeSpan.FromSeconds(Setting("FUZZ_SECONDS") ?? 0) / (Targets.Count + 1);
        var clock = Stopwatch.StartNew();

        var report = Fuzzer.Run(target, Setting("FUZZ_SEED") ?? 1, tried => tried < Inputs || clock.Elapsed < share);

        output.WriteLine($"{target.Name}: {report.Tried} inputs, {report.Accepted} accepted");
        if (report.Faults.Count > 0) Assert.Fail(string.Join("\n\n", report.Faults));
    }

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
