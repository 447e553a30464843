using ActiveActive.Simulation.Replicated;

namespace ActiveActive.Tests.Simulation;

/// <summary>
/// Replicated state under simulated faults, with G1 to G7 as invariants. Runs a few schedules and the mutants; use the simulation's
/// command for long runs.
/// </summary>
public sealed class ReplicatedSimulationTests
{
    [Fact]
    public void Run_SameSeed_IsTheSameScheduleEventByEvent()
    {
        var first = ReplicatedSimulation.Run(new ReplicatedOptions(7) { Trace = true });
        var second = ReplicatedSimulation.Run(new ReplicatedOptions(7) { Trace = true });

        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Digest, second.Digest);
        Assert.NotEqual(first.Digest, ReplicatedSimulation.Run(new ReplicatedOptions(8)).Digest);
    }

    [Fact]
    public void Run_EveryKindOfFault_BreaksNoInvariant()
    {
        ReplicatedResult[] results = [.. Enumerable.Range(1, 20).Select(seed => ReplicatedSimulation.Run(new ReplicatedOptions(seed)))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        // The schedules have done something: most writes went through and reached the other site, stores lost data, logs had gaps.
        Assert.InRange(results.Sum(r => r.Acknowledged), 10_000, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Merges), 5_000, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Gaps), 20, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Incarnations), 20, int.MaxValue);
    }

    /// <summary>Known gaps are repaired without periodic anti-entropy. The mutants below run in this mode.</summary>
    [Fact]
    public void Run_SitesCompareOnlyForACause_BreaksNoInvariant() =>
        Assert.All(Enumerable.Range(1, 8),
            seed => Assert.Null(ReplicatedSimulation.Run(new ReplicatedOptions(seed) { Background = false }).Violation));

    /// <summary>
    /// G3 with grains that are emptied, forgotten in both sites and made again, under the same faults: nothing removed comes back, and
    /// nothing is left of it.
    /// </summary>
    [Fact]
    public void Run_GrainsComeAndGo_NothingRemovedComesBackAndNoTombstoneStays()
    {
        ReplicatedResult[] results =
            [.. Enumerable.Range(1, 20).Select(seed => ReplicatedSimulation.Run(new ReplicatedOptions(seed) { Tombstones = true }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Removed), 200, int.MaxValue);
    }

    [Fact]
    public void Run_ThreeSites_NothingRemovedComesBackAndNoTombstoneStays()
    {
        ReplicatedResult[] results =
            [.. Enumerable.Range(1, 8).Select(seed => ReplicatedSimulation.Run(new(seed) { Sites = 3, Tombstones = true }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Removed), 50, int.MaxValue);
    }

    /// <summary>
    /// G8 with activations that live long, and silos that are halted for up to 12 s, evicted, and called and writing for some seconds more.
    /// </summary>
    [Fact]
    public void Run_ActivationsAreLeftBehind_ShowNothingOlderThanFiveSeconds()
    {
        ReplicatedResult[] results =
            [.. Enumerable.Range(1, 12).Select(seed => ReplicatedSimulation.Run(new ReplicatedOptions(seed) { Memory = true }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        // Some reads were stale, or the test proves nothing.
        Assert.InRange(results.Sum(r => r.Reads.All), 1_000, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Reads.Old), 20, int.MaxValue);
    }

    /// <summary>S5 and G1 with operations that have left the ring, duplicate activations, and states that are stored as patches.</summary>
    [Fact]
    public void Run_BusyGrains_ApplyNothingTwiceAndReadWhatTheyWrote()
    {
        ReplicatedResult[] results =
            [.. Enumerable.Range(1, 6).Select(seed => ReplicatedSimulation.Run(new ReplicatedOptions(seed) { Busy = true }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Patches), 500, int.MaxValue);
        Assert.InRange(results.Sum(r => r.FoundInArchive), 500, int.MaxValue);
    }

    /// <summary>Seeds that once exposed a bug.</summary>
    [Theory]
    [InlineData(10, "what a site had shipped before its store lost something came back to it only by chance")]
    [InlineData(175, "two activations wrote the same bytes, and both took the one write for theirs")]
    [InlineData(251, "a write that a store had lost was called not applied, although it had left the site")]
    [InlineData(653, "an activation that still held what its store had lost said that it had it")]
    [InlineData(837, "an activation shipped what its store had lost, under the name of the new incarnation")]
    public void Run_ScheduleThatFailedOnce_Holds(int seed, string mistake)
    {
        var result = ReplicatedSimulation.Run(new ReplicatedOptions(seed));

        Assert.True(result.Violation is null, $"{mistake}: {result.Violation}");
    }

    /// <summary>Each starts at the first seed that kills it today; later seeds are a fallback for when schedules change.</summary>
    public static TheoryData<ReplicatedMutant, int, int> Mutants { get; } = new()
    {
        { ReplicatedMutant.OutboxAfterState, 12, 20 },
        { ReplicatedMutant.CheckpointBeforeApply, 1, 20 },
        { ReplicatedMutant.SameIncarnationAfterLoss, 2, 20 },
        { ReplicatedMutant.StaleIncarnationAccepted, 17, 40 },
        { ReplicatedMutant.DiscardByShipNumber, 4, 20 },
        { ReplicatedMutant.MergeDropsConcurrentAdds, 1, 20 },
        { ReplicatedMutant.ShippedMarkIgnoresLife, 26, 20 },
        { ReplicatedMutant.GapIgnored, 15, 20 },
        { ReplicatedMutant.ConflictsNotRecorded, 1, 20 },
        { ReplicatedMutant.NoVersionCheck, 1, 20 },
        { ReplicatedMutant.NoDeduplication, 1, 20 },
        { ReplicatedMutant.ShippedMarkClearsAll, 18, 20 },
        { ReplicatedMutant.LateEventsNotOwed, 3, 20 },
        { ReplicatedMutant.StaleActivationAnswers, 40, 20 },
        { ReplicatedMutant.RepairReplaces, 1, 20 },
        { ReplicatedMutant.TombstoneCollectedEarly, 1, 20 },
        { ReplicatedMutant.RetiredLivesForgotten, 1, 20 },
        { ReplicatedMutant.BuriedLifeGoesOn, 1, 60 },
        { ReplicatedMutant.RetirementsNotChecked, 1, 60 },
        { ReplicatedMutant.LifeInUseGivenAway, 1, 20 },
        { ReplicatedMutant.OnlyFirstPageOfLivesLearned, 6, 60 },
        { ReplicatedMutant.ShortAnswerEndsRange, 6, 60 },
        { ReplicatedMutant.MemoryNeverCompared, 1, 20 },
        { ReplicatedMutant.MemoryCountedFromAnswer, 8, 40 },
        { ReplicatedMutant.LookNotCompared, 2, 20 },
        { ReplicatedMutant.NothingDoneOnOldMemory, 1, 20 },
        { ReplicatedMutant.PatchOnWrongBase, 1, 20 },
        { ReplicatedMutant.OperationForgottenEarly, 1, 20 },
        { ReplicatedMutant.LookUpOutlivesRead, 1, 20 },
        { ReplicatedMutant.ThirdSiteNotAsked, 1, 20 },
        { ReplicatedMutant.RetiredLivesNotCompared, 1, 20 },
    };

    [Fact]
    public void Mutants_OfTheList_AreAllOfThem() =>
        Assert.Equal(Enum.GetValues<ReplicatedMutant>().Where(m => m != ReplicatedMutant.None).Order(),
            Mutants.Select(row => row.Data.Item1).Order());

    /// <param name="mutant">The mistake.</param>
    /// <param name="first">First seed.</param>
    /// <param name="most">Schedules within which it must show.</param>
    [Theory]
    [MemberData(nameof(Mutants))]
    public void Run_Mutant_IsFound(ReplicatedMutant mutant, int first, int most)
    {
        for (var seed = first; seed < first + most; seed++)
            if (ReplicatedSimulation.Run(new ReplicatedOptions(seed, mutant)
            {
                Sites = mutant >= ReplicatedMutant.ThirdSiteNotAsked ? 3 : 2,
                Background = mutant >= ReplicatedMutant.ThirdSiteNotAsked,
                Gives = mutant is not (ReplicatedMutant.ShippedMarkIgnoresLife or ReplicatedMutant.ShortAnswerEndsRange),
                Memory = mutant is >= ReplicatedMutant.MemoryNeverCompared and < ReplicatedMutant.PatchOnWrongBase,
                Busy = mutant is >= ReplicatedMutant.PatchOnWrongBase and < ReplicatedMutant.ThirdSiteNotAsked,
                Tombstones = mutant is >= ReplicatedMutant.TombstoneCollectedEarly and < ReplicatedMutant.MemoryNeverCompared
                    or >= ReplicatedMutant.ThirdSiteNotAsked,
            }).Violation is not null) return;
        Assert.Fail($"{mutant} was not found in {most} schedules.");
    }
}
