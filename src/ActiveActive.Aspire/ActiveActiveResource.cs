using ActiveActive.Planning;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// One Orleans application in two or more sites: the parent of its silos and gateways, and of the stores, hubs and arbiter that they need.
/// </summary>
public sealed class ActiveActiveResource : Resource
{
    /// <summary>The name prefixes the names of all its parts.</summary>
    internal ActiveActiveResource(string name, IReadOnlyList<string> sites) : base(name) => Sites = sites;

    /// <summary>Its sites.</summary>
    internal IReadOnlyList<string> Sites { get; }

    /// <summary>Everything that runs, by its name in the launcher's plan.</summary>
    internal Dictionary<string, IResourceWithEnvironment> Parts { get; } = [];

    /// <summary>Silos per site; 0 until the application is added.</summary>
    internal int SilosPerSite { get; set; }

    /// <summary>Whether there are gateways.</summary>
    internal bool HasGateways { get; set; }

    /// <summary>Folder of the data; null for one in the app host's own store.</summary>
    internal string? DataFolder { get; set; }

    /// <summary>The sites whose store is PostgreSQL.</summary>
    internal SortedSet<string> OnPostgres { get; } = new(StringComparer.Ordinal);

    /// <summary>The kinds of store, as the launcher takes them; null for its default.</summary>
    internal string? Store => OnPostgres.Count == 0 ? null
        : OnPostgres.Count == Sites.Count ? "postgres" : string.Join(',', OnPostgres.Select(site => $"{site}=postgres"));

    /// <summary>Service id of the application; null for the default.</summary>
    internal string? ServiceId { get; set; }

    /// <summary>The launcher's plan; null until the app host starts.</summary>
    internal PlannedWorld? Plan { get; set; }

    /// <summary>Where callers find a site: its gateway, or its silos where there is none.</summary>
    internal IEnumerable<IResourceWithEndpoints> Doors(string site)
    {
        var parts = HasGateways ? [$"gateway-{site}"] : Enumerable.Range(1, SilosPerSite).Select(number => $"{site}-{number}");
        return parts.Select(part => (IResourceWithEndpoints)Parts[part]);
    }

    /// <summary>What the plan says of a part.</summary>
    /// <exception cref="DistributedApplicationException">It is not in the plan.</exception>
    internal PlannedProcess Planned(string part) =>
        Plan?.Processes.FirstOrDefault(process => process.Name == part) ?? throw new DistributedApplicationException(
            $"The launcher of '{Name}' does not know '{part}': its version differs from that of ActiveActive.Aspire.");
}
