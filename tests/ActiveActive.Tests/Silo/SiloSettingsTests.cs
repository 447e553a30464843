using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Silo;

public sealed class SiloSettingsTests
{
    private static readonly Dictionary<string, string?> Legal = new()
    {
        ["Silo:Site"] = "a",
        ["Silo:Name"] = "a-1",
        ["Silo:ClusterId"] = "c1",
        ["Silo:SiloPort"] = "11111",
        ["Silo:GatewayPort"] = "30000",
        ["Membership:ConnectionString"] = "Host=sql;Database=orleans;Username=orleans;Password=hush",
        ["Store:ConnectionString"] = "redis:6379,password=hush",
        ["Replication:KeyFile"] = "/secrets/replication.key",
        ["Replication:Hubs:a:BootstrapServers"] = "hub-a:9092",
        ["Tls:AllowPlainText"] = "Membership,Store,Replication",
    };

    [Fact]
    public void Settings_OnlyWhatHasNoDefault_AreEnough()
    {
        var settings = Read();

        Assert.Equal((SiteId.Parse("a"), "default", 8081), (settings.Site, settings.Silo.ServiceId, settings.OperationsUrl.Port));
        Assert.False(settings.Faults.Enabled);
    }

    [Fact]
    public void Settings_OfASiloThatCanBeTold_NeedNotBeSet()
    {
        var values = Legal.Where(setting => setting.Key == "Silo:Site" || !setting.Key.StartsWith("Silo:", StringComparison.Ordinal));

        var silo = SiloSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(values).Build()).Silo;

