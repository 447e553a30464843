using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Session;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActiveActive.Operations.Web;

/// <summary>Says what a web application keeps in one server. It creates no cache or backplane, which might connect.</summary>
internal static class WebStateReport
{
    /// <param name="services">The application's services.</param>
    /// <param name="provider">The same, built.</param>
    /// <param name="assemblies">Where its hubs may be, besides its program and its libraries. They are mapped too late to be seen.</param>
    /// <param name="isDeployed">Whether these are the settings of more than one server. Otherwise a deployment may add the secret.</param>
    public static IEnumerable<WebState> Read(
        IServiceCollection services, IServiceProvider provider, IEnumerable<Assembly> assemblies, bool isDeployed)
    {
        if (Last(typeof(IDataProtectionProvider)) is not null) yield return OfKeys(provider, isDeployed);
        if (Last(typeof(ISessionStore)) is not null)
            yield return Last(typeof(IDistributedCache))?.ImplementationType != typeof(MemoryDistributedCache)
                ? new("session", "in the application's IDistributedCache")
                : new("session", "in one server's memory",
                    "Users lose it in each release and failover. Call builder.Services.AddActiveActiveCache().");
        if (Last(typeof(HubLifetimeManager<>)) is not { } backplane) yield break;
        var own = WithLibraries(assemblies.Append(Assembly.GetEntryAssembly()).OfType<Assembly>());
        var hasBackplane = backplane.ImplementationType != typeof(DefaultHubLifetimeManager<>);
        var sendsToOthers = !hasBackplane && own.Where(assembly => RefersTo(assembly, typeof(Hub).Assembly)).Any(MaySendToOthers);
        foreach (var hub in HubsOf(own))
            yield return OfHub(hub, hasBackplane || Last(typeof(HubLifetimeManager<>).MakeGenericType(hub)) is not null, sendsToOthers);

        ServiceDescriptor? Last(Type type) => services.LastOrDefault(one => one.ServiceType == type && !one.IsKeyedService);
    }

    /// <summary>Whether it has SignalR, on which Blazor Server runs too. Gateways then have to reach each of its servers.</summary>
    public static bool HasConnections(IServiceProvider provider) =>
        provider.GetService<IServiceProviderIsService>()?.IsService(typeof(HubLifetimeManager<Hub>)) != false;

    private static WebState OfKeys(IServiceProvider provider, bool isDeployed)
    {
        const string Name = "data-protection";
        return provider.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository switch
        {
            SharedKeyRing => new(Name, "one key ring in strong state (WebKeys:SecretFile)"),
            not null => new(Name, "the application's own repository, which all servers of all sites must reach"),
            null => new(Name, "one key ring once WebKeys:SecretFile is set, as deploy and the launcher do", !isDeployed ? null
                : "Each server has its own keys, so users are signed out in each release and failover. Set WebKeys:SecretFile."),
        };
    }

    private static WebState OfHub(Type hub, bool hasBackplane, bool sendsToOthers) =>
        hasBackplane ? new(hub.Name, "a hub with a backplane")
        : !sendsToOthers ? new(hub.Name, "a hub without a backplane; it needs none while it sends only to its caller")
        : new(hub.Name, "a hub without a backplane",
            "The application sends to groups, users or all, and through this hub that reaches only the clients of the server that sends "
            + "it. Add a backplane, unless this hub only answers its caller.");

    /// <summary>Adds all that they refer to, except for the platform's.</summary>
    private static List<Assembly> WithLibraries(IEnumerable<Assembly> assemblies)
    {
        var found = assemblies.Distinct().ToList();
        var seen = found.Select(assembly => assembly.GetName().Name).ToHashSet();
        for (var next = 0; next < found.Count; next++)
            found.AddRange(found[next].GetReferencedAssemblies()
                .Where(library => seen.Add(library.Name) && !IsOfPlatform(library.Name!)).Select(TryLoad).OfType<Assembly>());
        return found;
    }

    private static bool IsOfPlatform(string library) =>
        library.Split('.')[0] is "System" or "Microsoft" or "Orleans" || library == typeof(WebStateReport).Assembly.GetName().Name;

    private static Assembly? TryLoad(AssemblyName library)
    {
        try
        {
            return Assembly.Load(library);
        }
        catch (Exception error) when (error is IOException or BadImageFormatException)
        {
            return null; // an optional dependency, which the program cannot use either
        }
    }

    private static bool RefersTo(Assembly assembly, Assembly library) =>
        assembly.GetReferencedAssemblies().Select(referenced => referenced.Name).Contains(library.GetName().Name);

    /// <summary>A hub's assembly refers to that of its base class, and need not refer to SignalR.</summary>
    private static IEnumerable<Type> HubsOf(List<Assembly> assemblies)
    {
        List<Assembly> found = [typeof(Hub).Assembly];
        for (var next = 0; next < found.Count; next++)
            found.AddRange([.. assemblies.Except(found).Where(assembly => RefersTo(assembly, found[next]))]);
        return found.Skip(1).SelectMany(HubsIn);
    }

    /// <summary>Whether it uses any of SignalR's ways to address a client that has not called.</summary>
    private static bool MaySendToOthers(Assembly assembly)
    {
        // A program that is one file cannot be read so.
        if (assembly.Location.Length == 0) return true;
        using var file = new PEReader(File.OpenRead(assembly.Location));
        var metadata = file.GetMetadataReader();
        return metadata.TypeReferences.Select(type => metadata.GetString(metadata.GetTypeReference(type).Name))
                .Any(name => name is "IHubClients`1" or "IHubContext" or "IHubContext`1" or "IHubContext`2" or "HubClientsExtensions")
            || metadata.MemberReferences.Select(member => metadata.GetString(metadata.GetMemberReference(member).Name))
                .Any(name => name is "get_Others" or "OthersInGroup" or "Client");
    }

    private static IEnumerable<Type> HubsIn(Assembly assembly)
    {
        Type?[] types;
        try
        {
            types = assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            types = partly.Types;
        }

        return types.OfType<Type>().Where(type => type is { IsAbstract: false, IsGenericType: false } && type.IsSubclassOf(typeof(Hub)));
    }
}

/// <summary>One part of a web application in a <see cref="WebStateReport"/>.</summary>
/// <param name="Name">Which.</param>
/// <param name="How">Where it is kept.</param>
/// <param name="Warning">What goes wrong with several servers, and the remedy; null if nothing does.</param>
internal sealed record WebState(string Name, string How, string? Warning = null)
{
    /// <summary>Its name in <c>Sharing:SiteLocal</c>.</summary>
    public string Setting => $"web:{Name}";
}
