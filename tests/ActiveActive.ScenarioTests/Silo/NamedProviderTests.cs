using ActiveActive.Arbitration;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Operations;
using ActiveActive.Operator;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using ActiveActive.Tests.Replication;
using ActiveActive.Tests.Silo;
using Shop.Contracts;

[assembly: RegisterProvider("outside", "Store", "ActiveActive", typeof(OutsideProvider))]
[assembly: RegisterProvider("outside", "Hub", "ActiveActive", typeof(OutsideProvider))]
[assembly: RegisterProvider("outside", "Arbiter", "ActiveActive", typeof(OutsideProvider))]

namespace ActiveActive.Tests.Silo;

/// <summary>What <c>docs/reference/providers.md</c> promises to somebody who brings a store, a hub or an arbiter.</summary>
public sealed class NamedProviderTests
{
    private const string Address = "http://127.0.0.1:1";

    [Fact]
    public async Task SiloAndOperator_OnProvidersChosenByName_KeepEveryKindOfState()
    {
        using var told = new StringWriter();
        string[] create =
        [
            "create", "--groups", "2", "--provider", typeof(OutsideProvider).Assembly.Location, "--arbiter-kind", "outside",
            "--arbiter", Address, "--store", "a=outside://here", "--service-id", "shop",
        ];
        Assert.True(await OperatorProgram.RunAsync(create, told, told, _ => null, default) == 0, told.ToString());
        using var silo = Configured();
        await using var host = await silo.StartAsync();
        var (grains, ownership) = (Service<IGrainFactory>(), Service<IGroupOwnership>());
        await Until.TrueAsync("both groups to be served", () => ownership.Snapshot().Groups.Count(group => group.IsServedHere) == 2);

        await grains.GetGrain<INoteGrain>("tea").Write(1);
        Assert.Equal(5, (await grains.GetGrain<IStockGrain>("tea").Set(5)).OnHand);
        await grains.GetGrain<IWordsGrain>("tea").Add("green", default, Ack.Local);

        Assert.Single(await OutsideProvider.Store.CallAsync("shop", OutsideProvider.Store.Run, data => data.SiteStates));
        await Until.TrueAsync("the write to be in the hub", () => OutsideProvider.Hub.Bounds(0).End > 0);

        T Service<T>() where T : notnull => host.App.Services.GetRequiredService<T>();
    }

    [Theory]
    [InlineData("Store:ConnectionString", "other://ann:hush@here", "has no provider")]
    [InlineData("Replication:Hubs:a:Kind", "other", "the name of a hub provider")]
    [InlineData("Replication:Hubs:a:Namespace", "127.0.0.1:1", "remove Replication:Hubs:a:Namespace")]
    [InlineData("Arbiter:Kind", "other", "one of etcd, embedded, outside")]
    public void Silo_WithAProviderThatCannotBeUsed_IsRefused(string key, string value, string expected)
    {
        using var silo = Configured();
        silo[key] = value;

        var refusal = Assert.Throws<ConfigurationException>(silo.Build);

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", refusal.Message, StringComparison.Ordinal);
    }

    private static TestSilo Configured()
    {
        var silo = new TestSilo(store: "outside://here")
        {
            ["Arbiter:Kind"] = "outside", ["Arbiter:Endpoints:0"] = Address, ["Strong:Groups"] = "2", ["Strong:LeaseDuration"] = "1m",
            ["Replication:Enabled"] = "true", ["Replication:Hubs:a:Kind"] = "outside",
            ["Replication:Hubs:a:BootstrapServers"] = "127.0.0.1:1", ["Replication:Hubs:a:Partitions"] = "1",
        };
        File.WriteAllText(
            silo["Replication:KeyFile"] = Path.Combine(silo.Folder, "replication.key"),
            Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)));
        return silo.WithPatience();
    }
}

internal sealed class OutsideProvider : IStoreProvider, IStrongStoreProvider, IReplicatedStoreProvider, IHubProvider, IArbiterProvider
{
    private static readonly VolatileArbiter Arbiter = new();

    public static MemoryStore Store { get; } = new();

    public static VolatileHub Hub { get; } = new(partitions: 1);

    public IArbiter Open(ArbiterConnection connection, TimeProvider time, ILogger logger) => Arbiter;

    public IHubTransport Open(EventHubStreamOptions options, TimeProvider time, ILogger logger) =>
        new VolatileTransport(Hub, way: null, options);

    public StoreAddress AddressOf(string connectionString) => Store.AddressOf(connectionString);

    public ISiteStates OpenSiteStates(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        Store.OpenSiteStates(options, serviceId, logger);

    public Task<IStrongData> ConnectAsync(ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger) =>
        Store.ConnectAsync(options, serviceId, admission, logger);

    public Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken) =>
        Store.InspectAsync(options, serviceId, mayFence, cancellationToken);

    public Task<IReplicatedData> ConnectAsync(
        ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
        => Store.ConnectAsync(options, incarnations, time, logger, cancellationToken);
}
