using ActiveActive.Simulation.Judging;
using ActiveActive.Simulation.Programs;

namespace ActiveActive.Tests.Simulation;

/// <summary>G9, S1 and S2 as a user sees them: a grain answers as on plain Orleans. And the proof that the judge can fail.</summary>
public sealed class ProgramJudgeTests
{
    private static readonly JudgeOptions Options = new(LastResort.Limit);

    [Fact]
    public async Task Programs_InTwoSites_AnswerAsOnPlainOrleans()
    {
        await using var judge = await ProgramJudge.StartAsync(Options);
        var campaign = new Campaign<Statement>(judge);

        await campaign.RunAsync(seed: 1, programs: 400, TimeSpan.MaxValue);

        await campaign.ShrinkAsync(TimeSpan.FromSeconds(30));
        Assert.True(campaign.Failures.Count == 0, campaign.Report("programs"));
    }

    [Fact]
    public async Task Judge_OfPlainOrleans_FindsEachPlantedMistakeAndNothingElse()
    {
        await using var judge = await ProgramJudge.StartOnPlainOrleansAsync(Options);
        Assert.Equal("", (await RunAsync(judge, ProgramMutant.None, 150)).Report("programs"));

        foreach (var (mutant, kind) in new[]
        {
            (ProgramMutant.Interleaves, "begins in the middle of"),
            (ProgramMutant.ForgetsWrites, "the state differs"),
            (ProgramMutant.RefusesWrites, "a step of a call fails"),
            (ProgramMutant.KeepsEtag, "Etag is 'same' instead of 'new'"),
            (ProgramMutant.KeepsHalfAChange, "the state differs"),
            (ProgramMutant.MixesUpCallers, "the request context differs"),
            (ProgramMutant.SkipsDeactivation, "OnDeactivateAsync is skipped"),
        })
            Assert.Contains(kind, (await RunAsync(judge, mutant, 60)).Report($"{mutant}"), StringComparison.Ordinal);

        var shrunk = await RunAsync(judge, ProgramMutant.MixesUpCallers, 20);
        await shrunk.ShrinkAsync(TimeSpan.MaxValue);
        // The program, a phase or hook, a call, and the change.
        Assert.InRange(shrunk.Failures.Min(failure => failure.Program.Size), 4, 6);
    }

    private static async Task<Campaign<Statement>> RunAsync(ProgramJudge judge, ProgramMutant mutant, int programs)
    {
        judge.Mutant = mutant;
        var campaign = new Campaign<Statement>(judge);
        await campaign.RunAsync(seed: 1, programs, TimeSpan.MaxValue);
        return campaign;
    }
}
