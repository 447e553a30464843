using ActiveActive.EventHubs;
using ActiveActive.Silo;
using Azure.Identity;
using Confluent.Kafka;

namespace ActiveActive.Tests.Silo;

/// <summary>How section <c>Replication:Hubs:{site}</c> configures hub clients. No token is requested here.</summary>
public sealed class HubReachTests
{
    [Theory]
    [InlineData("shop.servicebus.windows.net")]
    [InlineData("sb://shop.servicebus.windows.net/")]
    [InlineData("https://shop.servicebus.windows.net")]
    public void Namespace_Alone_LogsInAsTheManagedIdentityOverAmqp(string written)
    {
        var hub = Apply(new HubSection { Namespace = written });

        Assert.Equal((HubProtocol.Amqp, "shop.servicebus.windows.net", "replication"), (hub.Protocol, hub.Namespace, hub.Hub));
        Assert.IsType<ManagedIdentityCredential>(hub.Credential);
    }

    [Theory]
    [InlineData(HubLogin.WorkloadIdentity, typeof(WorkloadIdentityCredential))]
    [InlineData(HubLogin.Environment, typeof(EnvironmentCredential))]
    [InlineData(HubLogin.ManagedIdentity, typeof(ManagedIdentityCredential))]
    public void Identity_OfEachKind_IsTheOneOfTheLibrary(HubLogin identity, Type expected) => Assert.IsType(
        expected, Apply(new HubSection { Namespace = "x.servicebus.windows.net", Identity = identity, ClientId = "b5e9" }).Credential);

    [Fact]
    public void Namespace_WithAKey_IsAConnectionString()
    {
        var section = new HubSection { Namespace = "127.0.0.1:5672", UserName = "site", SecurityProtocol = SecurityProtocol.SaslPlaintext };

        Assert.Equal("Endpoint=sb://127.0.0.1:5672;SharedAccessKeyName=site;SharedAccessKey=key;UseDevelopmentEmulator=true",
            Apply(section, "key").ConnectionString);
        section.SecurityProtocol = null;
        Assert.DoesNotContain("Emulator", Apply(section, "key").ConnectionString, StringComparison.Ordinal);
    }

    [Fact]
    public void ConnectionString_WithoutAProtocol_StaysWithKafka()
    {
        var section = new HubSection { ConnectionString = "Endpoint=sb://x.y/;SharedAccessKeyName=a;SharedAccessKey=b" };

        Assert.Equal(HubProtocol.Kafka, Apply(section).Protocol);
        section.Protocol = HubProtocol.Amqp;
        Assert.Equal((HubProtocol.Amqp, section.ConnectionString), (Apply(section).Protocol, Apply(section).ConnectionString));
    }

    private static EventHubStreamOptions Apply(HubSection section, string? password = null)
    {
        var hub = new EventHubStreamOptions();
        HubReach.Apply(section, password is null ? null : () => password, hub);
        return hub;
    }
}