        Assert.Equal((11111, 30000, "default-a"), (silo.SiloPort, silo.GatewayPort, silo.ClusterId));
        Assert.EndsWith("-11111", silo.Name, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Silo:Site", "A", "Silo:Site = 'A'")]
    [InlineData("Silo:Site", "", "Silo:Site is not set")]
    [InlineData("Silo:Nmae", "a-1", "Silo:Nmae: there is no such key; did you mean Silo:Name?")]
    [InlineData("Silo:SiloPort", "0", "Silo:SiloPort = '0'")]
    [InlineData("Silo:SiloPort", "30000", "Silo:GatewayPort = '30000': the same as Silo:SiloPort")]
    [InlineData("Silo:SiloPort", "8081", "Silo:OperationsUrl = 'http://127.0.0.1:8081': has the port of Silo:SiloPort")]
    [InlineData("Silo:GatewayPort", "many", "Silo:GatewayPort = 'many': invalid value; expected a whole number")]
    [InlineData("Silo:Address", "0.0.0.0", "Silo:Address = '0.0.0.0'")]
    [InlineData("Silo:Address", "silo-a", "Silo:Address = 'silo-a'")]
    [InlineData("Silo:ListenAddress", "silo-a", "Silo:ListenAddress = 'silo-a'")]
    [InlineData("Silo:OperationsUrl", "https://127.0.0.1:1", "Silo:OperationsUrl = 'https://127.0.0.1:1'")]
    [InlineData("Silo:OperationsUrl", "http://example.org:1", "Silo:OperationsUrl = 'http://example.org:1'")]
    [InlineData("Silo:ResponseTimeout", "00:10:00", "Silo:ResponseTimeout = '00:10:00': a duration from 0:00:00.5 to 0:05:00.")]
    [InlineData("Membership:ProbeTimeout", "00:02:00", "Membership:ProbeTimeout = '00:02:00'")]
    [InlineData("Membership:Invariant", "Oracle", "Membership:Invariant = 'Oracle'")]
    [InlineData("Membership:ConnectionString", "", "Membership:ConnectionString is not set")]
    [InlineData("Membership:ConnectionString", "Hots=x;Password=hush", "Membership:ConnectionString = '(not shown)'")]
    [InlineData("Membership:Votes", "0", "Membership:Votes = '0'")]
    [InlineData("Membership:MissedProbes", "0", "Membership:MissedProbes = '0'")]
    [InlineData("Membership:DefunctAfter", "00:00:10", "Membership:DefunctAfter = '00:00:10'")]
    [InlineData("Store:Durability", "None", "Store:Durability = 'None': PowerLoss or ProcessDeath")]
    [InlineData("Store:ConnectionString", "", "Store:ConnectionString is not set")]
    [InlineData("Store:ConnectionString", "password=hush", "Store:ConnectionString = '(not shown)': names no host")]
    [InlineData("Store:ConnectionString", "redis,connectTimeout=soon",
        "Store:ConnectionString = '(not shown)': not in StackExchange.Redis syntax")]
    [InlineData("Store:CommandTimeout", "00:00:40", "Store:CommandTimeout = '00:00:40': not less than Silo:ResponseTimeout")]
    [InlineData("Store:MaxStateBytes", "1", "Store:MaxStateBytes = '1'")]
    [InlineData("Replication:KeyFile", "", "Replication:KeyFile is not set: events must be signed")]
    [InlineData("Replication:Hubs:a:BootstrapServers", "", "Replication:Hubs:a is not set: set ConnectionString")]
    [InlineData("Replication:Hubs:a:Partitions", "48", "Replication:Hubs:a:Partitions = '48': a divisor of 64")]
    [InlineData("Replication:Hubs:a:PasswordFile", "/secrets/hub", "Replication:Hubs:a:UserName is not set")]
    [InlineData("SiteLink:Peers:b:0", "https://b:1", "Replication:Hubs:b is not set: the hub of site 'b'")]
    [InlineData("Replication:MaxStateBytes", "9000000", "Replication:MaxStateBytes = '9000000': 1024 to 8388608.")]
    [InlineData("Replication:MaxClockAhead", "00:00:00.1", "Replication:MaxClockAhead = '00:00:00.1000000'")]
    [InlineData("Replication:Key", "hush", "Replication:Key: there is no such key; did you mean Replication:KeyFile?")]
    [InlineData("Store:ConectionString", "redis,password=hush",
        "Store:ConectionString: there is no such key; did you mean Store:ConnectionString?")]
    [InlineData("Strong:ResultRetention", "5", "Strong:ResultRetention = '5': invalid value; expected a duration with its units")]
    [InlineData("Replication:Hubs:a:Partition", "8",
        "Replication:Hubs:a:Partition: there is no such key; did you mean Replication:Hubs:a:Partitions?")]
    [InlineData("Replication:Hubs:a:Partitions", "eight",
        "Replication:Hubs:a:Partitions = 'eight': invalid value; expected a whole number")]
    [InlineData("Replication:Hubs:a:BootstrapServers", "hub-a:99999",
        "Replication:Hubs:a:BootstrapServers = 'hub-a:99999': host:port[,host:port] with ports")]
    [InlineData("Replication:Hubs:a:UserName", "silo", "Replication:Hubs:a:PasswordFile is not set: there is a UserName")]
    [InlineData("Replication:Hubs:a:AuthorityFile", "/none.pem", "Replication:Hubs:a:AuthorityFile = '/none.pem': there is no such file")]
    [InlineData("Replication:Hubs:a:SecurityProtocol", "SASL_SSL", "Replication:Hubs:a:SecurityProtocol = 'SaslSsl': requires auth")]
    [InlineData("Replication:Hubs:a:SecurityProtocol", "3",
        "Replication:Hubs:a:SecurityProtocol = '3': invalid value; expected one of Plaintext, Ssl")]
    [InlineData("Replication:Hubs:a:Protocol", "Amqp", "Replication:Hubs:a:Protocol = 'Amqp': is for Azure Event Hubs: set")]
    [InlineData("Replication:Hubs:a:UseWebSockets", "true", "Replication:Hubs:a:UseWebSockets = 'True': is for Azure Event Hubs over AMQP")]
    [InlineData("Replication:Hubs:a:Proxy", "proxy:8080", "Replication:Hubs:a:Proxy = 'proxy:8080': http://HOST:PORT")]
    [InlineData("Replication:Hubs:a:ConsumerGroup", "site-a", "Replication:Hubs:a:ConsumerGroup = 'site-a': is for Azure Event Hubs")]
    [InlineData("Replication:Hubs:a:Namespace", "shop.servicebus.windows.net/orders",
        "Replication:Hubs:a:Namespace = 'shop.servicebus.windows.net/orders': the host name of an Event Hubs namespace")]
    [InlineData("Streams:Hub", "events",
        "Streams:Hub = 'events': Orleans' provider needs Azure Event Hubs: set Replication:Hubs:a:Namespace")]
    [InlineData("Replication:Hubs:a:ConnectionString", "Endpoint=sb://x.y/;SharedAccessKey=hush",
        "Replication:Hubs:a:ConnectionString = '(not shown)': not a connection string of Event Hubs: SharedAccessKeyName")]
    [InlineData("SiteLink:DrainTimeout", "5", "SiteLink:DrainTimeout = '5': invalid value; expected a duration")]
    [InlineData("SiteLink:Peers:b_:0", "https://b:1", "SiteLink:Peers:b_ = 'b_': the part after 'SiteLink:Peers:' is a site id")]
    [InlineData("Arbiter:Kind", "zookeeper", "Arbiter:Kind = 'zookeeper': one of etcd, embedded")]
    [InlineData("Arbiter:Kind", "etcd", "Arbiter:Endpoints is not set: list every member")]
    [InlineData("Arbiter:Endpoints:0", "http://w:2379", "Arbiter:Endpoints = 'http://w:2379': is set, but Arbiter:Kind is not")]
    [InlineData("Faults:Enabled", "true", "Silo:OperationsKeyFile is not set: Faults:Enabled is true")]
    [InlineData("Faults:Enabled", "perhaps", "Faults:Enabled = 'perhaps'")]
    public void Settings_OneMistake_NameKeyValueAndRemedyAndNoSecret(string key, string value, string expected)
    {
        var error = Assert.Throws<ConfigurationException>(() => Read((key, value)));

        var line = Assert.Single(error.Problems).ToString();
        Assert.StartsWith(expected, line, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", line, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', line);
    }

    [Fact]
    public void Settings_SeveralMistakes_AreToldTogether()
    {
        var error = Assert.Throws<ConfigurationException>(
            () => Read(("Silo:Site", "A"), ("Store:MaxStateBytes", "1"), ("Membership:Votes", "x")));

        Assert.Equal(["Membership:Votes", "Silo:Site", "Store:MaxStateBytes"],
            error.Problems.Select(p => p.Key).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("Arbiter:Endpoints:1", "etcd-b:2379", "Arbiter:Endpoints:1 = 'etcd-b:2379': an http or https address")]
    [InlineData("Arbiter:Endpoints:1", "http://etcd-b:2379/v3",
        "Arbiter:Endpoints:1 = 'http://etcd-b:2379/v3': an http or https address without a path")]
    [InlineData("Arbiter:Kind", "embedded", "Arbiter:KeyFile is not set: there is no such file")]
    [InlineData("Arbiter:KeyFile", "/etc/hosts", "Arbiter:KeyFile = '/etc/hosts': applies only to Arbiter:Kind embedded")]
    [InlineData("Arbiter:KeyPrefix", "two words", "Arbiter:KeyPrefix = 'two words'")]
    [InlineData("Arbiter:UserName", "silo", "Arbiter:UserName = 'silo': requires Arbiter:PasswordFile")]
    [InlineData("Arbiter:CertificateFile", "/etc/hosts",
        "Arbiter:CertificateFile = '/etc/hosts': requires Arbiter:PrivateKeyFile")]
    [InlineData("Arbiter:AuthorityFile", "/none.pem", "Arbiter:AuthorityFile = '/none.pem': there is no such file")]
    [InlineData("Arbiter:RequestTimeout", "00:01:00", "Arbiter:RequestTimeout = '00:01:00': a duration from 0:00:00.1 to 0:00:10.")]
    [InlineData("Arbiter:AttemptTimeout", "00:00:02",
        "Arbiter:AttemptTimeout = '00:00:02': positive and less than Arbiter:RequestTimeout (00:00:01)")]
    public void Arbiter_OneMistake_NamesKeyValueAndRemedy(string key, string value, string expected)
    {
        var error = Assert.Throws<ConfigurationException>(() => Read(
            ("Arbiter:Kind", "etcd"), ("Arbiter:Endpoints:0", "http://etcd-a:2379"), ("Arbiter:Endpoints:1", "http://etcd-b:2379"),
            ("Arbiter:Endpoints:2", "http://etcd-w:2379"),
            (key, value)));

        Assert.StartsWith(expected, Assert.Single(error.Problems).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("24:00:00")]
    [InlineData("1.00:00:00")]
    [InlineData("24h")]
    public void Durations_OfADay_AreADay(string text) =>
        Assert.Equal(TimeSpan.FromDays(1), Read(("Strong:ResultRetention", text)).Strong.ResultRetention);

    /// <summary>The site link reads its section itself.</summary>
    [Fact]
    public void SiteLink_Durations_AreReadAsEverywhere()
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection([KeyValuePair.Create("SiteLink:DrainTimeout", (string?)"5s")])
            .Build().GetSection("SiteLink");
        using var services = new ServiceCollection().AddSiteLink(section, link => link.Site = "a").BuildServiceProvider();

        Assert.Equal(TimeSpan.FromSeconds(5),
            services.GetRequiredService<Microsoft.Extensions.Options.IOptions<SiteLinkOptions>>().Value.DrainTimeout);
    }

    [Theory]
    [InlineData(null, "", "replication")]
    [InlineData(null, ";EntityPath=orders", "orders")]
    [InlineData("orders", ";EntityPath=orders", "orders")]
    [InlineData("orders", "", "orders")]
    public void Hub_OfAConnectionString_IsTheOneItIsFor(string? given, string entity, string expected)
    {
        var settings = Read(
            ("Replication:Hubs:a:ConnectionString",
                $"Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKeyName=app;SharedAccessKey=aHVzaA=={entity}"),
                ("Replication:Hubs:a:Hub", given ?? ""));

        Assert.Equal(expected, settings.Replication.Hubs["a"].Hub);
    }

    [Fact]
    public void Hub_AnotherThanItsConnectionStringIsFor_IsRefused()
    {
        var error = Assert.Throws<ConfigurationException>(() => Read(
            ("Replication:Hubs:a:ConnectionString",
                "Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKeyName=app;SharedAccessKey=aHVzaA==;EntityPath=orders"),
                ("Replication:Hubs:a:Hub", "replication")));

        Assert.StartsWith(
            "Replication:Hubs:a:Hub = 'replication': "
            + "Replication:Hubs:a:ConnectionString is for the hub 'orders'", Assert.Single(error.Problems).ToString(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Connections_WithoutLimits_AreCapped()
    {
        var capped = MembershipDialect.Create("Npgsql", "Host=sql").ConnectionString;
        var given = MembershipDialect.Create("Npgsql", "Host=sql;MaxPoolSize=33;Command Timeout=44").ConnectionString;

        Assert.Contains("Maximum Pool Size=10", capped, StringComparison.Ordinal);
        Assert.Contains("Command Timeout=5", capped, StringComparison.Ordinal);
        Assert.Contains("Maximum Pool Size=33", given, StringComparison.Ordinal);
        Assert.Contains("Command Timeout=44", given, StringComparison.Ordinal);
    }

    [Fact]
    public void Help_AndTheConfigurationPage_KnowTheSameKeys()
    {
        var page = File.ReadAllText(Path.Combine(Architecture.Repository.Root, "docs/reference/configuration.md"));
        var keys = SiloSettings.Help.Keys.Select(k => k.Key).ToArray();

        Assert.True(keys.Length > 15, $"the help lists only {keys.Length} keys.");
        Assert.DoesNotContain(keys, k => !page.Contains($"`{k}`", StringComparison.Ordinal));
    }

    private static SiloSettings Read(params (string Key, string Value)[] changes)
    {
        var values = new Dictionary<string, string?>(Legal);
        foreach (var (key, value) in changes) values[key] = value;
        return SiloSettings.Read(new ConfigurationBuilder().AddInMemoryCollection(values).Build());
    }
}
