using System.Diagnostics;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>
/// S1 to S4, S6, S7 with real silos, stores and etcd in two sites and a witness, under cuts, paused and killed silos, a lost arbiter member
/// and a restarted store. The tests share one run, and each checks its record against one guarantee.
/// </summary>
[Collection(AloneTests.Name)]
public sealed class SiteCutTests(SiteCutRun run) : IClassFixture<SiteCutRun>
{
    /// <summary>Extra time that a busy machine may need to start serving, after the lease and the site grace period.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(60);

    [Fact]
    public void Registers_UsedFromBothSites_AreLinearizableAndLoseNoAcknowledgedWrite()
    {
        Require();
        var report = LinearizabilityChecker.Check(run.History, new RegisterModel());
        Assert.True(report.Verdict == LinearizabilityVerdict.Linearizable, $"seed {run.Seed}: {report.Explanation}");
    }

    [Fact]
    public void Leases_OfAGroup_NeverOverlap()
    {
        Require();
        None(LeaseLog.Overlaps(run.Leases));
    }

    [Fact]
    public void Records_OfOwnership_FollowTheRulesOfTheSet()
    {
        Require();
        None(run.Ownership.BrokenRules());
    }

    [Fact]
    public void Writes_WhileTheSitesAreApart_AreAcknowledgedAfterTheRecordThatAStoreHasLeft()
    {
        Require();
        None([.. run.Faults.Where(f => f.Fault.PartsSites).SelectMany(f => run.Ownership.AcknowledgedTooEarly(
            run.Writes.Where(w => w.Write.InvokedAt >= f.BeganAt && w.Write.ReturnedAt <= f.EndedAt), f.BeganAt)
            .Select(w => $"{f.Fault}: {w}"))]);
    }

    [Fact]
    public void Owners_WhoCanRenewTheirLease_AreNotReplaced()
    {
        Require();
        None([.. run.Faults.Where(f => f.Fault.KeepsOwners).SelectMany(
            f => run.Ownership.ChangesOfOwner(f.BeganAt, f.WholeAt).Select(c => $"{f.Fault}: {c}"))]);
    }

    [Fact]
    public void Writes_AfterAnyFault_GoOnWithinTheLease()
    {
        Require();
        var bound = NetworkSites.Timings.ChallengerSpan + NetworkSites.Timings.SiteGrace + Slack;
        None([.. run.Faults.Where(f => PauseOf(f) > bound).Select(
            f => $"{f.Fault}: a group was not written for {PauseOf(f).TotalSeconds:0.0} s; expected at most {bound.TotalSeconds:0.0} s")]);
    }

    /// <summary>
    /// A healed path is used again soon, however long the cut was. If processes must restart, the time depends on the machine.
    /// </summary>
    [Fact]
    public void Sites_AfterACut_AreWholeAgainSoon()
    {
        Require();
        None([.. run.Faults.Where(f => (f.Fault.PartsSites || f.Fault.Kind == SiteFaultKind.ArbiterOutOfReach) && f.Repair > Slack)
            .Select(f => $"{f.Fault}: whole after {f.Repair.TotalSeconds:0.0} s; expected at most {Slack.TotalSeconds:0} s")]);
    }

    /// <summary>Without this, the other tests would prove nothing.</summary>
    [Fact]
    public void Run_UnderEveryFault_SawWhatItIsJudgedBy()
    {
        Require();
        var (takeOvers, shrinks) =
            (run.Ownership.Count((old, now) => old.Holder is not null && now.Holder != old.Holder),
                run.Ownership.Count((old, now) => now.InSync.Count < old.InSync.Count));
        Tell($"seed {run.Seed}, {run.Took.TotalSeconds:0} s: {run.History.Count} operations on "
        + $"{run.History.Select(o => o.Key).Distinct().Count()} registers "
            + $"({string.Join(", ", run.History.CountBy(o => o.Outcome).Select(o => $"{o.Value} {o.Key}"))}), {run.Leases.Count} leases, "
            + $"{takeOvers} changes of holder, {shrinks} stores left a set");
        foreach (var fault in run.Faults)
            Tell($"{fault.Fault}: {Stopwatch.GetElapsedTime(fault.BeganAt, fault.EndedAt).TotalSeconds:0.0} s, a group without writes "
            + $"for {PauseOf(fault).TotalSeconds:0.0} s, "
                + $"whole {fault.Repair.TotalSeconds:0.0} s after its end");

        Assert.Equal(Enum.GetValues<SiteFaultKind>(), run.Faults.Select(f => f.Fault.Kind).Distinct().Order());
        foreach (var site in NetworkSites.Names)
            Assert.Contains(run.Writes, w => w.Write.Client.StartsWith(site, StringComparison.Ordinal));
        Assert.Equal(NetworkSites.Groups, run.Leases.Select(l => l.Group).Distinct().Count());
        Assert.True(takeOvers >= 2 * NetworkSites.Groups && shrinks >= NetworkSites.Groups,
            $"{takeOvers} changes of holder and {shrinks} stores that left a set are fewer than the faults must cause");
    }

    /// <summary>The longest that any group was not written.</summary>
    private TimeSpan PauseOf(SufferedFault fault) =>
        run.Writes.GroupBy(w => w.Group).Max(g => fault.PauseIn(g.Select(w => w.Write.ReturnedAt)));

    private void Require()
    {
        if (run.Missing is not null) Assert.Skip(run.Missing);
    }

    private void None(IReadOnlyList<string> violations) =>
        Assert.True(violations.Count == 0,
            $"seed {run.Seed}: {violations.Count} violations, the first of them {string.Join("; ", violations.Take(5))}");

    private static void Tell(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
