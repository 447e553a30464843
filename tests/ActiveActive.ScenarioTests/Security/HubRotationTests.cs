using System.Collections.Concurrent;
using System.Net;
using ActiveActive.EventHubs;
using ActiveActive.Security;
using ActiveActive.Silo;
using ActiveActive.Tests.EventHubs;
using ActiveActive.Tests.LocalBroker;
using Confluent.Kafka;

namespace ActiveActive.Tests.Security;

/// <summary>X5: a silo follows the password and the certificates that it shows to a hub.</summary>
public sealed class HubRotationTests : IDisposable
{
    private readonly TestSecrets _old = new();
    private readonly TestSecrets _new = new();
    private readonly Journal _journal = new();
    private int _sent;

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
        _journal.Dispose();
    }

    [Theory]
    [InlineData(HubProtocol.Kafka)]
    [InlineData(HubProtocol.Amqp)]
    public async Task Password_IsReplacedAndAllConnectionsEnd_EventsAreSentAndReadAgain(HubProtocol protocol)
    {
        var users = new ConcurrentDictionary<string, string> { ["silo"] = "old" };
        var broker = RunningBroker.With(options => options with { Topics = [new(HubSilos.Hub, 1, new())], Users = users });
        var section = new HubSection
        {
            Hub = HubSilos.Hub, Partitions = 1, UserName = "silo", PasswordFile = _old.Write("hub", "old\n"),
            SecurityProtocol = SecurityProtocol.SaslPlaintext, BootstrapServers = broker.BootstrapServers,
            Namespace = protocol == HubProtocol.Amqp ? $"127.0.0.1:{broker.AmqpPort}" : "",
        };
        await using var world = await HubSilos.StartAsync(protocol, broker: broker, configure: options =>
        {
            HubReach.Apply(section, ReplicationHosting.FollowPassword("a", section), options);
            options.ProduceTimeout = options.RequestTimeout = TimeSpan.FromSeconds(3);
        });
        await PassesAsync();

        _old.Write("hub", users["silo"] = "new");
        await broker.RestartAsync();

        await PassesAsync();

        async Task PassesAsync()
        {
            await Until.HoldsAsync("an event to be sent", async () => (await Record.ExceptionAsync(() => SendAsync(world)))?.Message);
            await ArrivedAsync();
        }
    }

    [Fact]
    public async Task Certificates_GoToAnotherAuthorityByWayOfAHalfWrittenFile_NoEventFailsOrIsLost()
    {
        var (was, next) = (await File.ReadAllTextAsync(_old.Authority), await File.ReadAllTextAsync(_new.Authority));
        var (trusted, shown) = (_old.Write("trusted.pem", was), _old.Issue("old-silo", name: "silo"));
        await using var front = new TlsFront { Credentials = Server(_old, was + next) };
        var broker = RunningBroker.With(options => options with
        {
            Topics = [new(HubSilos.Hub, 1, new())],
            Advertised = new DnsEndPoint("127.0.0.1", front.Port),
        });
        front.Target = broker.Port;
        await using var world = await HubSilos.StartAsync(HubProtocol.Kafka, broker: broker, configure: options =>
        {
            (options.BootstrapServers, options.AuthorityFile) = ($"127.0.0.1:{front.Port}", trusted);
            (options.CertificateFile, options.PrivateKeyFile, options.ProduceTimeout) = (shown, shown, LastResort.Limit);
        });
        await SendAsync(world);
        await ArrivedAsync();

        var refusals = new ConcurrentQueue<string>();
        WatchedFiles.Refused += refusals.Enqueue;
        try
        {
            _old.Write("silo.pem", "-----BEGIN");
            await SendUntilAsync(world, "a word about the file", () => refusals.Any(r => r.Contains(shown, StringComparison.Ordinal)));
        }
        finally
        {
            WatchedFiles.Refused -= refusals.Enqueue;
        }

        _old.Write("trusted.pem", was + next);
        _old.Write("silo.pem", await File.ReadAllTextAsync(_new.Issue("new-silo")));
        await SendUntilAsync(world, "only the new certificate to be in use", () => front.Callers is ["CN=new-silo"]);
        front.Credentials = Server(_new, next);
        front.EndConnections();
        await SendAsync(world);

        await ArrivedAsync();
        Assert.Equal(Enumerable.Range(0, _sent), _journal.Received(_journal.Stream(0)));
    }

    private static TlsCredentials Server(TestSecrets by, string authorities) =>
        TlsCredentials.Follow(by.Issue("hub"), null, by.Write("callers.pem", authorities)).Current;

    private Task SendUntilAsync(HubSilos world, string what, Func<bool> holds) => Until.HoldsAsync(what, async () =>
    {
        await SendAsync(world);
        return holds() ? null : $"not so after {_sent} events";
    });

    private Task SendAsync(HubSilos world) => world.Grains.GetGrain<IOrderSourceGrain>(_journal.Stream(0)).ProduceAsync(_sent++, 1);

    private Task ArrivedAsync() => _journal.WhenAsync("the last event", () => _journal.Received(_journal.Stream(0)).Contains(_sent - 1));
}
