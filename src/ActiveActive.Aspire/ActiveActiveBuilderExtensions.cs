using ActiveActive.Planning;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Runs an Orleans application in two sites from an app host.</summary>
public static class ActiveActiveBuilderExtensions
{
    /// <summary>Maximum silos per site.</summary>
    private const int MaxSilos = 9;

    /// <summary>
    /// Adds two sites with everything the silos need: a store and a hub in each, and the three arbiter members. They run as local
    /// processes, not containers. Add the application with <see cref="WithSilo{TProject}"/>.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">Name of the resource, e.g. <c>shop</c>.</param>
    /// <returns>The two sites. A resource that waits for them starts once all silos and gateways are ready.</returns>
    /// <remarks>
    /// <para>State survives a restart of the app host: it is in the app host's own store (<c>obj/.aspire</c>), unless
    /// <see cref="WithDataFolder"/> says otherwise.</para>
    /// <para>For development only. None of it is included when the app host publishes.</para>
    /// </remarks>
    /// <example><code>
    /// var builder = DistributedApplication.CreateBuilder(args);
    /// builder.AddActiveActive("shop").WithSilo&lt;Projects.Shop&gt;();
    /// builder.Build().Run();
    /// </code></example>
    public static IResourceBuilder<ActiveActiveResource> AddActiveActive(
        this IDistributedApplicationBuilder builder, [ResourceName] string name) => builder.AddActiveActive(name, LocalSites.Usual);

