using System.Net;
using System.Net.Sockets;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Clients;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;

namespace ActiveActive.Tests.Client;

/// <summary>F1: a server dies after it has read a write without a body. No client may say that the write was not applied.</summary>
public sealed class DyingServerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public Task ShopClient_ServerDies_SaysUnknown() => CallAsync(async url =>
    {
        using var shop = new ShopHttpClient(
            new() { Gateways = [new(url)], MaxAttempts = 1, Timeout = LastResort.Limit, AttemptTimeout = LastResort.Limit },
            new SocketsHttpHandler());

        Assert.Equal(CallOutcome.Unknown, (await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("tea"))).Outcome);
    });

    [Fact]
    public Task AdminClient_ServerDies_SaysUnknown() => CallAsync(async url =>
    {
        using var admin = new AdminClient([url], "key", LastResort.Limit, new SocketsHttpHandler());

        Assert.Equal(CallOutcome.Unknown, (await Assert.ThrowsAsync<AdminException>(() => admin.EndFaultAsync("1", Cancellation))).Outcome);
    });

    [Fact]
    public Task ControlClient_ServerDies_SaysUnknown() => CallAsync(async url =>
    {
        using var control = new ControlClient(url, () => "key", LastResort.Limit);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => control.SendAsync(HttpMethod.Delete, "faults/1", null, Cancellation));
    });

    [Fact]
    public Task RecordedClient_ServerDies_SaysUnknown() => CallAsync(async url =>
    {
        using var http = new HttpClient();

        var reply = await GatewayCall.Write(HttpMethod.Delete, "x", null, "1").SendAsync(http, $"{url}", LastResort.Limit, Cancellation);

        Assert.Equal(RecordedOutcome.Unknown, reply.Outcome);
    });

    [Fact]
    public async Task RecordedClient_ConnectionResetAsItOpens_SaysUnknown()
    {
        using var http = new HttpClient(new ResetAtOnce());

        var reply = await GatewayCall.Get("x").SendAsync(http, "http://127.0.0.1/", LastResort.Limit, Cancellation);

        Assert.Equal(RecordedOutcome.Unknown, reply.Outcome);
    }

    private static async Task CallAsync(Func<Uri, Task> call)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await Task.WhenAll(call(new($"http://{listener.LocalEndpoint}/")), DieAfterOneRequestAsync(listener)).WaitAsync(LastResort.Limit);
    }

    private static async Task DieAfterOneRequestAsync(TcpListener listener)
    {
        using var connection = await listener.AcceptTcpClientAsync(Cancellation);
        listener.Stop();
        using var reader = new StreamReader(connection.GetStream());
        while (await reader.ReadLineAsync(Cancellation) is { Length: > 0 })
        {
            // Unread bytes would turn the close into a reset.
        }
    }

    /// <summary>As .NET's own handler fails then: it does not wrap the error.</summary>
    private sealed class ResetAtOnce : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new SocketException((int)SocketError.NotConnected);
    }
}
