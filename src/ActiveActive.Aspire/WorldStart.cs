using System.Net.Sockets;
using System.Text.Json;
using ActiveActive.Planning;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>What happens to two sites when the app host starts.</summary>
internal static class WorldStart
{
    /// <summary>Runs the launcher's planning before anything starts, and shows the overall state.</summary>
    public static void AddTo(IResourceBuilder<ActiveActiveResource> sites)
    {
        var builder = sites.ApplicationBuilder;
        sites.WithInitialState(
            new CustomResourceSnapshot { ResourceType = "ActiveActive", State = KnownResourceStates.Waiting, Properties = [] });
        if (!builder.ExecutionContext.IsRunMode) return;
        builder.Eventing.Subscribe<BeforeStartEvent>((start, cancellationToken) =>
            PlanAsync(sites.Resource, start.Services, cancellationToken));
        var applications = sites.Resource.Parts.Where(part => part.Value is ProjectResource).Select(part => part.Key);
        // It has no process whose state could be shown. Its health is that of the application.
        sites.WithHealthCheck(WorldParts.Check(sites, "application", () => applications)).OnInitializeResource((resource, start, _) =>
            start.Notifications.PublishUpdateAsync(resource, state => state with { State = KnownResourceStates.Running }));
    }

    private static async Task PlanAsync(ActiveActiveResource sites, IServiceProvider services, CancellationToken cancellationToken)
    {
        if (sites.SilosPerSite == 0)
            throw new DistributedApplicationException(
                $"'{sites.Name}' has no application: call .WithSilo<Projects.YourApplication>() after AddActiveActive(\"{sites.Name}\").");
        var folder = sites.DataFolder ?? Path.Combine(services.GetRequiredService<IAspireStore>().BasePath, "activeactive", sites.Name);
        var plan = await services.GetRequiredService<ILauncher>()
            .PlanAsync(folder, sites.Sites, sites.SilosPerSite, sites.ServiceId, sites.Store, cancellationToken);
        sites.Plan = JsonSerializer.Deserialize(plan, PlannedWorldJson.Default.PlannedWorld);
        foreach (var (part, resource) in sites.Parts) Apply(sites.Planned(part), resource);
    }

    private static void Apply(PlannedProcess process, IResource resource)
    {
        if (process.Command.Count > 0) resource.Annotations.OfType<ExecutableAnnotation>().Last().Command = process.Command[0];
        foreach (var (name, address) in process.Addresses)
            resource.Annotations.Add(
                new EndpointAnnotation(ProtocolType.Tcp, address.Scheme, name: name, port: address.Port, isProxied: false)
                { TargetHost = address.Host });
    }
}
