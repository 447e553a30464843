using ActiveActive.Arbitration;
using ActiveActive.Tests.Shop;
using ActiveActive.Tests.Strong;
using Orleans.Configuration;

namespace ActiveActive.Tests.Gateway;

/// <summary>
/// One in-process silo that serves the shop as a site. Unlike <c>TwoSites</c>, it has a fixed client port for gateways, and a test can
/// fail a single read or write of its storage.
/// </summary>
internal sealed class ShopSite : IGatewaySite, IAsyncDisposable
{
    private readonly int _siloPort;
    private readonly int _gatewayPort;
    private readonly IArbiter? _arbiter;
    private IHost? _host;

    /// <param name="site">Its id.</param>
    /// <param name="arbiter">What the sites agree through; null: they have none.</param>
    public ShopSite(string site, IArbiter? arbiter = null)
    {
        _arbiter = arbiter;
        Site = SiteId.Parse(site);
        (_siloPort, _gatewayPort) = (FreePorts.Take(), FreePorts.Take());
        Replicated = new VolatileReplicatedStore(Site);
    }

    public SiteId Site { get; }

    /// <summary>Whether its strong state is the product's, with the arbiter that it was given, and not a stand-in.</summary>
    public bool OwnsStrongState { get; init; }

    public string ClusterId => $"test-{Site}";

    public VolatileGrainStorage Storage { get; } = new();

    public VolatileReplicatedStore Replicated { get; }

    public VolatileReminders Reminders { get; } = new();

    public IGrainFactory Grains => _host!.Services.GetRequiredService<IGrainFactory>();

    public IServiceProvider Services => _host!.Services;

    public void Connect(IClientBuilder client) => client.UseLocalhostClustering(_gatewayPort, serviceId: "shop", clusterId: ClusterId);

    public async Task StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(_siloPort, _gatewayPort, serviceId: "shop", clusterId: ClusterId);
            silo.Configure<Orleans.Configuration.SiloOptions>(o => o.SiloName = $"{Site}-1");
            ShopSilo.AddShop(silo, Site, Replicated, Storage);
            if (OwnsStrongState) UseStrongState(silo);
            else silo.UseVolatileStrongState(Reminders);
            if (_arbiter is not null) silo.Services.AddSingleton(_arbiter);
        });
        _host = builder.Build();
        await _host.StartAsync();
        if (!OwnsStrongState) return;
        await Retry.UntilOwnedAsync(() => Grains.GetGrain<IStrongOwnershipGrain>(0).CreateGroupsAsync([Site]));
        await Until.HoldsAsync("the group to be served", () => Task.FromResult(
            _host.Services.GetRequiredService<IGroupOwnership>().Find(new(0)) is { IsServedHere: true } ? null : "it is not"));
    }

    public async Task StopAsync()
    {
        if (_host is null) return;
        await _host.StopAsync();
        _host.Dispose();
        _host = null;
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    private void UseStrongState(ISiloBuilder silo) => silo.UseStrongState(options =>
    {
        options.Sites.Add(Site);
        (options.Groups, options.Timings, options.TransactionTimeout) = (1, StrongWorld.Patient, LastResort.Limit);
    }).Configure<SiloMessagingOptions>(o => o.ResponseTimeout = LastResort.Limit)
        .Services.AddSingleton<IStrongStore>(new VolatileStrongStore(Site));
}
