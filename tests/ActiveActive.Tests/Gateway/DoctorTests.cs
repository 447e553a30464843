using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Load;
using ActiveActive.Traffic;
using ActiveActive.World;
using static ActiveActive.Tests.Gateway.Examinations;

namespace ActiveActive.Tests.Gateway;

/// <summary><c>/admin/doctor</c>: the cause comes first, and its consequences are listed under it, not as separate findings.</summary>
public sealed class DoctorTests
{
    [Fact]
    public void AllIsWell_SaysNothing() => Assert.Empty(Diagnosis.Of(Examined()));

    [Fact]
    public void StrongState_FullOfResults_IsNamedWithTheSettings()
    {
        var owned = Owned(("a", true, ["a", "b"]));

        var finding = Assert.Single(
            Diagnosis.Of(
                Examined() with { Ownership = owned with { Groups = [owned.Groups[0] with { FullState = "gate/north|passed" }] } }));

        Assert.Contains("gate/north|passed", finding.What, StringComparison.Ordinal);
        Assert.Contains("Strong:ResultRetention", finding.Remedy, StringComparison.Ordinal);
    }

    /// <summary>F10.</summary>
    [Theory]
    [InlineData("down", "2 of 3 members of the arbiter are missing: one, two", "restart them")]
    [InlineData("degraded", "3 of 3 members of the arbiter are degraded: one, two, three", "etcd is full")]
    public void Arbiters_ThatStillRun_AreNotToBeRestarted(string others, string what, string remedy)
    {
        var world = new WorldDocument
        {
            Arbiters = [Process("one", "c", others), Process("two", "c", others), Process("three", "c", "degraded")],
        };

        var finding = Assert.Single(Diagnosis.Of(Examined() with { World = world }));

        Assert.Equal(what, finding.What);
        Assert.Contains(remedy, finding.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("arbiter-a", "1 of 3 members of the arbiter is missing: arbiter-a")]
    [InlineData("far-arbiter", "the far site's arbiter is missing")]
    public void Arbiters_OfTheCityAndOfAFarSite_AreCountedApart(string missing, string what)
    {
        string[] names = ["arbiter-a", "arbiter-b", "arbiter-c", "far-arbiter"];
        var world = new WorldDocument { Arbiters = [.. names.Select(name => Process(name, "c", name == missing ? "down" : "up"))] };

        Assert.Equal(what, Assert.Single(Diagnosis.Of(Examined() with { World = world })).What);
    }

    [Fact]
    public void ASiteIsLost_IsTheOnlyFinding()
    {
        var found = Examined(healthOfB: "down", lossA: 1204) with
        {
            World = new WorldDocument { Silos = [Process("b-1", "b", "down")], Stores = [Process("store-b", "b", "down")] },
            Ownership = Owned(("a", true, ["a"]), ("b", false, ["a", "b"])),
            Replication = new(Now, [Site("a", lost: 1204), new(SiteId.Parse("b"), null, "it does not answer")]),
        };

        var finding = Assert.Single(Diagnosis.Of(found));

        Assert.Equal("no gateway reaches site b; 1,204 writes would be lost if a died now", finding.What);
        Assert.Equal(
            ["site b's store does not answer: store-b is down",
                "b-1 is down", "1 of 2 groups of strong state have no live owner, and take no calls",
                "the store of site b lacks 1 group of strong state, which another loss would stop",
                "site b does not report its replication status: it does not answer"],
            finding.Follows);
    }

    [Fact]
    public void AnInjectedFault_ExplainsWhatItDid()
    {
        var found = Examined() with
        {
            Faults =
            [
                new FaultStatus
                {
                    Id = "f1", Kind = "pause", Target = "hub-a", Processes = ["hub-a"], State = "active", Since = Now.AddMinutes(-3)
                }
            ],
            World = new WorldDocument { Hubs = [Process("hub-a", "a", "paused")] },
            Replication = new(Now, [Site("a", lost: 7, waits: 170_000), Site("b")]),
        };

        var finding = Assert.Single(Diagnosis.Of(found));

        Assert.Equal((Now.AddMinutes(-3), "it ends automatically, or with: activeactive heal f1"), (finding.Since, finding.Remedy));
        Assert.Equal(["hub-a is paused", "site a cannot send its writes: 7 writes would be lost if a died now"], finding.Follows);
    }

    /// <summary>The site's gateway died with it; its last report is still shown, but is stale.</summary>
    [Fact]
    public void ASiteIsLostWithItsGateway_IsTheOnlyFinding()
    {
        var found = Examined() with
        {
            Traffic = Seen(null, ("a", "up"), ("b", "down")) with
            {
                Peers =
                [
                    new("gateway-b", "", Reachable: false, "connection refused", new GatewayReport
                    {
                        Name = "gateway-b", Site = "b", Policy = Policy, Sites = Seen(null, ("a", "up"), ("b", "up")).Sites,
                    }),
                ],
            },
            World = new WorldDocument { Gateways = [Process("gateway-b", "b", "down")] },
        };

        var finding = Assert.Single(Diagnosis.Of(found));

        Assert.Equal("no gateway reaches site b", finding.What);
        Assert.Equal(["gateway-b does not answer the other gateway: connection refused", "gateway-b is down"], finding.Follows);
    }

    /// <summary>A pending operator decision is not hidden under its cause.</summary>
    [Fact]
    public void ASiteSeemsToBeLost_TheOperatorIsAskedFirst()
    {
        var asked = new SiteFailover { Site = SiteId.Parse("b"), Phase = FailoverPhase.LossProposed, Since = Now, Why = "nobody hears it" };
        var failover = FailoverDocument.Of(new FailoverPolicy { Mode = FailoverMode.Assisted }.With(asked));

        var findings = Diagnosis.Of(Examined() with
        {
            Traffic = Seen(null, ("a", "up"), ("b", "down")) with { Policy = Policy with { Failover = failover } },
        });

        Assert.Equal(["site b seems to be lost: nobody hears it", "no gateway reaches site b"], findings.Select(f => f.What));
        Assert.Equal("fail over to the other sites: activeactive failover approve", findings[0].Remedy);
    }

    /// <summary>An installation without strong or without replicated state lacks nothing.</summary>
    [Fact]
    public void PartsThatAreNotUsed_AreNotMissed() => Assert.Empty(Diagnosis.Of(
        Examined(arbiterTrouble: "the silos of this site have no arbiter.") with
        {
            Ownership = Owned(),
            Replication = new(Now, [new(SiteId.Parse("a"), null, "this site runs without replicated state.")]),
        }));

    [Fact]
    public void APartThatNobodyAnswers_IsAFinding() => Assert.Equal(
        "nobody says who owns strong state: 503",
        Assert.Single(Diagnosis.Of(Examined() with { Ownership = null, Unanswered = [("who owns strong state", "503")] })).What);

    [Fact]
    public void ADeadSilo_ExplainsGroupsWithoutAnOwner()
    {
        var finding = Assert.Single(Diagnosis.Of(Examined() with
        {
            World = new WorldDocument { Silos = [Process("a-2", "a", "down")] },
            Ownership = Owned(("a", false, ["a", "b"])),
        }));

        Assert.Equal(("a-2 is down", 1), (finding.What, finding.Follows.Count));
    }

    [Fact]
    public void AStoreThatIsFull_IsTheCauseWithItsRemedy()
    {
        var found = Examined();
        var trouble = new SiteTrouble("store", "its store is full", Now.AddMinutes(-2), Now, 3) { Remedy = "raise its maxmemory" };
        found = found with
        {
            Traffic = found.Traffic! with { Sites = [found.Traffic.Sites[0] with { Trouble = trouble }, found.Traffic.Sites[1]] },
            Ownership = Owned(("a", false, ["a", "b"])),
        };

        var finding = Assert.Single(Diagnosis.Of(found));

        Assert.Equal("site a's store is full; the other sites take its calls", finding.What);
        Assert.Equal((Now.AddMinutes(-2), "raise its maxmemory", 1), (finding.Since, finding.Remedy, finding.Follows.Count));
    }

    /// <summary>Neither has to do with the other.</summary>
    [Fact]
    public void TwoCauses_AreTwoFindings()
    {
        var found = Examined(arbiterTrouble: "no member answers") with
        {
            Ownership = Owned(("a", false, ["a", "b"])),
            Replication = new(Now, [Site("a"), Site("b", parked: 3)]),
        };

        var findings = Diagnosis.Of(found);

        Assert.Equal(
            ["the arbiter is unreachable: no member answers", "site b could not apply 3 events, so the sites differ"],
            findings.Select(f => f.What));
        Assert.Single(findings[0].Follows);
    }

    /// <summary>A cause is not grouped under a similar one: one site's writes do not wait for the other site's hub.</summary>
    [Fact]
    public void AHubOfTheOtherSite_ExplainsNothingHere()
    {
        var found = Examined() with
        {
            World = new WorldDocument { Hubs = [Process("hub-b", "b", "down")] },
            Replication = new(Now, [Site("a", lost: 1, waits: 20_000), Site("b")]),
        };

        Assert.Equal(2, Diagnosis.Of(found).Count);
    }

    [Theory]
    [InlineData("unanswered", 2, null)]
    [InlineData("unanswered", 1200, "site a answered 1,200 calls too late, which others took")]
    [InlineData("overloaded", 1, "site a was overloaded for 1 call, which others took")]
    [InlineData("unavailable", 2, "site a is reachable but did not serve 2 calls, which others took: told so")]
    public void CallsThatOthersTook_AreNothingOrWhatTheyAre(string reason, int calls, string? expected) =>
        Assert.Equal(expected, Diagnosis.Of(Troubled(new SiteTrouble(reason, "told so", Now, Now, calls))).SingleOrDefault()?.What);

    [Fact]
    public void AStoreThatIsAway_IsSaidWithSinceWhen()
    {
        var found = Troubled(new SiteTrouble("store", "its store cannot be reached", Now.AddMinutes(-2), Now, 0) { Remedy = "look" }) with
        {
            World = new WorldDocument { Stores = [Process("store-a", "a", "down")] },
        };

        var finding = Assert.Single(Diagnosis.Of(found));

        Assert.Equal(("site a's store does not answer: store-a is down", Now.AddMinutes(-2)), (finding.What, finding.Since));
    }

    /// <summary>It would not come back with the site, so it is not listed as a consequence.</summary>
    [Fact]
    public void AProcessThatWasGivenUp_IsToldWithItsLastWordsAndTheCommand()
    {
        var findings = Diagnosis.Of(Examined(healthOfB: "down") with
        {
            World = new WorldDocument { Silos = [Process("b-1", "b", "down")] },
            Ended = [new EndedProcess("b-1", Now.AddMinutes(-5), "ended 9 times", IsGivenUp: true, "logs/b-1.log", ["no space left"])],
        });

        Assert.Equal(["no gateway reaches site b", "b-1 is down (given up: ended 9 times)"], findings.Select(f => f.What));
        Assert.Equal((Now.AddMinutes(-5), "fix the error in its log (logs/b-1.log), then: activeactive start b-1"),
            (findings[1].Since, findings[1].Remedy));
        Assert.Equal(["no space left"], findings[1].LastWords);
    }

    [Theory]
    [InlineData("power-loss", true, null, null)]
    [InlineData("process-death", false, "NotPowerSafe", null)]
    [InlineData("unknown", false, "DurabilityUnknown", null)]
    [InlineData("declared-power-loss", true, null, "DurabilityDeclared")]
    [InlineData("declared-process-death", false, null, "DurabilityDeclared")]
    public void AStoresDurability_IsStatedOnlyAsFarAsItIsKnown(string durability, bool isSafe, string? finding, string? note)
    {
        var site = Site("a");
        var found = Examined() with
        {
            Replication = new(Now, [site with { Report = site.Report! with { Store = new("1", durability, isSafe, 10) } }]),
        };

        Assert.Equal((finding, note),
            (Diagnosis.Of(found).SingleOrDefault()?.Kinds[0], Diagnosis.Notes(found).SingleOrDefault()?.Kinds[0]));
    }

    [Fact]
    public void AConcernOfSeveralSilos_IsSaidOnce_AndFollowsFromTheSiteThatItIsAbout()
    {
        ProcessCheckup Cut(string silo, int age) =>
            new(silo, Now, [new("LinkDown", "b", "has no connection to site b", "look", IsCurrent: true, TimeSpan.FromSeconds(age))]);
        SiteCheckup[] checkups = [new("a", Now, Now, [Cut("a-2", 40), Cut("a-1", 30)])];

        var alone = Assert.Single(Diagnosis.Of(Examined() with { Checkups = checkups }));
        var effect = Assert.Single(Diagnosis.Of(Examined(healthOfB: "down") with { Checkups = checkups }));

        Assert.Equal(("a-1 (like a-2) has no connection to site b", Now.AddSeconds(-40)), (alone.What, alone.Since));
        Assert.Equal(["SiteDown", "LinkDown"], effect.Kinds);
    }

    [Fact]
    public void AConcernThatSilosHaveTwice_NamesEachOnce()
    {
        ProcessCheckup Lost(string silo) => new(silo, Now, [new("SiloLost", "", "died", "look", IsCurrent: true, TimeSpan.Zero)]);
        SiteCheckup[] checkups = [new("a", Now, Now, [Lost("a-1"), Lost("a-1"), Lost("a-3"), Lost("a-3")])];

        Assert.Equal("a-1 (like a-3) died", Assert.Single(Diagnosis.Of(Examined() with { Checkups = checkups })).What);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(40, 2)]
    public void FailedCalls_FromBeforeAnInjectedFault_AreNotItsEffect(int seconds, int findings) => Assert.Equal(findings, Diagnosis.Of(
        Examined() with
        {
            Faults = [new() { Id = "f1", Kind = "kill", Target = "a-2", State = "active", Since = Now.AddSeconds(-3) }],
            World = new WorldDocument { Silos = [Process("a-2", "a", "starting")] },
            Own = new()
            {
                Name = "gateway-a", Site = "a", Policy = Policy,
                Concerns = [new(FailedCalls.Kind, "504", "failed calls", "", IsCurrent: true, TimeSpan.FromSeconds(seconds))],
            },
        }).Count);

    [Fact]
    public void SilosThatDoNotSayHowTheyAre_AreNotTakenForWell() => Assert.Equal(
        "the silos of site b do not say how they are: no answer came in time",
        Assert.Single(Diagnosis.Of(Examined() with { Checkups = [new("b", Now, Now, []) { Unknown = "no answer came in time" }] })).What);

    /// <summary>F26, F27 and F33.</summary>
    [Fact]
    public void AnOlderGatewayWithAnotherPolicy_IsAFinding_ItsReleaseAndADrainAreNotes()
    {
        var peer = new PeerReport("gateway-b", "", Reachable: true, "no site c", new() { Name = "gateway-b", Site = "b", Policy = Policy });
        var found = Examined() with { Traffic = Examined().Traffic! with { Peers = [peer], Policy = Policy with { Drained = ["b"] } } };

        Assert.Equal(["PolicyDiffers"], Assert.Single(Diagnosis.Of(found)).Kinds);
        Assert.Equal(["Drained", "EarlierRelease"], Diagnosis.Notes(found).SelectMany(note => note.Kinds));
    }
}
