using System.Net;
using System.Net.Sockets;
using ActiveActive.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Npgsql;

namespace ActiveActive.Tests.Silo;

/// <summary>A token is made for the server that gets it.</summary>
public sealed class SiteConnectionsTests
{
    /// <summary>PostgreSQL's message <c>AuthenticationCleartextPassword</c>.</summary>
    private static readonly byte[] AskForPassword = [(byte)'R', 0, 0, 0, 8, 0, 0, 0, 3];

    [Fact]
    public async Task Password_ForTheSecondHostOfAPostgreSql_IsAskedForThatHost()
    {
        var stop = TestContext.Current.CancellationToken;
        using var second = new TcpListener(IPAddress.Loopback, 0);
        second.Start();
        var port = ((IPEndPoint)second.LocalEndpoint).Port;
        var asked = new TaskCompletionSource<SiteServer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new SiteConnectionOptions { GetPassword = (server, _) => new($"{asked.TrySetResult(server)}") };
        using var connections = new SiteConnections(Options.Create(options), TimeProvider.System, NullLogger<RenewedPassword>.Instance);
        var builder = new NpgsqlDataSourceBuilder(
            $"Host=127.0.0.1:{FreePorts.Take(1)[0]},127.0.0.1:{port};Username=silo;SSL Mode=Disable;GSS Encryption Mode=Disable");
        connections.For("Store")(builder);
        await using var source = builder.Build();

        var opening = source.OpenConnectionAsync(stop).AsTask();
        using (var accepted = await second.AcceptSocketAsync(stop).AsTask().WaitAsync(LastResort.Limit, stop))
        {
            await accepted.SendAsync(AskForPassword, stop);
            Assert.Equal(new("Store", "127.0.0.1", port, "silo"), await asked.Task.WaitAsync(LastResort.Limit, stop));
            second.Stop();
        }

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => opening);
    }
}
