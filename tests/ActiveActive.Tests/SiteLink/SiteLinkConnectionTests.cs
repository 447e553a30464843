using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static ActiveActive.Tests.SiteLink.LinkHost;

namespace ActiveActive.Tests.SiteLink;

/// <summary>Losing and finding the other site: fail-over between endpoints, silence, planned stops.</summary>
public sealed class SiteLinkConnectionTests
{
    /// <summary>The longest pause between connection attempts. An attempt may take longer; the clock is frozen during it.</summary>
    private static readonly TimeSpan LongestPause = new SiteLinkOptions().ReconnectMaxDelay;

    [Fact]
    public async Task Connection_FirstEndpointIsDead_TheNextIsUsedAtOnce()
    {
        await using var pair = await LinkPair.StartAsync();
        await using var caller = await LinkHost.StartAsync(
            A, "a-2", pair.Files[A], pair.Clock, [(B, ["https://127.0.0.1:1", pair.Answering.Url])]);

        await caller.Link.GetPeer(B).WaitForConnectionAsync().WaitAsync(Limit);

        var status = caller.Link.GetPeer(B).Status;
        Assert.Equal(pair.Answering.Url, status.Endpoint!.ToString().TrimEnd('/'));
        Assert.All(caller.Events.Of<SiteLinkEvent.ConnectFailed>(), e => Assert.Equal(TimeSpan.Zero, e.Pause));
    }

    /// <summary>F33: a silo takes calls before its host has started, and the other site may own their grains.</summary>
    [Fact]
    public async Task Call_WhileTheHostStarts_WaitsForTheFirstConnection()
    {
        await using var pair = await LinkPair.StartAsync();

        var answer = await CallWhileStartingAsync(pair, Ordered("silo", "https://127.0.0.1:1", pair.Answering.Url));

        Assert.Equal([7], answer);
    }

