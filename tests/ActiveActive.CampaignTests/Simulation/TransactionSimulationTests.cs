using ActiveActive.Simulation.Transactions;

namespace ActiveActive.Tests.Simulation;

/// <summary>S8, S10 and S11 under simulated faults, and the proof that the simulation can fail.</summary>
public sealed class TransactionSimulationTests
{
    public static TheoryData<TransactionMutant> Mutants => [.. Enum.GetValues<TransactionMutant>().Where(m => m != TransactionMutant.None)];

    [Fact]
    public void Run_SameSeed_IsTheSameScheduleEventByEvent()
    {
        Assert.Equal(TransactionSimulation.Run(new(7) { Trace = true }).Trace, TransactionSimulation.Run(new(7) { Trace = true }).Trace);
        Assert.NotEqual(TransactionSimulation.Run(new(7)).Digest, TransactionSimulation.Run(new(8)).Digest);
    }

    [Theory, InlineData(false, 100), InlineData(true, 5)]
    public void Run_WithFaultsOrWithout_BreaksNoPromise(bool isCalm, int seeds)
    {
        TransactionResult[] results =
            [.. Enumerable.Range(1, seeds).Select(seed => TransactionSimulation.Run(new(seed) { IsCalm = isCalm }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Applied), 2_000, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Repeated), 100, int.MaxValue);
        Assert.Equal(isCalm, results.Sum(r => r.Unknown) == 0);
    }

    [Theory, MemberData(nameof(Mutants))]
    public void Run_WithAMistakePlanted_IsRed(TransactionMutant mutant)
    {
        var isOfWaiting = mutant == TransactionMutant.NobodyWounds;

        // A safety mutant must fail as a safety violation, not as leftover work.
        Assert.Contains(
            Enumerable.Range(1, 2_000),
            seed => TransactionSimulation.Run(new(seed, mutant) { IsCalm = isOfWaiting }).Violation is { } violation
                && violation.StartsWith("S11:", StringComparison.Ordinal) == isOfWaiting);
    }
}
