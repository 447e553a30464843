using ActiveActive.Arbitration;
using ActiveActive.Client.Commands;
using ActiveActive.Gateway.Admin.Failover;
using ActiveActive.Tests.Strong;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Gateway;

/// <summary>T6: how operators declare sites lost, what they are told, and what the gateways observe and move.</summary>
[Collection<OnShopGateway>]
public sealed class FailoverTests(ShopGateway shop)
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");

    [Theory]
    [InlineData("PUT", "", """{"mode":"sometimes"}""", 400, "mode")]
    [InlineData("PUT", "", """{"mode":"manual","lostAfterSeconds":0}""", 400, "lostAfterSeconds")]
    [InlineData("PUT", "", """{"share":[10,50]}""", 400, "failover.share")]
    [InlineData("PUT", "", """{"mood":"manual"}""", 400, "mood")]
    [InlineData("PUT", "", """{"backAfterSeconds":10,"backAfterAtMostSeconds":5}""", 400, "failover.backAfterAtMostSeconds")]
    [InlineData("POST", "/to", """{"to":"z"}""", 400, "to")]
    [InlineData("POST", "/to", """{"to":"a"}""", 409, null)]
    [InlineData("POST", "/back", "{}", 409, null)]
    [InlineData("POST", "/approve", null, 409, null)]
    public async Task WhatCannotBe_IsRefusedWithItsFieldOrTheRemedy(string method, string path, string? body, int status, string? field)
    {
        var answer = await Answer.SendAsync(shop.Running.Admin, method, $"/admin/failover{path}", body);

        Assert.Equal((status, field), (answer.Status, answer.Text("field")));
        if (status == 409) Assert.Contains("activeactive failover", answer.Text("detail"), StringComparison.Ordinal);
        Assert.Same(FailoverPolicy.Off, shop.Running.Traffic.Policy.Failover);
    }

    /// <summary>The operator's command-line round trip: fail over, check the status, fail back.</summary>
    [Fact]
    public async Task Command_TakesTheCallersOfASiteAwayAndGivesThemBack()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();

        Assert.Equal((2, "usage: specify what to set, for example --mode assisted."), await RunAsync("set"));
        Assert.Equal(
            (1, "conflict: fail-over is off: turn it on first, with activeactive failover set --mode manual."), await RunAsync("to", "b"));
        Assert.Equal(0, (await RunAsync("set", "--mode", "manual", "--back-after", "5s", "--share", "50,100")).Code);
        Assert.Equal(0, (await RunAsync()).Code);
        Assert.Equal(0, (await RunAsync("to", "b")).Code);
        var served = await Answer.SendAsync(gateway.Public, "GET", "/shop/carts/ann");
        Assert.Equal(("b", "failover"), (served.Header("Site"), served.Header("Site-Reason")));
        var (code, shown) = await RunAsync("show");
        Assert.Equal(1, code);
        Assert.Contains("site a: lost, 0 % of its callers", shown, StringComparison.Ordinal);
        Assert.Contains("because: an operator took its callers away", shown, StringComparison.Ordinal);
        var last = await RunAsync("to", "a");
        Assert.Equal(1, last.Code);
        Assert.Contains("no site would be left", last.Text, StringComparison.Ordinal);

        Assert.Equal(0, (await RunAsync("back", "--force")).Code);
        Assert.Equal(FailoverPhase.Returning, gateway.Traffic.Policy.Failover.Of(A).Phase);
        Assert.Equal(0, (await RunAsync("set", "--mode", "off")).Code);
        served = await Answer.SendAsync(gateway.Public, "GET", "/shop/carts/ann");
        Assert.Equal(("a", "home"), (served.Header("Site"), served.Header("Site-Reason")));

        async Task<(int Code, string Text)> RunAsync(params string[] command)
        {
            var (output, error) = (new StringWriter(), new StringWriter());
            var key = Path.Combine(gateway.Folder, "admin.key");
            var code = await ClientProgram.RunAsync(
                ["failover", .. command, "--admin", gateway.Admin.BaseAddress!.ToString(), "--key-file", key, "--timeout", "180"],
                output, error, _ => null, TestContext.Current.CancellationToken);
            return (code, code == 0 || error.ToString().Length == 0 ? output.ToString() : error.ToString().TrimEnd());
        }
    }

    /// <summary>
    /// Both see the failure at once, and only one decision is made. Without the arbiter neither decides. If one dies during failback, the
    /// other continues.
    /// </summary>
    [Fact]
    public async Task TwoGateways_DecideOnce_AndOneGoesOnWhenTheOtherDies()
    {
        var arbiter = new CuttableArbiter(new VolatileArbiter());
        await using ShopSite one = new("a", arbiter), two = new("b", arbiter);
        await Task.WhenAll(one.StartAsync(), two.StartAsync());
        await using var b = await RunningGateway.StartAsync([two, one]);
        long decided;
        await using (var a = await RunningGateway.StartAsync([one, two]))
        {
            await Task.WhenAll(a.WaitForSitesAsync(), b.WaitForSitesAsync());
            await Answer.SendAsync(a.Admin, "PUT", "/admin/failover", """
                {"mode":"automatic","share":[50,100],"everySeconds":1,"maxMilliseconds":600000,"maxFailedPercent":100,"maxLagSeconds":86400}
                """);
            await b.WaitForTrafficAsync("waiting for the mode", s => s.Policy.Failover.Mode == FailoverMode.Automatic);
            decided = b.Traffic.Policy.Version.Counter + 1;

            await Task.WhenAll(DecideAsync(a, site => site.Lose("seen by a", DateTimeOffset.UtcNow)),
                DecideAsync(b, site => site.Lose("seen by b", DateTimeOffset.UtcNow)));
            await Task.WhenAll(a.WaitForTrafficAsync("waiting at a", IsLost), b.WaitForTrafficAsync("waiting at b", IsLost));
            Assert.Equal((decided, decided), (a.Traffic.Policy.Version.Counter, b.Traffic.Policy.Version.Counter));

            arbiter.IsCut = true;
            await Assert.ThrowsAsync<ArbiterUnreachableException>(() => TryDecideAsync(b, GiveBack(b)));
            Assert.True(IsLost(b.Traffic.Snapshot));
            arbiter.IsCut = false;

            await DecideAsync(a, GiveBack(a));
        }

        await b.WaitForTrafficAsync(
            "waiting for the callers to be back", s => s.Policy.Failover.Of(B) is { Losses: 1, Phase: FailoverPhase.Serving });

        static bool IsLost(TrafficSnapshot traffic) => traffic.Policy.Failover.Of(B).Phase == FailoverPhase.Lost;

        static Func<SiteFailover, SiteFailover> GiveBack(RunningGateway gateway) =>
            site => site.GiveBack(gateway.Traffic.Policy.Failover, "whole", DateTimeOffset.UtcNow);
    }

    /// <summary>Tried until the arbiter answers: on a busy machine it may take longer than a gateway waits.</summary>
    private static async Task DecideAsync(RunningGateway gateway, Func<SiteFailover, SiteFailover> decide)
    {
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        var before = gateway.Traffic.Policy.Failover.Of(B);
        while (gateway.Traffic.Policy.Failover.Of(B).Phase == before.Phase)
        {
            try
            {
                await TryDecideAsync(gateway, decide);
            }
            catch (ActiveActiveException)
            {
                await Task.Delay(50, deadline.Token);
            }
        }
    }

    private static Task<bool> TryDecideAsync(RunningGateway gateway, Func<SiteFailover, SiteFailover> decide)
    {
        var before = gateway.Traffic.Policy.Failover.Of(B);
        return gateway.Host.Admin.Services.GetRequiredService<FailoverDriver>().DecideAsync(
            "test", FailoverMode.Automatic, before, decide(before), needsArbiter: true, TestContext.Current.CancellationToken);
    }

    /// <summary>A silo that cannot reach the arbiter considers all others gone, and an older silo reports nothing.</summary>
    [Fact]
    public void SecondWitness_SpeaksOnlyWhenItHearsTheArbiter()
    {
        var cutOff = new OwnershipSnapshot(B, "b-1", [], TimeSpan.FromMinutes(1)) { LiveSites = [], KnownSites = [A, B] };
        var older = new OwnershipSnapshot(A, "a-1", [], TimeSpan.Zero);
        var fresh = older with { LiveSites = [A], KnownSites = [A, B] };

        Assert.Null(FailoverWatch.IsHeard(A, [cutOff, older]));
        Assert.Null(FailoverWatch.IsHeard(B, [fresh with { KnownSites = [A] }]));
        Assert.False(FailoverWatch.IsHeard(B, [cutOff, fresh]));
        Assert.True(FailoverWatch.IsHeard(B, [fresh, fresh with { LiveSites = [A, B] }]));
    }

    [Fact]
    public void Lasting_ABreakOrATimeWithoutALook_BeginsAnew()
    {
        var lasting = new Lasting(TimeSpan.FromSeconds(15));

        Assert.Equal([0, 10, 0, 0, 0, 5],
            new (bool Holds, int At)[] { (true, 5), (true, 15), (false, 16), (true, 20), (true, 40), (true, 45) }
                .Select(l => (int)lasting.Look(l.Holds, TimeSpan.FromSeconds(l.At)).TotalSeconds));
    }

    [Fact]
    public void Groups_GoWithTheCallers()
    {
        var policy = new FailoverPolicy { Mode = FailoverMode.Manual };
        var lost = new SiteFailover { Site = B }.Lose("", DateTimeOffset.UnixEpoch, handsOver: true);
        var returning = lost.GiveBack(policy, "", DateTimeOffset.UnixEpoch);
        GroupOwnership[] groups = [.. Enumerable.Range(0, 20).Select(n => Group(n, owner: B, prefers: n % 2 == 0 ? A : B))];

        // A group that only its own store has stays: no other site could serve it.
        var alone = Group(20, B, B) with { InSync = [new(B, "b0")] };
        var (to, moved) = Assert.Single(FailoverGroups.Moves(lost, [.. groups, alone], policy.With(lost)));
        Assert.Equal((A, 20), (to, moved.Length));
        Assert.Empty(FailoverGroups.Moves(lost with { HandsOver = false }, groups, policy.With(lost)));
        GroupOwnership[] away = [.. groups.Select(g => g with { OwnerSite = A })];
        Assert.Empty(FailoverGroups.Moves(returning, away, policy));
        var half = returning with { Return = returning.Return! with { Step = 1 } };
        Assert.Equal([1, 3, 5, 7, 9], Assert.Single(FailoverGroups.Moves(half, away, policy)).Groups);
        Assert.Empty(FailoverGroups.Moves(new SiteFailover { Site = B }, away, policy));
    }

    private static GroupOwnership Group(int number, SiteId owner, SiteId prefers) => new(
        new GroupId(number), 1, owner, $"{owner}-1", [new(A, "a0"), new(B, "b0")], 1, prefers, true, false, TimeSpan.Zero);
}
