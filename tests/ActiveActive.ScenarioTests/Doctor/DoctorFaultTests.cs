using ActiveActive.Arbitration;
using ActiveActive.EventHubs;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo;

namespace ActiveActive.Tests.Doctor;

/// <summary>Faults of two running sites, as a gateway's <c>/admin/doctor</c> tells them.</summary>
public sealed class DoctorFaultTests
{
    /// <summary>Their instruments belong to the process, which here is shared with other tests.</summary>
    private static readonly string[] OfOtherTests =
        ["OperatorsRefused", "ConflictsLost", "StateDamaged", "ArbiterNotCompacted", "ActivationsFail", "CallsPileUp"];

    [Fact]
    public async Task Sites_ThatWork_HaveNoFinding()
    {
        await using var world = await Examined.StartAsync();
        await world.Sites.A.Grains.GetGrain<ILimitedReplicated>("x").Write(1);
        await world.Sites.B.Grains.GetGrain<ILimitedStrong>("x").Write(1);
        await world.Sites.SettledAsync(TestContext.Current.CancellationToken);

        await Until.HoldsAsync("all to be well", async () =>
            (await world.AskAsync()).Findings.FirstOrDefault(finding => !finding.Kinds.All(OfOtherTests.Contains))?.What);
    }

    /// <summary>O12: the only gateway is site a's.</summary>
    [Fact]
    public async Task Outlook_OfSitesThatWork_IsToldAndExported()
    {
        await using var world = await Examined.StartAsync();
        var began = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        await new DataNotes(world.Sites.A.Memory.Arbiter).RecordBackupAsync("b", began, TestContext.Current.CancellationToken);

        await Until.AnswerAsync("the verdicts, and the backup", world.AskAsync, found =>
            found is { Sites: [{ Loss: LossSafety.Unsafe }, { Loss: LossSafety.Safe }], Backup.Last: { } last } && last == began);
        var gateway = world.Gateway.Host.Public.Services;
        await Until.TrueAsync("their metrics", () =>
            Measured.Read(gateway, "activeactive.doctor.loss_safe").GetValueOrDefault("b") == 1
            && Measured.Read(gateway, "activeactive.doctor.backup.time").GetValueOrDefault("") == began.ToUnixTimeSeconds());
        Assert.Equal(0, Measured.Read(gateway, "activeactive.doctor.loss_safe")["a"]);
    }

    /// <summary>O12: gateways exchange their reports only once a second.</summary>
    [Fact]
    public async Task OtherGateway_ThatHasJustChanged_IsAskedAnew()
    {
        var status = 500;
        await using var other = StubServer.Create();
        other.MapPost("/admin/traffic/exchange", () => Results.StatusCode(Volatile.Read(ref status)));
        await other.StartAsync(TestContext.Current.CancellationToken);
        await using var world = await Examined.StartAsync($"Gateway:Peers:gateway-b={other.Urls.Single()}");
        var exchange = world.Gateway.Host.Public.Services.GetRequiredService<PolicyExchange>();
        await Until.TrueAsync("an exchange", () => exchange.Peers[0].Error == "it answered 500.");

        Volatile.Write(ref status, 503);

        var finding = Assert.Single((await world.AskAsync()).Findings, one => one.Kinds.Contains("GatewayDown"));
        Assert.DoesNotContain("answered 500", finding.What, StringComparison.Ordinal);
    }

    /// <summary>F15: the site link works, so the other site answers every question about its progress, with no progress.</summary>
    [Fact]
    public async Task Site_ThatReadsNothing_IsTheCauseOfUnconfirmedWrites_WithItsError()
    {
        await using var world = await Examined.StartAsync("Replication:ComparePeriod=01:00:00");
        var hubs = world.Sites.A.Memory.World.Hubs.Between(world.Sites.A.Id, world.Sites.B.Id);

        hubs.Cut();
        await world.Sites.A.Grains.GetGrain<ILimitedReplicated>("x").Write(1);

        var finding = await world.FindingAsync("HubNotRead", "WritesUnconfirmed");
        Assert.Matches(@"^b-1 cannot read the hub of site a: partition \d+: \S", finding.What);
        Assert.Contains("no other site confirms the writes that site a has sent: 1 write would be lost if a died now", finding.Follows);
        hubs.Heal();
        await world.GoneAsync("HubNotRead", "WritesUnconfirmed");
    }

