using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Planning;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Tests.AppHosts;

/// <summary>The app host's model of its two sites. The launcher's plan is built in this process; nothing is started.</summary>
public sealed class AppHostModelTests : IDisposable
{
    private readonly string _folder = TestFolder.CreateForWorld();
    private readonly IDistributedApplicationBuilder _builder =
        DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void TwoSites_WithSilosAndGateways_AreBelowTheirName()
    {
        var shop = _builder.AddActiveActive("shop").WithSilo<Shop>(silosPerSite: 2).WithGateway<ShopGateway>();

        Assert.Equal(
            [
                "shop-a-1", "shop-a-2", "shop-arbiter-a", "shop-arbiter-b", "shop-arbiter-w", "shop-b-1", "shop-b-2",
                "shop-gateway-a", "shop-gateway-b", "shop-groups", "shop-hub-a", "shop-hub-b", "shop-store-a", "shop-store-b",
            ],
            _builder.Resources.Where(resource => IsBelow(resource, shop.Resource)).Select(resource => resource.Name)
                .Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Start_ThreeSites_KnowEachOtherAndNeedNoWitness()
    {
        _builder.AddActiveActive("shop", ["north", "east", "west"]).WithDataFolder(_folder).WithSilo<Shop>();

        await StartAsync();

        var (east, west) = (await EnvironmentAsync("shop-east-1"), await EnvironmentAsync("shop-west-1"));
        Assert.Equal(west["SiteLink__ListenUrl"], east["SiteLink__Peers__west__0"]);
        Assert.Contains("SiteLink__Peers__north__0", east.Keys);
        const string Group = "ActiveActive__Replication__Hubs__north__ConsumerGroup";
        Assert.NotEqual(east[Group], west[Group]);
        Assert.Contains(east[Group], await ArgumentsAsync("shop-hub-north"));
        Assert.Equal(
            ["shop-arbiter-east", "shop-arbiter-north", "shop-arbiter-west"],
            _builder.Resources.Select(resource => resource.Name).Where(name => name.Contains("arbiter", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("a,b,a", "two sites are called 'a'")]
    [InlineData("a", "name 2 to 8 sites")]
    [InlineData("a,w", "'w' cannot name a site")]
    [InlineData("a,,b", "'' cannot name a site")]
    [InlineData("a,b,c:far", "an app host has no far site")]
    public void Add_SitesThatCannotBeUsed_AreRefused(string sites, string why) => Assert.Contains(
        why, Assert.Throws<ArgumentException>(() => _builder.AddActiveActive("shop", sites.Split(','))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Start_OneSiloASite_GivesEachTheSettingsOfItsSite()
    {
        _builder.AddActiveActive("shop").WithDataFolder(_folder)
            .WithSilo<Shop>(configure: silo => silo.WithEnvironment("Silo__ResponseTimeout", "00:00:07"));

        await StartAsync();

        var (a, b) = (await EnvironmentAsync("shop-a-1"), await EnvironmentAsync("shop-b-1"));
        Assert.Equal(("a", "b"), (a["Silo__Site"], b["Silo__Site"]));
        Assert.Equal(a["SiteLink__ListenUrl"], b["SiteLink__Peers__a__0"]);
        Assert.Equal("00:00:07", a["Silo__ResponseTimeout"]);
        Assert.All(a.Keys, key => Assert.DoesNotMatch("^Sharing|CONTENTROOT", key)); // the project's appsettings.json decides
        Assert.Equal(new Uri((string)a["Silo__OperationsUrl"]).Port, Endpoint("shop-a-1", "operations").Port);
    }

    [Fact]
    public async Task Start_WhatSilosNeed_RunsTheLaunchersCommands()
    {
        _builder.AddActiveActive("shop").WithDataFolder(_folder).WithSilo<Shop>();

        await StartAsync();

        var arguments = await ArgumentsAsync("shop-store-b");
        Assert.EndsWith("LocalWorld.dll", (string)arguments[0], StringComparison.Ordinal);
        Assert.Equal(["store", "--port", $"{Endpoint("shop-store-b", "tcp").Port}"], arguments.Skip(1).Take(3));
        Assert.Equal("create", (await ArgumentsAsync("shop-groups"))[1]);
    }

    [Fact]
    public async Task Start_ProjectWithPortsOfItsOwn_GivesNoneOfThemToTwoSilos()
    {
        _builder.AddActiveActive("shop").WithDataFolder(_folder).WithSilo<Shop>().WithGateway<ShopGateway>();

        await StartAsync();

        Assert.Null(Endpoint("shop-a-1", "http").Port);
        Assert.Null(Endpoint("shop-b-1", "http").Port);
        var gateway = await EnvironmentAsync("shop-gateway-a");
        Assert.Equal(gateway["Gateway__PublicUrl"], $"http://127.0.0.1:{Endpoint("shop-gateway-a", "http").Port}");
    }

    [Theory]
    [InlineData(false, new[] { "shop-a-1", "shop-b-1" })]
    [InlineData(true, new[] { "shop-gateway-a", "shop-gateway-b" })]
    public async Task Reference_FromAnotherResource_LeadsToTheDoorsOfBothSites(bool gateways, string[] doors)
    {
        var shop = _builder.AddActiveActive("shop");
        _builder.AddExecutable("web", "web", ".").WithReference(shop);
        shop.WithDataFolder(_folder).WithSilo<Shop>();
        if (gateways) shop.WithGateway<ShopGateway>();

        await StartAsync();

        var web = await EnvironmentAsync("web");
        string Door(string key) => ((EndpointReference)web[key]).Resource.Name;
        Assert.Equal(doors, new[] { Door("services__shop__http__0"), Door("services__shop__http__1") });
        Assert.Equal(doors, new[] { Door("services__shop-a__http__0"), Door("services__shop-b__http__0") });
    }

    [Fact]
    public async Task Reference_FromAFrontEnd_NamesTheClustersAndKeepsItsSite()
    {
        var shop = _builder.AddActiveActive("shop").WithDataFolder(_folder).WithSilo<Shop>();
        _builder.AddExecutable("web", "web", ".").WithEnvironment("Gateway__Site", "b").WithReference(shop);

        await StartAsync();

        var (web, silo) = (await EnvironmentAsync("web"), await EnvironmentAsync("shop-b-1"));
        Assert.Equal("b", web["Gateway__Site"]);
        Assert.Equal(silo["Silo__ClusterId"], web["Clusters__b__ClusterId"]);
        Assert.DoesNotContain("Gateway__AdminKeyFile", web.Keys);
    }

    [Fact]
    public async Task Reference_FromAPublishedResource_LeadsNowhere()
    {
        var sites = _builder.AddActiveActive("shop").WithSilo<Shop>();
        var web = _builder.AddExecutable("web", "web", ".").WithReference(sites);
        var publishing = new DistributedApplicationExecutionContext(DistributedApplicationOperation.Publish);
        var context = new EnvironmentCallbackContext(publishing, web.Resource);

        foreach (var annotation in web.Resource.Annotations.OfType<EnvironmentCallbackAnnotation>()) await annotation.Callback(context);

        Assert.Empty(context.EnvironmentVariables);
    }

    [Fact]
    public async Task Start_NoApplicationNamed_SaysWhatToCall()
    {
        _builder.AddActiveActive("shop").WithDataFolder(_folder);

        var error = await Assert.ThrowsAsync<DistributedApplicationException>(StartAsync);

        Assert.Contains("WithSilo<", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_FolderOfARunningWorld_SaysSo()
    {
        using var _ = await WorldFolder.OpenAsync(_folder, TimeSpan.Zero, TimeProvider.System);
        _builder.AddActiveActive("shop").WithDataFolder(_folder).WithSilo<Shop>();

        var error = await Assert.ThrowsAsync<DistributedApplicationException>(StartAsync);

        Assert.Contains($"another launcher is running a world on '{_folder}'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Mistakes_WhileTheModelIsMade_AreRefusedAtOnce()
    {
        var shop = _builder.AddActiveActive("shop");

        Assert.Throws<InvalidOperationException>(() => shop.GetSiteEndpoint("a"));
        Assert.Throws<ArgumentOutOfRangeException>(() => shop.WithSilo<Shop>(silosPerSite: 10));
        shop.WithSilo<Shop>();
        Assert.Throws<InvalidOperationException>(() => shop.WithSilo<Shop>());
        Assert.Throws<ArgumentException>(() => shop.GetSiteEndpoint("c"));
    }

    private static bool IsBelow(IResource resource, IResource parent) =>
        resource.Annotations.OfType<ResourceRelationshipAnnotation>()
            .Any(relation => relation.Type == "Parent" && relation.Resource == parent);

    /// <summary>With a different id the stores would look empty, and no silo could own their data.</summary>
    [Fact]
    public async Task ServiceId_IsThatOfSilosAndGroups_AndStaysTheSameForAFolder()
    {
        _builder.AddActiveActive("shop").WithDataFolder(_folder).WithServiceId("orders").WithSilo<Shop>();
        await StartAsync();
        Assert.Equal("orders", (await EnvironmentAsync("shop-a-1"))["Silo__ServiceId"]);
        Assert.Contains("orders", await ArgumentsAsync("shop-groups"));

        var refused = await Assert.ThrowsAsync<DistributedApplicationException>(
            () => PlanAsync(store: null));
        Assert.Contains("belongs to the service 'orders', not 'shop'", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_OneSiteOnPostgres_GivesItAServerAndKeepsThatChoice()
    {
        if (ActiveActive.LocalWorld.Services.PostgresBinaries.Installed() is []) Assert.Skip("PostgreSQL is not installed");
        _builder.AddActiveActive("shop").WithDataFolder(_folder).WithPostgresStore("b").WithSilo<Shop>();

        await StartAsync();

        var (a, b) = (await EnvironmentAsync("shop-a-1"), await EnvironmentAsync("shop-b-1"));
        Assert.StartsWith("127.0.0.1:", (string)a["ActiveActive__Store__ConnectionString"], StringComparison.Ordinal);
        Assert.Equal(Endpoint("shop-store-b", "tcp").Port, new Uri((string)b["ActiveActive__Store__ConnectionString"]).Port);
        Assert.Contains("postgres://", await PlanAsync(store: null), StringComparison.Ordinal);
        var refused = await Assert.ThrowsAsync<DistributedApplicationException>(
            () => PlanAsync(store: "redis"));
        Assert.Contains("which is not redis", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>All that happens before the first process starts.</summary>
    private async Task StartAsync()
    {
        // Aspire requires the paths of its programs even if none is started.
        (_builder.Configuration["DcpPublisher:CliPath"], _builder.Configuration["DcpPublisher:DashboardPath"]) = ("none", "none");
        _builder.Services.Replace(ServiceDescriptor.Singleton<ILauncher>(new LauncherInProcess()));
        await using var app = _builder.Build();
        var model = app.Services.GetRequiredService<DistributedApplicationModel>();
        await _builder.Eventing.PublishAsync(new BeforeStartEvent(app.Services, model), TestContext.Current.CancellationToken);
    }

    private Task<string> PlanAsync(string? store) =>
        new LauncherInProcess().PlanAsync(_folder, ["a", "b"], 1, null, store, TestContext.Current.CancellationToken);

    private IResource Find(string name) => _builder.Resources.Single(resource => resource.Name == name);

    private EndpointAnnotation Endpoint(string resource, string name) =>
        Find(resource).Annotations.OfType<EndpointAnnotation>().Single(endpoint => endpoint.Name == name);

    private async Task<Dictionary<string, object>> EnvironmentAsync(string resource)
    {
        var context = new EnvironmentCallbackContext(_builder.ExecutionContext, Find(resource));
        foreach (var annotation in Find(resource).Annotations.OfType<EnvironmentCallbackAnnotation>()) await annotation.Callback(context);
        return context.EnvironmentVariables;
    }

    private async Task<IList<object>> ArgumentsAsync(string resource)
    {
        var context = new CommandLineArgsCallbackContext([], TestContext.Current.CancellationToken);
        foreach (var annotation in Find(resource).Annotations.OfType<CommandLineArgsCallbackAnnotation>())
            await annotation.Callback(context);
        return context.Args;
    }

    private sealed class LauncherInProcess : ILauncher
    {
        public async Task<string> PlanAsync(
            string folder, IReadOnlyList<string> sites, int silosPerSite, string? serviceId, string? store,
            CancellationToken cancellationToken)
        {
            using var output = new StringWriter();
            using var errors = new StringWriter();
            var options = new WorldOptions { Data = folder, Sites = sites, Silos = silosPerSite, Store = store ?? "" };
            if (serviceId is not null) options = options with { ServiceId = serviceId };
            return await PlanCommand.RunAsync(options, TextReader.Null, output, errors, TimeProvider.System) == 0
                ? output.ToString() : throw new DistributedApplicationException(errors.ToString());
        }
    }

    /// <summary>As every new web project has it.</summary>
    private class Shop : IProjectMetadata
    {
        public string ProjectPath => Path.Combine(AppContext.BaseDirectory, "Shop.csproj");

        public LaunchSettings LaunchSettings => new()
        {
            Profiles = { ["http"] = new LaunchProfile { CommandName = "Project", ApplicationUrl = "http://localhost:5123" } },
        };
    }

    private sealed class ShopGateway : Shop;
}
