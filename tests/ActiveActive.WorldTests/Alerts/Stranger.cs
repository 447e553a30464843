using System.Buffers.Binary;
using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using Confluent.Kafka;

namespace ActiveActive.WorldTests.Alerts;

/// <summary>An unauthorized party that writes to a site's hub and dials its site link.</summary>
internal sealed class Stranger(WatchedWorld world, string site)
{
    /// <summary>An event that nobody can read.</summary>
    public static byte[] Malformed(int number) => [0, (byte)number];

    /// <summary>An event that names the right key but has an invalid signature.</summary>
    public byte[] Forged() => Signed(EnvelopeKeys.Read(Path.Combine(world.Data, "replication.key"), null).CurrentId, 0);

    /// <summary>An event under a key that no silo has: what lies behind it waits.</summary>
    /// <param name="size">Further bytes.</param>
    public static byte[] OfUnknownKey(int size) => Signed(1, size);

    /// <summary>Writes events to a partition of the hub, in order.</summary>
    public async Task WriteAsync(int partition, IEnumerable<byte[]> events)
    {
        var configuration = new ProducerConfig
        {
            BootstrapServers = world.Access.World.Hubs.Single(h => h.Site == site).Endpoint,
            SecurityProtocol = SecurityProtocol.SaslPlaintext, SaslMechanism = SaslMechanism.Plain, SaslUsername = SitePlan.HubUser,
            SaslPassword = (await File.ReadAllTextAsync(Path.Combine(world.Data, "sites", site, "hub.key"))).Trim(),
            QueueBufferingMaxMessages = 1_000_000,
        };
        using var producer = new ProducerBuilder<byte[], byte[]>(configuration).Build();
        foreach (var single in events)
            producer.Produce(new TopicPartition(HubRole.Hub, partition), new Message<byte[], byte[]>
            {
                Key = Encoding.ASCII.GetBytes(partition.ToString(CultureInfo.InvariantCulture)), Value = single,
                Headers = new Headers { { "aa-ns", Encoding.ASCII.GetBytes(ReplicationStreams.NamespaceOf(SiteId.Parse(site))) } },
            });
        producer.Flush(TestContext.Current.CancellationToken);
    }

    /// <summary>Connects to the site link with a certificate of another authority.</summary>
    public async Task KnockAsync()
    {
        var silo = world.Access.World.Silos.First(s => s.Site == site);
        var settings = (await File.ReadAllTextAsync($"/proc/{silo.Pid}/environ")).Split('\0').Select(v => v.Split('=', 2))
            .Where(v => v[0].StartsWith("SiteLink__", StringComparison.Ordinal)).ToDictionary(v => v[0], v => v[1]);
        var own = SiteLinkCertificateFiles.Ensure(
            Path.Combine(world.Data, "stranger"), [SiteId.Parse("a"), SiteId.Parse("b")], ["127.0.0.1"], TimeProvider.System)
            .First(c => c.Key.Value != site).Value;
        using var certificate = X509Certificate2.CreateFromPemFile(own.CertificateFile, own.PrivateKeyFile);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificates = [certificate],
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
                    CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(settings["SiteLink__AuthorityFile"]) },
                },
            },
        };
        using var http = new HttpClient(handler);
        await Assert.ThrowsAsync<HttpRequestException>(
            () => http.GetAsync(new Uri(settings["SiteLink__ListenUrl"]), TestContext.Current.CancellationToken));
    }

    private static byte[] Signed(ulong key, int size)
    {
        var envelope = new byte[64 + size];
        envelope[0] = EnvelopeCodec.Format;
        BinaryPrimitives.WriteUInt64LittleEndian(envelope.AsSpan(1), key);
        return envelope;
    }
}
