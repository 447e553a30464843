using System.Net.Sockets;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Reports;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Completes a drill's report after the restore: checks its callers' history, verifies all data, removes its own state.</summary>
internal sealed class DrillEnding(
    DrillReport report, DrillJournal journal, PlanRunner runner, DrillLoad load, DrillVerification verification, DrillCleanup cleanup,
    TimeProvider time)
{
    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(5);

    private readonly List<string> _notChecked = [];

    /// <returns>Null when another gateway has taken over meanwhile, or this one stops.</returns>
    public async Task<DrillReport?> RunAsync(
        Func<RecordedRun, (IReadOnlyList<DrillFigure>, IReadOnlyList<DrillVerdict>)> judge, CancellationToken leaving)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(journal.TakenOver, leaving);
        try
        {
            try
            {
                await journal.SaveAsync(run => run with { Phase = DrillPhase.Checking }, stop.Token);
            }
            catch (ArbiterUnreachableException)
            {
                // A later heartbeat records it.
            }

            await JudgeAsync(judge, stop.Token);
            // Before the cleanup: the drill's own grains were written during the fault, so they are the likeliest to differ.
            await VerifyAsync(stop.Token);
            report.Left = await cleanup.RemoveAsync(journal, stop.Token);
            return report with { NotChecked = _notChecked, Events = journal.Events, EndedAt = time.GetUtcNow() };
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task JudgeAsync(
        Func<RecordedRun, (IReadOnlyList<DrillFigure>, IReadOnlyList<DrillVerdict>)> judge, CancellationToken stop)
    {
        try
        {
            await runner.StopLoadAsync(stop);
            var run = await load.SettleAsync(verification.Sites, Settling, stop);
            if (!load.IsReplicated) _notChecked.Add("replicated state: the sites run without it");
            if (load.WithoutTransfers is { } why) _notChecked.Add($"transactions: {why}");
            if (run.Publishers.Count == 0) _notChecked.Add("the outbox: it acknowledged no event");
            (report.Figures, report.Verdicts) = judge(run);
            (report.SliceSeconds, report.Calls) = DrillJudge.CallsOverTime(run);
            if (report.Figures.FirstOrDefault(f => !f.IsMet) is { } missed) Fail($"{missed.Name}: {missed.Value} {missed.Unit}".TrimEnd());
            FailIfBroken();
        }
        catch (Exception error) when (!stop.IsCancellationRequested
            && error is ActiveActiveException or OperationCanceledException or HttpRequestException or SocketException)
        {
            Fail($"the data could not be checked: {error.Message}");
        }
    }

    private async Task VerifyAsync(CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, journal.Unwanted);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            journal.Note(DrillEventKind.Step, "verify all data");
            report.Verdicts = [.. report.Verdicts, .. await verification.RunAsync(load.IsReplicated, _notChecked, either.Token)];
        }
        catch (Exception) when (journal.Unwanted.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            if (report.Outcome == DrillOutcome.Passed) report.Outcome = DrillOutcome.Aborted;
            Fail(journal.Why!);
            report.Verdicts =
                [.. report.Verdicts, DataVerdicts.NotVerified(DataVerdicts.All, "the drill was aborted; run 'activeactive verify'")];
        }

        FailIfBroken();
    }

    private void FailIfBroken()
    {
        if (report.Verdicts.FirstOrDefault(v => v.Violations > 0) is { } broken) Fail($"{broken.Promise}: {broken.First[0]}");
    }

    private void Fail(string why)
    {
        if (report.Outcome == DrillOutcome.Passed) report.Outcome = DrillOutcome.Failed;
        if (report.Why.Length > 0) return;
        report.Why = why;
        journal.Note(DrillEventKind.Trouble, why);
    }
}