    /// <summary>The same with sites of your naming. From three on, the arbiter needs no witness.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">Name of the resource, e.g. <c>shop</c>.</param>
    /// <param name="sites">Two to eight ids, e.g. <c>["a", "b", "c"]</c>. Keep them the same for the same data.</param>
    /// <returns>The sites.</returns>
    /// <exception cref="ArgumentException">The ids cannot be used.</exception>
    public static IResourceBuilder<ActiveActiveResource> AddActiveActive(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, IEnumerable<string> sites)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(sites);
        string[] ids = [.. sites];
        if (LocalSites.FindProblem(ids) is { } problem) throw new ArgumentException(problem, nameof(sites));
        var world = builder.AddResource(new ActiveActiveResource(name, ids)).ExcludeFromManifest();
        builder.Services.TryAddSingleton<ILauncher>(_ => new Launcher(builder.AppHostAssembly));
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, WorldStop>());
        WorldStart.AddTo(world);
        WorldParts.AddBackingTo(world);
        return world;
    }

    /// <summary>
    /// Adds the application, which runs in both sites. It calls <c>AddActiveActiveSilo</c> and receives each silo's settings.
    /// </summary>
    /// <typeparam name="TProject">Its project, which the app host references.</typeparam>
    /// <param name="builder">The two sites.</param>
    /// <param name="silosPerSite">Silos of each site, 1 to 9.</param>
    /// <param name="configure">Called with each silo, <c>NAME-a-1</c> and so on: adds references to other resources, or settings.</param>
    /// <returns>The two sites.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The number of silos is out of range.</exception>
    /// <exception cref="InvalidOperationException">The application was already added.</exception>
    public static IResourceBuilder<ActiveActiveResource> WithSilo<TProject>(
        this IResourceBuilder<ActiveActiveResource> builder, int silosPerSite = 1,
        Action<IResourceBuilder<ProjectResource>>? configure = null)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(silosPerSite, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(silosPerSite, MaxSilos);
        var sites = builder.Resource;
        if (sites.SilosPerSite > 0)
            throw new InvalidOperationException($"'{sites.Name}' already has silos: call WithSilo once, with the number of silos.");
        sites.SilosPerSite = silosPerSite;
        // A silo may be given another's address.
        var silos = (from site in sites.Sites
                     from number in Enumerable.Range(1, silosPerSite)
                     select WorldParts.AddSilo<TProject>(builder, site, number)).ToArray();
        foreach (var silo in silos) configure?.Invoke(silo);
        return builder;
    }

    /// <summary>
    /// Adds a gateway to each site: an application that calls <c>AddActiveActiveGateway</c>. It comes with the operators' console.
    /// </summary>
    /// <typeparam name="TProject">Its project, which the app host references.</typeparam>
    /// <param name="builder">The two sites.</param>
    /// <param name="configure">Called with each gateway, <c>NAME-gateway-a</c> and <c>NAME-gateway-b</c>.</param>
    /// <returns>The two sites.</returns>
    /// <exception cref="InvalidOperationException">They have gateways already.</exception>
    public static IResourceBuilder<ActiveActiveResource> WithGateway<TProject>(
        this IResourceBuilder<ActiveActiveResource> builder, Action<IResourceBuilder<ProjectResource>>? configure = null)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(builder);
        var sites = builder.Resource;
        if (sites.HasGateways) throw new InvalidOperationException($"'{sites.Name}' already has gateways: call WithGateway once.");
        sites.HasGateways = true;
        var gateways = sites.Sites.Select(site => WorldParts.AddGateway<TProject>(builder, site)).ToArray();
        foreach (var gateway in gateways) configure?.Invoke(gateway);
        return builder;
    }

    /// <summary>Keeps grain state in PostgreSQL, which has to be installed. Each site gets a server of its own.</summary>
    /// <param name="builder">The two sites.</param>
    /// <param name="site">A site's id; null for all.</param>
    /// <returns>The two sites.</returns>
    public static IResourceBuilder<ActiveActiveResource> WithPostgresStore(
        this IResourceBuilder<ActiveActiveResource> builder, string? site = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (site is not null && !builder.Resource.Sites.Contains(site))
            throw new ArgumentException(
                $"there is no site '{site}': name {string.Join(" or ", builder.Resource.Sites)}, or none for all.", nameof(site));
        builder.Resource.OnPostgres.UnionWith(site is null ? builder.Resource.Sites : [site]);
        return builder;
    }

    /// <summary>Stores both sites' data in a folder of your choice. To start over, delete it while the app host is stopped.</summary>
    /// <param name="builder">The two sites.</param>
    /// <param name="path">The folder; created if missing. A relative path is resolved against the app host's project.</param>
    /// <returns>The two sites.</returns>
    public static IResourceBuilder<ActiveActiveResource> WithDataFolder(this IResourceBuilder<ActiveActiveResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataFolder = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>
    /// Sets the application's service id; <c>shop</c> by default. A migrating application needs its previous id to find its old data.
    /// </summary>
    /// <param name="builder">The two sites.</param>
    /// <param name="serviceId">The id. Keep it the same for the same data.</param>
    /// <returns>The two sites.</returns>
    public static IResourceBuilder<ActiveActiveResource> WithServiceId(
        this IResourceBuilder<ActiveActiveResource> builder, string serviceId)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(serviceId);
        builder.Resource.ServiceId = serviceId;
        return builder;
    }

    /// <summary>Where callers reach the application in a site: its gateway, or its first silo where there are no gateways.</summary>
    /// <param name="builder">The two sites.</param>
    /// <param name="site">A site's id, such as <c>a</c>.</param>
    /// <returns>The address, for <c>WithEnvironment</c> and <c>WithReference</c> of another resource.</returns>
    /// <exception cref="ArgumentException">There is no such site.</exception>
    /// <exception cref="InvalidOperationException">The application has not been added yet.</exception>
    public static EndpointReference GetSiteEndpoint(this IResourceBuilder<ActiveActiveResource> builder, string site)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.Resource.Sites.Contains(site))
            throw new ArgumentException(
                $"There is no site '{site}': the sites are {string.Join(" and ", builder.Resource.Sites)}.", nameof(site));
        return builder.Resource.Doors(site).FirstOrDefault()?.GetEndpoint("http")
            ?? throw new InvalidOperationException($"'{builder.Resource.Name}' has no silos yet: call WithSilo first.");
    }

    /// <summary>
    /// Adds the application to another resource's service discovery: <c>http://NAME</c> reaches either site, <c>http://NAME-a</c> and
    /// <c>http://NAME-b</c> a specific one. They resolve to the gateways, or to the silos if there are none. The resource also gets the
    /// settings that <c>AddActiveActiveClient</c> needs, as a caller in the first site.
    /// </summary>
    /// <param name="builder">The other resource.</param>
    /// <param name="source">The two sites.</param>
    /// <returns>The other resource.</returns>
    public static IResourceBuilder<TDestination> WithReference<TDestination>(
        this IResourceBuilder<TDestination> builder, IResourceBuilder<ActiveActiveResource> source)
        where TDestination : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(source);
        var sites = source.Resource;
        return builder.WithReferenceRelationship(sites).WithEnvironment(context =>
        {
            // Nothing published may refer to unpublished resources.
            if (context.ExecutionContext.IsPublishMode) return;
            if (sites.Plan is not null)
                foreach (var (key, value) in PlannedWorld.ClientSettings(sites.Planned($"gateway-{sites.Sites[0]}").Environment))
                    // The site is only a default, which a later WithEnvironment may replace under either name. Libraries of 0.2.0 would
                    // refuse the secret under the prefix.
                    if (context.EnvironmentVariables.TryAdd(key, value) && key is not ("Gateway__Site" or "WebKeys__SecretFile"))
                        context.EnvironmentVariables.TryAdd($"ActiveActive__{key}", value);
            var number = 0;
            foreach (var site in sites.Sites)
                foreach (var (index, door) in sites.Doors(site).Index())
                {
                    var address = door.GetEndpoint("http");
                    context.EnvironmentVariables[$"services__{sites.Name}__http__{number++}"] = address;
                    context.EnvironmentVariables[$"services__{sites.Name}-{site}__http__{index}"] = address;
                }
        });
    }
}
