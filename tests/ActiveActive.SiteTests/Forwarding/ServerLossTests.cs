using System.Net;
using System.Net.Sockets;
using ActiveActive.Gateway.Load;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Tests.Forwarding;

/// <summary>A request for the application goes to another server only if it was not sent, or is a read.</summary>
[Collection<OnShopGateway>]
public sealed class ServerLossTests(ShopGateway shop)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(3_000_000, false)]
    [InlineData(3_000_000, true)]
    public async Task Write_NoServerOfItsSiteCanBeUsed_ReachesTheNextSiteWhole(int size, bool isChunked)
    {
        using var secrets = new TestSecrets();
        using var strangers = new TestSecrets();
        await using var stopped = new ApplicationStub("stopped");
        await using var wrongRole = await new ApplicationStub("gateway", secrets.Issue("gateway", name: "other")).StartAsync();
        await using var stranger = await new ApplicationStub("stranger", strangers.Issue("silo")).StartAsync();
        await using var b1 = await new ApplicationStub("b1", secrets.Issue("silo"), HttpProtocols.Http1).StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(shop,
        [
            $"Gateway:Application:a={stopped.Url},{wrongRole.Url},{stranger.Url}", $"Gateway:Application:b={b1.Url}",
            .. ApplicationStub.Tls(secrets),
        ]);
        var body = new byte[size];
        new Random(size).NextBytes(body);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/upload") { Content = new ByteArrayContent(body) };
        request.Headers.TransferEncodingChunked = isChunked;
        request.Headers.ExpectContinue = true;
        var answer = await Answer.SendAsync(gateway.Public, request);

        Assert.Equal(
            (ApplicationStub.Digest(body), "b", "failover"), (answer.Text("body"), answer.Header("Site"), answer.Header("Site-Reason")));
        Assert.Empty(wrongRole.Seen.Concat(stranger.Seen));
        var (a, meter) = (SiteId.Parse("a"), gateway.Host.Public.Services.GetRequiredService<CallMeter>());
        Assert.Contains(
            "Gateway:Application:a", gateway.Traffic.TroubleOf(a, TimeProvider.System.GetUtcNow())?.Detail, StringComparison.Ordinal);
        await Until.TrueAsync("site a to be charged with it", () => meter.Report(a).Failures.Sum() == 1);

        await b1.DisposeAsync();
        var refused = await Answer.SendAsync(gateway.Public, "POST", "/upload", "{}");
        Assert.Equal((503, "not-applied"), (refused.Status, refused.Text("outcome")));
        await stopped.StartAsync();
        Assert.Equal("stopped", (await Answer.SendAsync(gateway.Public, "POST", "/upload", "{}")).Text("server"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_ThatMayHaveArrived_IsRepeatedOnlyIfItReads(bool isTls)
    {
        using var secrets = new TestSecrets();
        await using var a1 = await new ApplicationStub("a1", isTls ? secrets.Issue("silo") : null).StartAsync();
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [$"Gateway:Application:a={a1.Url}", $"Gateway:Application:b={b1.Url}", .. ApplicationStub.Tls(secrets)]);

        Assert.Equal("b1", (await Answer.SendAsync(gateway.Public, "GET", "/abort/a1")).Text("server"));
        var write = await Answer.SendAsync(gateway.Public, "POST", "/abort", "{}");
        var read = await Answer.SendAsync(gateway.Public, "GET", "/abort");

        Assert.Equal((504, "outcome-unknown", "unknown"), (write.Status, write.Text("type"), write.Text("outcome")));
        Assert.Single(a1.Seen.Concat(b1.Seen), "POST /abort");
        Assert.Equal((503, "not-applied"), (read.Status, read.Text("outcome")));
    }

    /// <summary>.NET's handler would repeat these by itself.</summary>
    [Theory]
    [InlineData("DELETE /thing HTTP/1.1\r\nHost: app\r\nConnection: close\r\n\r\n")]
    [InlineData("POST /thing HTTP/1.1\r\nHost: app\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}")]
    public async Task Write_ItsServerClosesWithoutAnswering_IsSentOnce(string write)
    {
        using var closing = new TcpListener(IPAddress.Loopback, 0);
        closing.Start();
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a=http://{closing.LocalEndpoint}", $"Gateway:Application:b={b1.Url}");
        using var caller = new TcpClient();
        await caller.ConnectAsync(IPAddress.Loopback, gateway.Public.BaseAddress!.Port, Stop);
        await caller.GetStream().WriteAsync(System.Text.Encoding.ASCII.GetBytes(write), Stop);

        using var taken = await closing.AcceptSocketAsync(Stop);
        closing.Stop();
        Assert.NotEqual(0, await taken.ReceiveAsync(new byte[4096], Stop));
        taken.Shutdown(SocketShutdown.Send);

        using var response = new StreamReader(caller.GetStream());
        Assert.Contains("outcome-unknown", await response.ReadToEndAsync(Stop), StringComparison.Ordinal);
        Assert.Empty(b1.Seen);
    }

    [Fact]
    public async Task Writes_AServerNeverEndsItsHandshake_GoElsewhere()
    {
        using var secrets = new TestSecrets();
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await RunningGateway.StartAsync(shop.Sites, null,
        [
            $"Gateway:Application:a=https://{frozen.LocalEndpoint}", $"Gateway:Application:b={b1.Url}", "Gateway:AttemptTimeout=00:00:02",
            .. ApplicationStub.Tls(secrets),
        ]);
        await gateway.WaitForSitesAsync();

        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Answer.SendAsync(gateway.Public, "POST", "/", "{}")));

        // On a busy machine, connecting to the other server may time out too.
        Assert.All(answers, answer => Assert.True(answer.Text("server") == "b1" || answer.Text("outcome") == "not-applied", $"{answer}"));
        Assert.NotEmpty(b1.Seen);
        var connections = 0;
        for (; frozen.Pending(); connections++) (await frozen.AcceptSocketAsync(Stop)).Dispose();
        Assert.InRange(connections, 1, answers.Length / 2);
    }

    [Fact]
    public async Task Writes_WhileServersAreReplacedInTurn_AllArriveOnce()
    {
        using var secrets = new TestSecrets();
        var certificate = secrets.Issue("silo");
        await using var a1 = await new ApplicationStub("a1", certificate).StartAsync();
        await using var a2 = await new ApplicationStub("a2", certificate).StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [$"Gateway:Application:a={a1.Url},{a2.Url}", .. ApplicationStub.Tls(secrets)]);
        var (sent, isOver) = (0, false);
        var writers = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            try
            {
                while (!Volatile.Read(ref isOver))
                {
                    var answer = await Answer.SendAsync(gateway.Public, "POST", $"/{Interlocked.Increment(ref sent)}", "{}");
                    Assert.True(answer.Status == 200, $"{answer}");
                }
            }
            finally
            {
                Volatile.Write(ref isOver, true);
            }
        }));

        for (var round = 0; round < 20 && !writers.IsCompleted; round++)
        {
            var (leaving, staying) = round % 2 == 0 ? (a1, a2) : (a2, a1);
            await leaving.DisposeAsync();
            var before = staying.Seen.Count;
            await Until.TrueAsync("the other server to get writes", () => staying.Seen.Count > before + 20 || writers.IsCompleted);
            await leaving.StartAsync();
            // A request that found it stopped does not come back to it, so the other must not stop under that request.
            before = Volatile.Read(ref sent);
            await Until.TrueAsync("the writes so far to arrive", () => writers.IsCompleted || Enumerable.Range(1, before)
                .Select(number => $"POST /{number}").ToHashSet().IsSubsetOf(a1.Seen.Concat(a2.Seen)));
        }

        Volatile.Write(ref isOver, true);
        await writers;
        Assert.Equal(sent, a1.Seen.Count + a2.Seen.Count);
    }
}
