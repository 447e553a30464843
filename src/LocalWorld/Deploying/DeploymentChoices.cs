using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>What the user has chosen for a deployment. It is remembered, so that a later run needs no option.</summary>
internal sealed partial record DeploymentChoices
{
    public const string Postgres = "postgres";
    public const string Redis = "redis";
    public const string Kafka = "kafka";
    public const string EventHubs = "event-hubs";

    /// <summary>With Compose, a site's silos share one host, and the 300 connections of its PostgreSQL at about 27 each.</summary>
    public const int MostSilosOnAHost = 10;

    public static IReadOnlyList<string> Sites { get; } = ["a", "b"];

    /// <summary>The silo's project, from the deployment's folder.</summary>
    public string Project { get; init; } = "";

    /// <summary>The front end's project, likewise; null if the silos serve the application's routes.</summary>
    public string? FrontEnd { get; init; }

    /// <summary>Addresses of the hosts of site a, site b and the witness; empty for one machine.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Where Kubernetes pulls the images from; null for Compose.</summary>
    public string? Registry { get; init; }

    /// <summary>The host name that callers use.</summary>
    public string? Domain { get; init; }

    /// <summary>In each site.</summary>
    public int Silos { get; init; }

    public string Store { get; init; } = Postgres;

    /// <summary>Only deployed if the application needs one.</summary>
    public string Hub { get; init; } = Kafka;

    public bool Monitoring { get; init; }

    [JsonIgnore]
    public DeploymentTarget Target =>
        Registry is not null ? DeploymentTarget.Kubernetes : Hosts.Count > 0 ? DeploymentTarget.ThreeHosts : DeploymentTarget.OneMachine;

    /// <summary>What is wrong with them, each with its remedy. The values go into scripts and YAML, so nothing else may pass.</summary>
    public IEnumerable<string> Problems()
    {
        if (Project.Length == 0) yield return "name the silo's project, such as Orders/Orders.csproj.";
        if (Registry is not null && Hosts.Count > 0) yield return "--hosts is for Compose, and --kubernetes is not: give one of them.";
        if (Hosts.Count > 0 && (Hosts.Count != 3 || Hosts.Distinct().Count() != 3 || !Hosts.All(IsHostAddress)))
            yield return "--hosts takes three different IPv4 addresses that the hosts reach each other at: site a's, site b's and the "
                + "witness's, such as 10.0.1.5,10.0.2.5,10.0.3.5.";
        if (Registry is not null && !RegistryName().IsMatch(Registry))
            yield return "--kubernetes takes the registry to push the images to, such as registry.example/orders.";
        if (Domain is not null && !HostName().IsMatch(Domain)) yield return "--domain takes one host name, such as orders.example.";
        if (Registry is not null && Domain is null)
            yield return "--kubernetes needs --domain: the sites reach each other by names below it, which the certificates must have.";
        if (Silos < 1 || (Registry is null && Silos > MostSilosOnAHost))
            yield return $"--silos takes a number from 1, and up to {MostSilosOnAHost} with Compose. For more, use --kubernetes.";
        if (Store is not (Postgres or Redis)) yield return $"--store takes {Postgres} or {Redis}.";
        if (Hub is not (Kafka or EventHubs or Redis)) yield return $"--hub takes {Kafka}, {EventHubs} or {Redis}.";
    }

    private static bool IsHostAddress(string text) => IPAddress.TryParse(text, out var address) && address.ToString() == text
        && address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any);

    [GeneratedRegex(@"^[a-z0-9][a-z0-9.-]*(:[0-9]+)?(/[a-z0-9][a-z0-9._-]*)*\z")]
    private static partial Regex RegistryName();

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*\z")]
    private static partial Regex HostName();
}

internal enum DeploymentTarget
{
    OneMachine,
    ThreeHosts,
    Kubernetes,
}
