namespace ActiveActive.LocalWorld.Deploying;

/// <summary>One container of a <see cref="SiteLayout"/>, and how it is connected. Its template says what it is. Pure.</summary>
/// <param name="Kind">Its job.</param>
/// <param name="Name">Of its service and its volume, and in its certificates.</param>
internal sealed record Container(ContainerKind Kind, string Name)
{
    /// <summary>The service in <c>tls.yml</c> and <c>plain.yml</c> that it extends.</summary>
    public string Template { get; init; } = Name;

    /// <summary>A silo's, from 1.</summary>
    public int Number { get; init; }

    /// <summary>Where it mounts its volume; null if it keeps nothing.</summary>
    public string? DataPath { get; init; }

    /// <summary>The containers that must be healthy before it starts.</summary>
    public string[] DependsOn { get; init; } = [];

    public string[] Networks { get; init; } = [];

    /// <summary>Its fixed address on the first of its networks; null if Docker assigns one.</summary>
    public string? Address { get; init; }

    public Dictionary<string, string> Environment { get; init; } = [];

    /// <summary>Variables that are settings of ours, without a prefix.</summary>
    public Dictionary<string, string> Settings { get; init; } = [];

    /// <summary>The settings that differ when each site has its own host.</summary>
    public Dictionary<string, string> HostSettings { get; init; } = [];

    /// <summary>What its host publishes for the other hosts.</summary>
    public (int Published, int Target)[] HostPorts { get; init; } = [];

    public bool CallsOtherHosts { get; init; }

    /// <summary>Its service when all sites share one machine.</summary>
    /// <param name="templates">The file that has its template.</param>
    /// <param name="prefix">Of its settings.</param>
    public ComposeService ToService(string templates, string prefix)
    {
        var service = new ComposeService { Extends = new(templates, Template) };
        foreach (var (key, value) in Environment) service.Environment[key] = value;
        foreach (var (key, value) in Settings) service.Environment[prefix + key] = value;
        foreach (var other in DependsOn) service.DependsOn[other] = ComposeService.Healthy;
        foreach (var network in Networks) service.Networks[network] = null;
        if (DataPath is not null) service.Volumes.Add($"{Name}:{DataPath}");
        if (Address is null) return service;
        service.Environment[$"{prefix}Silo__Address"] = Address;
        service.Networks[Networks[0]] = new(Address);
        return service;
    }

    /// <summary>Adds to a service what differs when each site has its own host.</summary>
    /// <param name="service">Its service, or one that Compose merges into that.</param>
    /// <param name="prefix">Of its settings.</param>
    /// <param name="address">Its host's.</param>
    /// <param name="extraHosts">From <see cref="SiteLayout.ExtraHosts"/>.</param>
    public void PlaceOnHost(ComposeService service, string prefix, string address, IEnumerable<string> extraHosts)
    {
        if (Address is not null) service.Environment[$"{prefix}Silo__Address"] = address;
        foreach (var (key, value) in HostSettings) service.Environment[prefix + key] = value;
        service.Ports.AddRange(HostPorts.Select(port => $"{address}:{port.Published}:{port.Target}"));
        if (CallsOtherHosts) service.ExtraHosts.AddRange(extraHosts);
    }
}

internal enum ContainerKind
{
    Sql,
    Store,
    KafkaHub,
    KafkaTopic,
    RedisHub,
    Arbiter,
    Silo,
    Front,
    Gateway,
    Ownership,
    Operator,
}