    [Fact]
    public async Task Call_WhileTheHostStartsAndNoEndpointListens_IsRefusedWithTheReason()
    {
        await using var pair = await LinkPair.StartAsync();

        var refused = await Assert.ThrowsAsync<SiteLinkException>(() => CallWhileStartingAsync(pair, ["https://127.0.0.1:1"]));

        Assert.Equal((SiteLinkError.PeerUnreachable, CallOutcome.NotApplied), (refused.Error, refused.Outcome));
        Assert.Contains("127.0.0.1:1/ failed", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_PeerDies_WaitingCallsAreUnknownAndTheNextEndpointTakesOver()
    {
        var handler = new ScriptedHandler { Blocks = true };
        await using var pair = await LinkPair.StartAsync();
        await using var first = await LinkHost.StartAsync(
            B, "b-2", pair.Files[B], pair.Clock, [(A, ["https://127.0.0.1:1"])], o => o.DrainTimeout = TimeSpan.Zero, s => s.Add(handler));
        await using var caller = await LinkHost.StartAsync(A, "a-2", pair.Files[A], pair.Clock, [(B, [first.Url])]);
        var peer = caller.Link.GetPeer(B);
        await peer.WaitForConnectionAsync().WaitAsync(Limit);
        var call = peer.CallAsync("test", new byte[1], Deadline).AsTask();
        await handler.Entered.Task.WaitAsync(Limit);

        await first.StopAsync();

        var failure = await Assert.ThrowsAsync<SiteLinkException>(() => call.WaitAsync(Limit));
        Assert.Equal(CallOutcome.Unknown, failure.Outcome);
        await handler.Cancelled.Task.WaitAsync(Limit);
        await caller.Events.WaitAsync<SiteLinkEvent.Disconnected>();
        var refused = await Assert.ThrowsAsync<SiteLinkException>(async () => await peer.CallAsync("test", new byte[1], Deadline));
        Assert.Equal((SiteLinkError.PeerUnreachable, CallOutcome.NotApplied), (refused.Error, refused.Outcome));
    }

    [Fact]
    public async Task Connection_PeerStopsInOrder_CallsUnderWayFinishAndTheNextGoElsewhere()
    {
        var handler = new ScriptedHandler { Blocks = true, Answer = [7] };
        await using var pair = await LinkPair.StartAsync();
        await using var leaving = await LinkHost.StartAsync(
            B, "b-2", pair.Files[B], pair.Clock, [(A, ["https://127.0.0.1:1"])], services: s => s.Add(handler));
        await using var caller = await LinkHost.StartAsync(
            A, "silo", pair.Files[A], pair.Clock, [(B, Ordered("silo", leaving.Url, pair.Answering.Url))]);
        var peer = caller.Link.GetPeer(B);
        await peer.WaitForConnectionAsync().WaitAsync(Limit);
        Assert.Equal("b-2", peer.Status.RemoteName);
        var call = peer.CallAsync("test", new byte[1], Deadline).AsTask();
        await handler.Entered.Task.WaitAsync(Limit);

        var stopping = leaving.StopAsync();
        await caller.Events.WaitAsync<SiteLinkEvent.Connected>(e => e.RemoteName == "b-1");
        Assert.Equal(1, (await peer.CallAsync("sitelink.echo", new byte[1], Deadline)).Length);
        handler.Release.TrySetResult();

        Assert.Equal(7, (await call.WaitAsync(Limit)).Span[0]);
        await stopping.WaitAsync(Limit);
        Assert.Empty(caller.Events.Of<SiteLinkEvent.Disconnected>());
    }

    [Fact]
    public async Task Connection_PeerFallsSilent_IsGivenUpAfterTheTimeoutAndReconnected()
    {
        await using var pair = await LinkPair.StartAsync();
        pair.Answering.Faults.Inject(new(A, SiteLinkDirection.Outgoing, true, TimeSpan.Zero, TimeSpan.FromMinutes(1)));

        pair.Clock.Advance(TimeSpan.FromSeconds(1));
        pair.Clock.Advance(TimeSpan.FromSeconds(2));
        Assert.True(pair.Peer.Status.IsConnected);
        pair.Clock.Advance(TimeSpan.FromSeconds(1));
        var lost = await pair.Dialling.Events.WaitAsync<SiteLinkEvent.Disconnected>();
        Assert.Contains("ping", lost.Reason, StringComparison.Ordinal);

        pair.Answering.Faults.HealAll();
        await pair.Clock.PassUntilAsync(
            pair.Dialling.Events.WaitAsync<SiteLinkEvent.Connected>(_ => pair.Dialling.Events.Of<SiteLinkEvent.Connected>().Count == 2),
            LongestPause);
        Assert.True(pair.Peer.Status.IsConnected);
        Assert.Equal(2, pair.Peer.Status.Connections);
    }

    /// <summary>A ping may queue behind many requests. Replies also prove that the peer is alive.</summary>
    [Fact]
    public async Task Connection_PingIsStuckWhileAnswersCome_IsKeptUntilTheyEnd()
    {
        var handler = new TurnstileHandler();
        await using var pair = await LinkPair.StartAsync(
            services: s => s.AddSingleton(handler).AddSiteLinkHandler<TurnstileHandler>("test"),
            answering: o => o.KeepAliveTimeout = TimeSpan.FromMinutes(5));
        var calls = Enumerable.Range(0, 10).Select(_ => pair.Peer.CallAsync("test", new byte[1], Deadline).AsTask()).ToList();
        foreach (var _ in calls) Assert.True(await handler.Entered.WaitAsync(Limit), "a request never reached the handler");
        pair.Dialling.Faults.Inject(new(B, SiteLinkDirection.Outgoing, true, TimeSpan.Zero, TimeSpan.FromMinutes(5)));

        while (calls.Count > 0)
        {
            pair.Clock.Advance(TimeSpan.FromSeconds(1));
            handler.Turns.Release();
            var answered = await Task.WhenAny(calls).WaitAsync(Limit);
            await answered;
            calls.Remove(answered);
        }

        Assert.True(pair.Peer.Status.IsConnected);
        for (var i = 0; i < 4; i++) pair.Clock.Advance(TimeSpan.FromSeconds(1));
        await pair.Dialling.Events.WaitAsync<SiteLinkEvent.Disconnected>();
    }

    [Fact]
    public async Task Connection_EveryEndpointFails_PausesGrowUpToTheBound()
    {
        await using var pair = await LinkPair.StartAsync(
            o => (o.ReconnectMinDelay, o.ReconnectMaxDelay, o.DrainTimeout) =
            (TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(500), TimeSpan.Zero));
        await pair.Answering.StopAsync();

        await pair.Clock.PassUntilAsync(
            pair.Dialling.Events.WaitAsync<SiteLinkEvent.ConnectFailed>(
                _ => pair.Dialling.Events.Of<SiteLinkEvent.ConnectFailed>().Count == 5), LongestPause);

        // The lost connection counts as the first failure, unless the request to leave was heard before it was lost.
        var pauses = pair.Dialling.Events.Of<SiteLinkEvent.ConnectFailed>().Select(e => e.Pause.TotalMilliseconds).SkipWhile(ms => ms < 200)
            .Take(4);
        Assert.Equal([200, 400, 500, 500], pauses);
    }

    [Fact]
    public async Task Silo_SilentCaller_IsReleasedByTheAnsweringEnd()
    {
        await using var pair = await LinkPair.StartAsync();
        await pair.Answering.Events.WaitAsync<SiteLinkEvent.Accepted>();
        pair.Dialling.Faults.Inject(new(B, SiteLinkDirection.Outgoing, true, TimeSpan.Zero, TimeSpan.FromMinutes(5)));

        for (var i = 0; i < 25; i++) pair.Clock.Advance(TimeSpan.FromSeconds(1));

        await pair.Answering.Events.WaitAsync<SiteLinkEvent.Released>();
    }

    /// <summary>Endpoints in an order that makes the named silo begin with the first of the two given.</summary>
    private static string[] Ordered(string name, string first, string second)
    {
        var rotation = new EndpointRotation([new Uri(first), new Uri(second)], name, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
        return rotation.Current == new Uri(first) ? [first, second] : [second, first];
    }

    private static async Task<byte[]> CallWhileStartingAsync(LinkPair pair, string[] endpoints)
    {
        await using var host = await LinkHost.StartAsync(
            A, "silo", pair.Files[A], pair.Clock, [(B, endpoints)], services: s => s.AddHostedService<EarlyCaller>()).WaitAsync(Limit);
        return await host.Services.GetServices<IHostedService>().OfType<EarlyCaller>().Single().Answer!;
    }

    private sealed class EarlyCaller(ISiteLink link) : IHostedService
    {
        public Task<byte[]>? Answer { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            Answer = EchoAsync(cancellationToken);
            await ((Task)Answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        private async Task<byte[]> EchoAsync(CancellationToken cancellationToken) =>
            (await link.GetPeer(B).CallAsync("sitelink.echo", new byte[] { 7 }, Deadline, cancellationToken)).ToArray();
    }
}