    /// <summary>F15.</summary>
    [Fact]
    public async Task Hub_ThatIsDown_IsTheCauseOfAFullOutbox()
    {
        await using var world = await Examined.StartAsync("Replication:MaxDirtyGrains=1");

        world.Sites.A.Memory.Hub.Stop();
        await world.Sites.A.Grains.GetGrain<ILimitedReplicated>("x").Write(1);

        var finding = await world.FindingAsync("HubNotWritten", "WritesWait", "OutboxFull");
        Assert.StartsWith("a-1 cannot write to its site's hub: ", finding.What, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hub_ThatThrottles_IsNamedAsSuch()
    {
        await using var world = await Examined.StartAsync();
        var hub = world.Sites.A.Services.GetRequiredKeyedService<HubHealth>(ReplicationStreams.WriterName);

        await Until.HoldsAsync("the doctor to name throttling", async () =>
        {
            hub.Throttled("server busy");
            return (await world.AskAsync()).Findings.Any(finding => finding.Kinds[0] == "HubThrottled"
                && finding.Remedy.Contains("throughput units", StringComparison.Ordinal)) ? null : "it does not";
        });
    }

    /// <summary>F6.</summary>
    [Fact]
    public async Task Sites_ThatAreCutApart_HaveUnconfirmedWritesAndMissAcknowledgements()
    {
        await using var world = await Examined.StartAsync("Replication:RemoteAckTimeout=00:00:01");

        world.Sites.Cut();
        var grain = world.Sites.A.Grains.GetGrain<ILimitedReplicated>("x");

        await world.FindingWhileAsync(() => Assert.ThrowsAsync<RemoteAcknowledgementException>(grain.WriteToBoth), "RemoteAckMissed");
        await world.FindingAsync("WritesUnconfirmed");
    }

    /// <summary>F12.</summary>
    [Fact]
    public async Task Store_ThatLostItsData_IsNamed()
    {
        await using var world = await Examined.StartAsync();
        await world.AskAsync();

        world.Sites.B.LoseStore();

        Assert.Equal("b-1 found that the site's store may have lost data", (await world.FindingAsync("StoreLostData")).What);
    }

    /// <summary>F14: effects outlast their cause, which must not be forgotten before them.</summary>
    [Fact]
    public async Task Store_ThatWasAway_IsRemembered()
    {
        await using var world = await Examined.StartAsync();

        world.Sites.B.Memory.Store.Stop();
        await world.FindingAsync("StoreUnwell");
        await world.Sites.B.Grains.GetGrain<ICheckupGrain>(0).GetAsync();
        world.Sites.B.Memory.Store.Start();

        Assert.StartsWith("b-1 was told earlier that", (await world.NoteAsync("StoreWasUnwell")).What, StringComparison.Ordinal);
    }

    /// <summary>F8 to F10.</summary>
    [Fact]
    public async Task Arbiter_ThatDoesNotAnswer_IsTheCauseOfWhatTheSilosSee()
    {
        await using var world = await Examined.StartAsync("Strong:LeaseDuration=00:00:05", "Strong:PeerSilence=00:00:01");

        world.Sites.A.Memory.World.Arbiter.OnCall = _ => ArbiterFault.LoseRequest;

        await world.FindingAsync("ArbiterAway", "ArbiterUnanswered");
    }

    /// <summary>S6: it still answers the gateway's reads.</summary>
    [Fact]
    public async Task Arbiter_ThatIsFull_LeavesNoRoomForASecondFault()
    {
        await using var world = await Examined.StartAsync("Strong:LeaseDuration=00:00:05");

        world.Sites.A.Memory.World.Arbiter.OnCall = change => change is null ? ArbiterFault.None : ArbiterFault.Refuse;

        await world.FindingAsync("Failsafe");
    }

    /// <summary>F12.</summary>
    [Fact]
    public async Task Group_ThatEndsWithItsStore_IsNoted()
    {
        await using var world = await Examined.StartAsync();

        world.Sites.A.LoseStore();

        await world.NoteAsync("GroupsLost");
    }

    /// <summary>F3, before its peers have voted it out.</summary>
    [Fact]
    public async Task Silo_ThatDoesNotAnswer_IsNamed()
    {
        var thawed = new TaskCompletionSource();
        await using var world = await Examined.StartAsync(silo => silo.AddIncomingFault(async call =>
        {
            if (call.Grain is CheckupService) await thawed.Task;
            await call.Invoke();
        }));

        Assert.Equal("a-1 is a member of its cluster but does not answer", (await world.FindingAsync("SiloSilent")).What);
        thawed.SetResult();
        await world.GoneAsync("SiloSilent");
    }

    /// <summary>F21 and F32.</summary>
    [Fact]
    public async Task Grains_ThatCannotActivateOrRead_AreNamed()
    {
        await using var world = await Examined.StartAsync(silo => silo.AddIncomingFault(
            call => call.Grain is LimitedPlain ? throw new SchemaTooNewException($"{call.TargetId}", 2, 1) : call.Invoke()));
        var (grains, next) = (world.Sites.A.Grains, 0);

        await world.FindingWhileAsync(
            () => Assert.ThrowsAsync<InvalidOperationException>(() => grains.GetGrain<IBroken>($"{++next}").Write(1)), "ActivationsFail");
        var unreadable = await world.FindingWhileAsync(
            () => Assert.ThrowsAsync<SchemaTooNewException>(() => grains.GetGrain<ILimitedPlain>("new").Write(1)), "StateUnreadable");

        Assert.Contains("doctor.plain/new has schema 2", unreadable.What, StringComparison.Ordinal);
    }

    /// <summary>F22.</summary>
    [Fact]
    public async Task Clock_ThatIsAhead_IsNamed()
    {
        await using var world = await Examined.StartAsync();

        world.Sites.B.Clock.Advance(TimeSpan.FromMinutes(10));

        Assert.Matches(@"^b-1 has a clock that is \d{3} seconds ahead of", (await world.FindingAsync("ClockSkew")).What);
    }
}
