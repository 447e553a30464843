using ActiveActive.Planning;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>
/// The resources of two sites and their start order. Their commands, settings and addresses come from the launcher's plan when the app host
/// starts.
/// </summary>
internal static class WorldParts
{
    /// <summary>Creates the groups of strong state, and ends.</summary>
    private const string Groups = "groups";

    /// <summary>Adds what the silos need.</summary>
    public static void AddBackingTo(IResourceBuilder<ActiveActiveResource> sites)
    {
        var ids = sites.Resource.Sites;
        string[] asked = [.. ids.Select(id => $"store-{id}"), .. LocalSites.Arbiters(ids).Select(member => $"arbiter-{member}")];
        var hubs = ids.Select(id => $"hub-{id}");
        foreach (var part in asked.Concat(hubs)) AddExecutable(sites, part).WithHealthCheck(Check(sites, part, () => [part]));
        var groups = AddExecutable(sites, Groups);
        foreach (var part in asked) groups.WaitFor(Find(sites, part));
    }

    /// <summary>Adds a silo. It waits only for resources in its own site, so it starts even if the other site is down.</summary>
    public static IResourceBuilder<ProjectResource> AddSilo<TProject>(
        IResourceBuilder<ActiveActiveResource> sites, string site, int number) where TProject : IProjectMetadata, new()
    {
        var silo = AddProject<TProject>(sites, $"{site}-{number}")
            .WaitFor(Find(sites, $"store-{site}")).WaitFor(Find(sites, $"hub-{site}"));
        // Two silos cannot share the project's ports.
        foreach (var endpoint in silo.Resource.Annotations.OfType<EndpointAnnotation>()) endpoint.Port = null;
        if (silo.Resource.GetEndpoints().All(endpoint => endpoint.EndpointName != "http")) silo.WithHttpEndpoint();
        return silo.WithEndpointsInEnvironment(endpoint => endpoint.Name != "operations")
            .WithUrlForEndpoint("operations", url => Show(url, "Orleans dashboard", $"/dashboard/?key={sites.Resource.Plan?.Key}"));
    }

    /// <summary>Adds a gateway.</summary>
    public static IResourceBuilder<ProjectResource> AddGateway<TProject>(IResourceBuilder<ActiveActiveResource> sites, string site)
        where TProject : IProjectMetadata, new()
    {
        var gateway = AddProject<TProject>(sites, $"gateway-{site}");
        // It listens only where its settings say.
        foreach (var endpoint in gateway.Resource.Annotations.OfType<EndpointAnnotation>().ToArray())
            gateway.Resource.Annotations.Remove(endpoint);
        return gateway.WithEndpointsInEnvironment(_ => false)
            .WithUrlForEndpoint("console", url => Show(url, "Console", $"/?key={sites.Resource.Plan?.Key}"));
    }

    /// <summary>Adds a health check for some parts.</summary>
    /// <returns>Its key.</returns>
    public static string Check(IResourceBuilder<ActiveActiveResource> sites, string name, Func<IEnumerable<string>> parts)
    {
        var key = $"{sites.Resource.Name}_{name}_serves";
        sites.ApplicationBuilder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            key, _ => new ServesCheck([.. parts().Select(sites.Resource.Planned)]), HealthStatus.Unhealthy, tags: null));
        return key;
    }

    private static IResourceBuilder<ExecutableResource> AddExecutable(IResourceBuilder<ActiveActiveResource> sites, string part) =>
        Add(sites, part, sites.ApplicationBuilder.AddExecutable($"{sites.Resource.Name}-{part}", "dotnet", ".").WithArgs(context =>
        {
            foreach (var argument in sites.Resource.Planned(part).Command.Skip(1)) context.Args.Add(argument);
        }));

#pragma warning disable CS0618 // Its successor makes no ProjectResource, which app hosts get from us and configure.
    private static IResourceBuilder<ProjectResource> AddProject<TProject>(IResourceBuilder<ActiveActiveResource> sites, string part)
        where TProject : IProjectMetadata, new() =>
        Add(sites, part, sites.ApplicationBuilder.AddProject<TProject>($"{sites.Resource.Name}-{part}"))
            .WithHealthCheck(Check(sites, part, () => [part])).WaitForCompletion(Find(sites, Groups));
#pragma warning restore CS0618

    private static IResourceBuilder<T> Add<T>(IResourceBuilder<ActiveActiveResource> sites, string part, IResourceBuilder<T> resource)
        where T : IResourceWithEnvironment
    {
        sites.Resource.Parts.Add(part, resource.Resource);
        return resource.ExcludeFromManifest().WithParentRelationship(sites.Resource).WithEnvironment(context =>
        {
            foreach (var (key, value) in sites.Resource.Planned(part).Environment) context.EnvironmentVariables[key] = value;
        });
    }

    private static IResourceBuilder<IResource> Find(IResourceBuilder<ActiveActiveResource> sites, string part) =>
        sites.ApplicationBuilder.CreateResourceBuilder<IResource>(sites.Resource.Parts[part]);

    private static void Show(ResourceUrlAnnotation url, string text, string path) =>
        (url.DisplayText, url.Url) = (text, url.Url.TrimEnd('/') + path);
}
