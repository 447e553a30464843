using ActiveActive.Simulation.Strong;

namespace ActiveActive.Tests.Simulation;

/// <summary>
/// Strong state under simulated faults, with S1 to S7 as invariants I1 to I16. Runs a few schedules and the mutants; use the simulation's
/// command for long runs.
/// </summary>
public sealed class StrongSimulationTests
{
    [Fact]
    public void Run_SameSeed_IsTheSameScheduleEventByEvent()
    {
        var first = StrongSimulation.Run(new StrongOptions(7) { Trace = true });
        var second = StrongSimulation.Run(new StrongOptions(7) { Trace = true });
        var other = StrongSimulation.Run(new StrongOptions(8));

        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Digest, second.Digest);
        Assert.NotEqual(first.Digest, other.Digest);
        Assert.Equal(first.Digest, StrongSimulation.Run(new StrongOptions(7)).Digest);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Run_ThreeSitesThatAreLostAndRemoved_BreaksNoInvariant(bool hasCells)
    {
        ScheduleResult[] results =
            [.. Enumerable.Range(1, 3).Select(seed => StrongSimulation.Run(new StrongOptions(seed) { Sites = 3, HasCells = hasCells }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.All(results, r => Assert.True(r.SetChanges > 0, $"seed {r.Seed} changed no in-sync set"));
    }

    [Fact]
    public void Run_EveryKindOfFault_BreaksNoInvariant()
    {
        ScheduleResult[] results = [.. Enumerable.Range(1, 60).Select(seed => StrongSimulation.Run(new StrongOptions(seed)))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.Equal(0, results.Sum(r => r.Undecided));
        // The schedules have done something: groups changed hands, sets shrank and grew, most writes went through.
        Assert.InRange(results.Sum(r => r.Holds), 200, int.MaxValue);
        Assert.InRange(results.Sum(r => r.SetChanges), 200, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Acknowledged), 6_000, int.MaxValue);
    }

    /// <summary>S7: both sites reach the arbiter, so there is no reason for a takeover.</summary>
    [Fact]
    public void Run_OnlyTheSiteLinkFails_NoGroupChangesItsHolder()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var options = new StrongOptions(seed) { OnlyTheSiteLinkFails = true };
            var result = StrongSimulation.Run(options);

            Assert.True(result.Violation is null, $"seed {seed}: {result.Violation}");
            Assert.Equal(options.Groups, result.Holds);
        }
    }

    /// <summary>An entry that a dead holder left in only one store conflicts with the next holder's pipelined writes.</summary>
    [Fact]
    public void Run_OnlyWritesAreTorn_BreaksNoInvariant()
    {
        for (var seed = 1; seed <= 20; seed++) RunUnbroken(Torn(seed, Mutant.None));
    }

    /// <summary>F3, S3: a holder wakes up after being replaced, and writes before it finds out.</summary>
    [Fact]
    public void Run_OnlyHoldersSleep_BreaksNoInvariant()
    {
        for (var seed = 1; seed <= 20; seed++) RunUnbroken(Sleepy(seed, Mutant.None));
    }

    /// <summary>Sites come and go, and each keeps its groups until an operator declares it lost. Then everything recovers.</summary>
    [Fact]
    public void Run_OperatorsKeepTheDecision_NothingIsTakenOverFromTheOtherSite()
    {
        for (var seed = 1; seed <= 30; seed++) RunUnbroken(new StrongOptions(seed) { TakeOversByHand = true });
    }

    /// <summary>S12, S14.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Run_WithGrains_BreaksNoInvariant(bool onlyHandOvers)
    {
        ScheduleResult[] results = [.. Enumerable.Range(1, 30)
            .Select(seed => StrongSimulation.Run(new StrongOptions(seed) { HasGrains = true, OnlyHandOvers = onlyHandOvers }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Holds), 100, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Acknowledged), 2_000, int.MaxValue);
    }

    [Fact]
    public void Run_WithCells_BreaksNoInvariant()
    {
        ScheduleResult[] results = [.. Enumerable.Range(1, 40).Select(seed => StrongSimulation.Run(WithCells(seed, Mutant.None)))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.Equal(Enum.GetValues<CellEvent>(), results.SelectMany(r => r.CellEvents.Keys).Distinct().Order());
        Assert.Equal(results[0].Digest, StrongSimulation.Run(WithCells(1, Mutant.None)).Digest);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Run_WithGuests_BreaksNoInvariant(bool onlyHandOvers)
    {
        ScheduleResult[] results = [.. Enumerable.Range(1, 20)
            .Select(seed => StrongSimulation.Run(WithGuests(seed, Mutant.None) with { OnlyHandOvers = onlyHandOvers }))];

        Assert.All(results, r => Assert.True(r.Violation is null, $"seed {r.Seed}: {r.Violation}"));
        Assert.InRange(results.Sum(r => r.Carried), 20, int.MaxValue);
    }

    /// <summary>S34, S35.</summary>
    [Fact]
    public void Run_OnlyStalls_EndsNoHoldAndNoActivation()
    {
        for (var seed = 1; seed <= 30; seed++) RunUnbroken(WithGuests(seed, Mutant.None) with { OnlyStalls = true });
    }

    [Fact]
    public void Run_CopiesBreakOffOrGroupsReturn_BreaksNoInvariant()
    {
        for (var seed = 1; seed <= 15; seed++)
        {
            RunUnbroken(LossyCopies(seed, Mutant.None));
            RunUnbroken(GroupsReturn(seed, Mutant.None));
        }
    }

    /// <summary>S6, F8, F10.</summary>
    [Fact]
    public void Run_OnlyTheArbiterFails_ServesEveryGroupThroughout()
    {
        for (var seed = 1; seed <= 6; seed++)
            RunUnbroken(new(seed) { OnlyTheArbiterFails = true, HasGuests = true, Clients = 1, Faults = TimeSpan.FromMinutes(3) });
    }

    [Fact]
    public void Run_FaultsWhileHoldersServeWithoutTheArbiter_BreaksNoInvariant()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            RunUnbroken(WithGuests(seed, Mutant.None) with { HasOutages = true });
            RunUnbroken(WithCells(seed, Mutant.None) with { HasOutages = true });
        }
    }

    private static void RunUnbroken(StrongOptions options)
    {
        var result = StrongSimulation.Run(options);
        Assert.True(result.Violation is null, $"{result.Violation}, with {options}");
    }

    private static StrongOptions LossyCopies(int seed, Mutant mutant) => WithCells(seed, mutant) with { HasLossyCopies = true };

    /// <summary>With several stores, a silo loses groups and takes them again while it keeps its lease.</summary>
    private static StrongOptions GroupsReturn(int seed, Mutant mutant) => new(seed, mutant) { HasGrains = true, Stores = 2, Groups = 4 };

    private static StrongOptions WithGuests(int seed, Mutant mutant) => new(seed, mutant) { HasGuests = true, SilosPerSite = 3 };

    private static StrongOptions WithCells(int seed, Mutant mutant) => new(seed, mutant) { HasCells = true, Groups = 1 };

    private static StrongOptions Sleepy(int seed, Mutant mutant) => new(seed, mutant) { OnlyHoldersSleep = true, Groups = 1, Clients = 8 };

    private static StrongOptions Torn(int seed, Mutant mutant) => new(seed, mutant) { OnlyWritesAreTorn = true, Groups = 1, Clients = 8 };

    /// <summary>S3 holds at the stores even when the arbiter loses data.</summary>
    [Fact]
    public void Run_ArbiterForgets_StoresStillTakeOneHolderPerEpoch()
    {
        for (var seed = 1; seed <= 40; seed++) RunUnbroken(new StrongOptions(seed) { ArbiterForgets = true });
    }

    public static TheoryData<Mutant, int> Mutants { get; } = new()
    {
        { Mutant.NoFence, 200 },
        { Mutant.FenceWithoutNonce, 200 },
        { Mutant.SiteWideLease, 200 },
        { Mutant.AcknowledgeBeforeShrink, 50 },
        { Mutant.DeadlineFromAnswer, 500 },
        { Mutant.TakeOverFromOutside, 50 },
        { Mutant.TakeOverKeepsLostSite, 100 },
        { Mutant.TakeOverWithoutTombstone, 200 },
        { Mutant.CopyBeforeReceipt, 50 },
        { Mutant.ReadUncommitted, 200 },
        { Mutant.BlindPut, 50 },
        { Mutant.BlindRetry, 50 },
        { Mutant.ReadWithoutLease, 200 },
        { Mutant.NoDeduplication, 50 },
        { Mutant.SameIncarnationAfterLoss, 50 },
        { Mutant.DropUncommittedSuffix, 50 },
        { Mutant.AppendBehindForeignEntries, 200 },
        { Mutant.ImpatientChallenger, 200 },
        { Mutant.TakeOverUnasked, 20 },
        { Mutant.PatchOnWrongBase, 20 },
        { Mutant.HorizonIgnored, 200 },
        { Mutant.LineageIgnored, 200 },
        { Mutant.CursorPassesUnansweredPart, 50 },
        { Mutant.InstallOfIncompleteCopy, 50 },
        { Mutant.LatePartPutsCellBack, 200 },
        { Mutant.TakeOverKeepsThirdSiteUnasked, 100 },
        { Mutant.ActivationOutlivesHold, 100 },
        { Mutant.DepartureEndsBeforeHandOver, 100 },
        { Mutant.SubleaseOutlastsLease, 300 },
        { Mutant.TwoActivationsAcrossHandOver, 300 },
        { Mutant.WriteFromPausedSilo, 300 },
        { Mutant.HandOverWithoutPause, 300 },
        { Mutant.ResumesAfterAnotherHasRun, 300 },
        { Mutant.SlowIsDead, 20 },
        { Mutant.TakeOverIgnoresHeartbeats, 100 },
    };

    /// <summary>Every mutant fails the simulation within a bounded number of schedules, by an invariant and not by a crash.</summary>
    [Theory]
    [MemberData(nameof(Mutants))]
    public void Run_PlantedMistake_IsFound(Mutant mutant, int schedules)
    {
        var found = Enumerable.Range(1, schedules)
            .Select(seed => StrongSimulation.Run(mutant switch
            {
                Mutant.AppendBehindForeignEntries => Torn(seed, mutant),
                Mutant.NoFence => Sleepy(seed, mutant),
                Mutant.TakeOverUnasked => new StrongOptions(seed, mutant) { TakeOversByHand = true },
                Mutant.TakeOverKeepsThirdSiteUnasked => new StrongOptions(seed, mutant) { Sites = 3 },
                Mutant.CursorPassesUnansweredPart => LossyCopies(seed, mutant),
                Mutant.ActivationOutlivesHold => GroupsReturn(seed, mutant),
                Mutant.TakeOverIgnoresHeartbeats => new StrongOptions(seed, mutant) { HasOutages = true },
                Mutant.SlowIsDead => WithGuests(seed, mutant) with { OnlyStalls = true },
                >= Mutant.SubleaseOutlastsLease => WithGuests(seed, mutant),
                >= Mutant.ActivationOutlivesHold => new StrongOptions(seed, mutant) { HasGrains = true },
                >= Mutant.PatchOnWrongBase => WithCells(seed, mutant),
                _ => new StrongOptions(seed, mutant) { ArbiterForgets = mutant == Mutant.FenceWithoutNonce },
            }).Violation)
            .FirstOrDefault(violation => violation is not null);

        Assert.True(found is not null, $"{mutant} went unnoticed in {schedules} schedules");
        Assert.Matches(@" s: I\d+ ", found);
        TestContext.Current.SendDiagnosticMessage("{0}: {1}", mutant, found);
    }

    [Fact]
    public void Mutants_AllOfThem_AreTested() =>
        Assert.Equal(Enum.GetValues<Mutant>().Except([Mutant.None]).Order(), Mutants.Select(row => row.Data.Item1).Order());
}
