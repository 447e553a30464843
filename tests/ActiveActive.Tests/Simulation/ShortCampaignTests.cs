using ActiveActive.Simulation.Replicated;
using ActiveActive.Simulation.Strong;
using ActiveActive.Simulation.Transactions;

namespace ActiveActive.Tests.Simulation;

/// <summary>A few seeds of each simulation, with every kind of fault. The full campaigns have their own project.</summary>
public sealed class ShortCampaignTests
{
    public static TheoryData<int> FewSeeds => [1, 2, 3];

    /// <summary>S1 to S5.</summary>
    [Theory, MemberData(nameof(FewSeeds))]
    public void StrongState_UnderFaults_BreaksNoInvariant(int seed) => Assert.Null(StrongSimulation.Run(new(seed)).Violation);

    /// <summary>G1 to G8.</summary>
    [Theory, MemberData(nameof(FewSeeds))]
    public void ReplicatedState_UnderFaults_BreaksNoInvariant(int seed) =>
        Assert.Null(ReplicatedSimulation.Run(new(seed) { Memory = true }).Violation);

    /// <summary>S8, S10, S11.</summary>
    [Theory, MemberData(nameof(FewSeeds))]
    public void Transactions_UnderFaults_BreakNoPromise(int seed) => Assert.Null(TransactionSimulation.Run(new(seed)).Violation);
}
