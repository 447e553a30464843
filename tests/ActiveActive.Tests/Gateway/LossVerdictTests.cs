using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Silo;
using ActiveActive.Traffic;
using static ActiveActive.Tests.Gateway.Examinations;

namespace ActiveActive.Tests.Gateway;

/// <summary>O12: "all is well" means that either site could be lost now.</summary>
public sealed class LossVerdictTests
{
    private static readonly SiteFacts Facts = new(["cart"], KnowsBackups: true, LastBackup: null);

    private static readonly Examination Well = new(Now)
    {
        Traffic = Traffic(Policy, hasPeer: true), Own = Gateway("a"), Checkups = [Site("a"), Site("b")],
        Ownership = new(Now, [new(0, "a", "a-1", 1, ["a", "b"], "a", true, 4000)], []),
    };

    [Fact]
    public void Sites_ThatLackNothing_CouldEachBeLost() => AssertVerdicts(Well, LossSafety.Safe, LossSafety.Safe, "all is well");

    [Fact]
    public void Witness_IsDead_NeitherSiteCouldBeLost()
    {
        var seen = ArbiterCheckup.Of([new("a", null, null), new("b", null, null), new("w", "etcd-w: refused", null)], Now);

        AssertVerdicts(Well with { Checkups = [Site("a", seen), Site("b")] }, LossSafety.Unsafe, LossSafety.Unsafe, "etcd-w");
    }

    [Fact]
    public void Store_LacksAGroup_TheOtherSiteCouldNotBeLost() => AssertVerdicts(
        Well with { Ownership = new(Now, [new(0, "a", "a-1", 1, ["a"], "a", true, 4000)], []) }, LossSafety.Unsafe, LossSafety.Safe,
        "the store of site b");

    [Fact]
    public void Site_LacksAClass_TheOtherCouldNotBeLost() => AssertVerdicts(
        Well with { Checkups = [Site("a"), Site("b", facts: Facts with { GrainTypes = ["cart", "stock"] })] }, LossSafety.Safe,
        LossSafety.Unsafe, "'stock'");

    [Theory]
    [InlineData(null, true)]
    [InlineData("refused", false)]
    public void Site_LosesWebServers_CountsUntilTheLast(string? ofSecond, bool isSafe) => AssertVerdicts(
        Well with { Servers = [new("a", "a-1", null), new("b", "b-1", "refused"), new("b", "b-2", ofSecond)] },
        isSafe ? LossSafety.Safe : LossSafety.Unsafe, LossSafety.Safe, isSafe ? "all is well" : "in site b");

    [Fact]
    public void Import_NeedsASite_ThatOneCouldNotBeLost()
    {
        ProcessCheckup importing = new("a-1", null, [new("ImportNeedsSite", "b", "needs site b", "wait", IsCurrent: true, default)]);

        AssertVerdicts(Well with { Checkups = [Site("a", importing), Site("b")] }, LossSafety.Safe, LossSafety.Unsafe, "needs site b");
    }

    [Fact]
    public void Failover_NeedsAnOperator_IsNotWell()
    {
        var policy = PolicyDocument.From(new TrafficPolicy { Failover = new() { Mode = FailoverMode.Assisted } });

        AssertVerdicts(Well with { Traffic = Traffic(policy, hasPeer: true) }, LossSafety.Unsafe, LossSafety.Unsafe, "for an operator");
    }

    [Fact]
    public void Gateways_AreAllInOneSite_ThatOneCouldNotBeLost() =>
        AssertVerdicts(Well with { Traffic = Traffic(Policy, hasPeer: false) }, LossSafety.Unsafe, LossSafety.Safe, "no gateway");

    [Theory]
    [InlineData(null, "earlier release")]
    [InlineData("timeout", "do not say")]
    public void Site_DoesNotTell_IsUnknownAndNeverWell(string? error, string said) => AssertVerdicts(
        Well with { Checkups = [Site("a"), new("b", Now, Now, []) { Unknown = error }] }, LossSafety.Unknown, LossSafety.Unknown, said);

    [Fact]
    public void Certificate_OfTheWitness_IsTheFirstToEndAndAFindingThreeWeeksBefore()
    {
        var seen = ArbiterCheckup.Of([new("etcd-a", null, Now.AddDays(300)), new("etcd-w", null, Now.AddDays(20))], Now);
        var own = Gateway("a") with { FirstCertificate = new("service", Now.AddDays(60)) };

        var found = DoctorDocument.Of(Well with { Own = own, Checkups = [Site("a", seen), Site("b")] });

        Assert.Equal(new("the arbiter's member etcd-w", Now.AddDays(20)), found.FirstCertificate);
        Assert.Equal(["CertificateEnds"], Assert.Single(found.Findings).Kinds);
    }

    private static void AssertVerdicts(Examination found, LossSafety ofA, LossSafety ofB, string summary)
    {
        var told = DoctorDocument.Of(found);
        Assert.Equal([("a", ofA), ("b", ofB)], told.Sites.Select(site => (site.Site, site.Loss)));
        Assert.Contains(summary, told.Summary, StringComparison.Ordinal);
    }

    private static ActiveActive.Gateway.Admin.Doctor.SiteCheckup Site(string site, ProcessCheckup? told = null, SiteFacts? facts = null) =>
        new(site, Now, Now, [(told ?? new("", null, [])) with { Site = facts ?? Facts }]);

    private static GatewayReport Gateway(string site) => new() { Name = $"gateway-{site}", Site = site, Policy = Policy, Concerns = [] };

    private static TrafficDocument Traffic(PolicyDocument policy, bool hasPeer) => new(
        "gateway-a", policy, [.. "ab".Select(site => new SiteReport($"{site}", "up", false, null, new(0, 0, 0, [], [])))],
        hasPeer ? [new("gateway-b", "", Reachable: true, null, Gateway("b"))] : [], null);
}
