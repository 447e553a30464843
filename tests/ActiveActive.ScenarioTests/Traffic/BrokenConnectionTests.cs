using ActiveActive.Silo;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Traffic;

/// <summary>T2, T4, S5: stalled connections, broken connections, and silos that leave. Effects are counted in both sites.</summary>
public sealed class BrokenConnectionTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A frozen site neither refuses nor answers. The other site's replies serve as the clock: while it answers repeatedly, the frozen one
    /// should have too.
    /// </summary>
    [Fact]
    public async Task Site_Stalled_ReadsMoveIdempotentWritesStayAndNewCallsGoAround()
    {
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        await using var witness = await TestClient.StartAsync(a, b);
        var clock = new SteppedClock();
        await using var app = await TestClient.StartAsync(
            a, b, o => (o.MaxAttempts, o.Health.ProbeTimeout) = (100, TimeSpan.FromSeconds(1)), patienceWithA: TimeSpan.FromSeconds(1),
            clock);
        await witness.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);
        await clock.RunUntilSitesAreUpAsync(app);
        var grain = app.Client.GetGrain<ITrialGrain>("stalled");
        Assert.Equal("a", await witness.Client.GetGrain<ITrialGrain>("stalled").Add());

        a.Gate.Set(ConnectionFault.Stall, Long);
        var read = app.Client.GetGrain<IEchoGrain>("stalled").Where();
        Task<string> write;
        using (RouteScope.Begin(new RouteWish { Idempotent = true })) write = grain.Add();
        var unvouched = Assert.ThrowsAsync<OutcomeUnknownException>(() => grain.Add());
        Assert.Equal("b", await read);
        await unvouched;

        await PassTimeAsync(() => app.Control.Snapshot.Sites[0].Health == SiteHealth.Down);
        Assert.Equal(SiteHealth.Up, app.Control.Snapshot.Sites[1].Health);
        using (var scope = RouteScope.Begin())
        {
            Assert.Equal("b", await app.Client.GetGrain<ITrialGrain>("new").Add());
            Assert.Equal((RouteReason.Failover, 1), (scope.Reason, scope.Attempts));
        }

        a.Gate.Set(ConnectionFault.Open, TimeSpan.Zero);
        await PassTimeAsync(() => write.IsCompleted && app.Control.Snapshot.Sites[0].Health == SiteHealth.Up);
        Assert.Equal("a", await write);
        Assert.Equal(0, await witness.Client.GetCluster(TestClient.B).GetGrain<ITrialGrain>("stalled").Effects());
        using (var scope = RouteScope.Begin(new RouteWish { Idempotent = true }))
        {
            clock.EndPauses();
            Assert.Equal("a", await grain.Add());
        }

        async Task PassTimeAsync(Func<bool> reached)
        {
            var answering = app.Client.GetCluster(TestClient.B).GetGrain<IEchoGrain>("metronome");
            using var limit = new CancellationTokenSource(LastResort.Limit);
            while (!reached())
            {
                limit.Token.ThrowIfCancellationRequested();
                for (var i = 0; i < 10; i++) await answering.Where();
                clock.Advance(TimeSpan.FromMilliseconds(100));
            }
        }
    }

    /// <summary>After a network cut the site is up, but existing connections stay dead until TCP retries, possibly for minutes.</summary>
    [Fact]
    public async Task Site_ConnectionsToItAreDead_IsReachedOverNewOnes()
    {
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        await using var app = await TestClient.StartAsync(
            a, b, o => (o.AttemptTimeout, o.Health.ProbeTimeout) = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1)));
        await app.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);

        // It may be back before this thread looks again.
        var silent = app.WaitForAsync("a is silent", s => s.Sites[0].Health == SiteHealth.Down);
        a.LoseConnections();
        await silent;
        await app.WaitForAsync("a is heard again", s => s.Sites[0].Health == SiteHealth.Up);
    }

    /// <summary>
    /// An overloaded site answers calls but misses every probe deadline. Closing its connections would take it down at once.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Site_SlowAndAnswering_KeepsItsConnections(bool callsAreAnswered)
    {
        var second = TimeSpan.FromSeconds(1);
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        var clock = new SteppedClock();
        await using var app = await TestClient.StartAsync(
            a, b, o => (o.AttemptTimeout, o.Health.ProbePeriod, o.Health.ProbeTimeout, o.Health.FailuresToDown) =
            (30 * second, second, second, 1000), LastResort.Limit, clock);
        await app.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);
        var (connections, grain) = (a.ConnectionsMade, app.Client.GetGrain<IEchoGrain>("slow"));

        using var gate = a.Probes;
        gate.Close();
        // At most two probes are outstanding: when one arrives, the last but one has failed and been handled.
        var probes = new List<TaskCompletionSource>();
        while (probes.Count < 100)
        {
            clock.Age(second);
            clock.Advance(second);
            probes.Add(await gate.NextAsync().WaitAsync(LastResort.Limit));
            if (callsAreAnswered) Assert.Equal("a", await grain.Where());
            else
            {
                if (probes.Count > 2) probes[^3].TrySetResult();
                // This bypasses the silence detector, and only shows that replies arrive again.
                Assert.Equal("a", await app.Client.GetCluster(TestClient.A).GetGrain<IEchoGrain>("metronome").Where());
            }

            Assert.Equal((connections, SiteHealth.Up), (a.ConnectionsMade, app.Control.Snapshot.Sites[0].Health));
        }
    }

    [Fact]
    public async Task Connections_BreakAgainAndAgainUnderLoad_NoCallHasEffectsInBothSites()
    {
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        await using var witness = await TestClient.StartAsync(a, b, o => o.GatewayRefreshPeriod = TimeSpan.FromMilliseconds(500));
        await using var app = await TestClient.StartAsync(
            a, b, o => o.GatewayRefreshPeriod = TimeSpan.FromMilliseconds(500), patienceWithA: TimeSpan.FromSeconds(1));
        await app.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);

        using var load = new CallLoad(app, callers: 24);
        for (var i = 0; i < 4; i++)
        {
            await load.WaitForAsync($"break {i}, at home", 150, c => c.Site == "a");
            a.Gate.Set(ConnectionFault.Refuse, Long);
            await load.WaitForAsync($"break {i}, away", 50, c => c.Site == "b");
            a.Gate.Set(ConnectionFault.Open, TimeSpan.Zero);
        }

        var calls = await load.EndAsync();
        await witness.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);
        await AssertNoneInBothSitesAsync(witness, calls);
        Assert.All(calls, call => Assert.True(call.Outcome != CallOutcome.NotApplied, $"{call} could have gone to the other site"));
    }

    /// <summary>
    /// Rolling restart of a site. Orleans refuses some calls to a stopping silo and loses others: refused calls move, lost ones are
    /// retried.
    /// </summary>
    [Fact]
    public async Task Silo_LeavesInOrderUnderLoad_FailsNoIdempotentCall()
    {
        await using var a = new TestCluster("a", silos: 2);
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        await using var witness = await TestClient.StartAsync(a, b, o => o.GatewayRefreshPeriod = TimeSpan.FromMilliseconds(500));
        await using var app = await TestClient.StartAsync(
            a,
            b,
            o => (o.MaxAttempts, o.RetryReserve, o.GatewayRefreshPeriod) = (100, 1_000_000, TimeSpan.FromMilliseconds(500)),
            patienceWithA: TimeSpan.FromSeconds(1));
        await app.WaitForHealthAsync(SiteHealth.Up, SiteHealth.Up);

        using var load = new CallLoad(app, callers: 16, new RouteWish { Idempotent = true });
        await load.WaitForAsync("before", 200, c => c.Site == "a");
        await a.StopAsync(1);
        await load.WaitForAsync("after", 200, c => c.Site == "a");
        var calls = await load.EndAsync();

        Assert.All(calls, call => Assert.True(call.Site is not null, call.ToString()));
        await AssertNoneInBothSitesAsync(witness, calls);
    }

    [Fact]
    public async Task Site_FirstProbeIsNeverAnswered_IsUpAfterALaterOne()
    {
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        var clock = new SteppedClock();
        a.Probes.Close();
        await using var app = await TestClient.StartAsync(a, b, clock: clock);
        using var gate = a.Probes;
        await gate.NextAsync().WaitAsync(LastResort.Limit);
        Assert.Equal(SiteHealth.Unknown, app.Control.Snapshot.Sites[0].Health);

        var up = clock.RunUntilSitesAreUpAsync(app);
        (await gate.NextAsync().WaitAsync(LastResort.Limit)).SetResult();
        await up;

        Assert.Equal(SiteHealth.Up, app.Control.Snapshot.Sites[0].Health);
    }

    [Fact]
    public async Task Enumeration_AnswerLost_EndsWithAnErrorAndSkipsNothing()
    {
        await using var a = new TestCluster("a");
        await using var b = new TestCluster("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        var clock = new SteppedClock();
        await using var app = await TestClient.StartAsync(a, b, patienceWithA: TimeSpan.FromSeconds(1), clock: clock);
        await clock.RunUntilSitesAreUpAsync(app);
        var items = new List<string>();

        await Assert.ThrowsAnyAsync<ActiveActiveException>(async () =>
        {
            // This preference allows retries of ordinary calls, but the elements in a lost reply must still not be skipped.
            using var scope = RouteScope.Begin(new RouteWish { Idempotent = true });
            await foreach (var item in app.Client.GetGrain<IEchoGrain>("lost").Count(2_000))
            {
                items.Add(item);
                if (items.Count != 250) continue;
                a.Gate.Set(ConnectionFault.Stall, Long);
                // No retry pause is expected. After one, the connection would work again, and the retry would skip the elements in the
                // lost reply.
                clock.WaitBegun = length =>
                {
                    if (length > SteppedClock.LongestPause) return;
                    a.Gate.Set(ConnectionFault.Open, TimeSpan.Zero);
                    _ = Task.Run(() => clock.Advance(SteppedClock.LongestPause));
                };
            }
        });

        Assert.Equal(Enumerable.Range(0, items.Count).Select(i => $"a{i}"), items);
    }

    private static async Task AssertNoneInBothSitesAsync(TestClient app, IReadOnlyList<CallLoad.Call> calls)
    {
        foreach (var chunk in calls.Chunk(200))
        {
            await Task.WhenAll(chunk.Select(async call =>
            {
                var effects = (
                    A: await app.Client.GetCluster(TestClient.A).GetGrain<ITrialGrain>(call.Key).Effects(),
                    B: await app.Client.GetCluster(TestClient.B).GetGrain<ITrialGrain>(call.Key).Effects());
                Assert.True(effects.A == 0 || effects.B == 0, $"{call} had effects in both sites: {effects}");
                if (call.Outcome == CallOutcome.NotApplied) Assert.Equal((0, 0), effects);
            }));
        }
    }
}
