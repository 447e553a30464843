using ActiveActive.Drills.Anomalies;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Tests.Chaos;

/// <summary>A recorded run can be judged again from its folder alone, to the same verdicts.</summary>
public sealed class RunFolderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("activeactive-run-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task ReadAsync_WhatWasWritten_IsJudgedAlike()
    {
        var run = AnomalyPlanter.Plant(AnomalyPlanter.Plant(RecordedRuns.Healthy(3), Anomaly.StaleRead)!, Anomaly.StaleAnswer)!;
        await RunFolder.WriteAsync(_folder, run, TestContext.Current.CancellationToken);
        var read = await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken);

        Assert.Equal(run.Header with { Sites = [], Silos = null }, read.Header with { Sites = [], Silos = null });
        Assert.Equal(run.Header.Silos, read.Header.Silos);
        Assert.Equal(run.Answers.Select(a => (a.Site, a.Source, a.Key, a.Number, a.Version)),
            read.Answers.Select(a => (a.Site, a.Source, a.Key, a.Number, a.Version)));
        Assert.Equal(run.Header.Sites, read.Header.Sites);
        Assert.Equal(run.Strong, read.Strong);
        Assert.Equal(run.Faults, read.Faults);
        Assert.Equal(run.Replicated.Count, read.Replicated.Count);
        Assert.Equal(Texts(RunChecker.Check(run)), Texts(RunChecker.Check(read)));
    }

    [Fact]
    public async Task ReadAsync_WithoutAHeader_SaysSo()
    {
        await RunFolder.WriteAsync(_folder, RecordedRuns.Healthy(3), TestContext.Current.CancellationToken);
        File.Delete(Path.Combine(_folder, "run.json"));

        await Assert.ThrowsAnyAsync<IOException>(() => RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task ReadAsync_ARecordWithoutAnswers_HasNone()
    {
        await RunFolder.WriteAsync(_folder, RecordedRuns.Healthy(3), TestContext.Current.CancellationToken);
        File.Delete(Path.Combine(_folder, "answers.jsonl"));

        Assert.Empty((await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken)).Answers);
    }

    [Fact]
    public async Task ReadAsync_WithTransactions_IsJudgedAlike()
    {
        var run = AnomalyPlanter.Plant(AnomalyPlanter.Plant(RecordedRuns.WithTransactions(3), Anomaly.WriteSkew)!, Anomaly.HalfTransfer)!;
        await RunFolder.WriteAsync(_folder, run, TestContext.Current.CancellationToken);
        var read = await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken);

        Assert.Equal(run.Transactions.Select(t => t.ToString()), read.Transactions.Select(t => t.ToString()));
        Assert.Equal(run.Ledgers.SelectMany(l => l.Transfers), read.Ledgers.SelectMany(l => l.Transfers));
        Assert.Equal(Texts(RunChecker.Check(run)), Texts(RunChecker.Check(read)));
    }

    [Fact]
    public async Task ReadAsync_ARecordOfBeforeTransactions_IsJudgedWithoutThem()
    {
        await RunFolder.WriteAsync(_folder, RecordedRuns.WithTransactions(3), TestContext.Current.CancellationToken);
        File.Delete(Path.Combine(_folder, "transactions.jsonl"));
        File.Delete(Path.Combine(_folder, "ledgers.jsonl"));
        var read = await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken);

        Assert.Equal(Texts(RunChecker.Check(RecordedRuns.Healthy(3))), Texts(RunChecker.Check(read)));
    }

    [Fact]
    public async Task ReadAsync_WithAnApplication_JudgesItToo()
    {
        var run = RecordedRuns.Healthy(3) with { Application = AnomalyPlanter.Plant(RecordedRuns.Healthy(4), Anomaly.StaleRead) };
        await RunFolder.WriteAsync(_folder, run, TestContext.Current.CancellationToken);
        var read = await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken);

        Assert.Equal(["Application: Linearizability"], RunChecker.Check(read).Where(v => !v.Held).Select(v => v.Name));

        await RunFolder.WriteAsync(_folder, run with { Application = null }, TestContext.Current.CancellationToken);
        Assert.Null((await RunFolder.ReadAsync(_folder, TestContext.Current.CancellationToken)).Application);
    }

    private static string[] Texts(IEnumerable<CheckVerdict> verdicts) =>
        [.. verdicts.Select(v => $"{v.Name}: {string.Join(" ", v.Violations)}")];
}
