using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Everything that a deployment's files are made from.</summary>
/// <param name="Name">Of its containers, images and Helm release. It stays when the project is renamed, or the volumes would not.</param>
/// <param name="Choices">The user's.</param>
/// <param name="Application">What the application's own code says.</param>
/// <param name="SiloProgram">File name of the silo's assembly.</param>
/// <param name="FrontProgram">That of the front end's; null if there is none.</param>
/// <param name="Tag">A digest of the programs: each release has its own, and an unchanged one restarts nothing.</param>
internal sealed partial record DeploymentPlan(
    string Name, DeploymentChoices Choices, ApplicationFacts Application, string SiloProgram, string? FrontProgram, string Tag)
{
    public const string UsualFolder = "deploy";

    private const int LongestName = 30;

    /// <summary>Its <see cref="MachineSlot"/>.</summary>
    public int Slot { get; init; }

    /// <summary>Its hub's kind; null if it needs none.</summary>
    public string? Hub() => Application.NeedsHub ? Choices.Hub : null;

    /// <summary>Its containers, if it runs on Compose.</summary>
    public SiteLayout Layout() => new(
        Choices.Silos, Choices.Store == DeploymentChoices.Redis, Hub() is { } hub ? [hub] : [], FrontProgram is not null, Slot);

    /// <summary>The stages of its Dockerfile.</summary>
    public string[] Images() => FrontProgram is null ? ["silo", "gateway", "operator"] : ["silo", "front", "gateway", "operator"];

    /// <summary>What the gateways' certificates must name besides localhost.</summary>
    public IEnumerable<string> GatewayNames() => Choices.Target == DeploymentTarget.Kubernetes
        ? [Choices.Domain!, .. DeploymentChoices.Sites.Select(site => $"admin-{site}.{Choices.Domain}")]
        : Choices.Hosts.Take(2).Append(Choices.Domain).OfType<string>();

    /// <summary>A name that Docker, Helm and DNS all take. Another folder is another installation, and must not get its volumes.</summary>
    /// <param name="program">The silo's assembly.</param>
    /// <param name="folder">The name of the deployment's folder.</param>
    public static string NameOf(string program, string folder)
    {
        var suffix = folder == UsualFolder ? "" : $"-{Shorten(Letters(folder), LongestName / 2)}";
        var name = Letters(Path.GetFileNameWithoutExtension(program));
        return Shorten(name is [>= 'a' and <= 'z', ..] ? name : $"app-{name}", LongestName - suffix.Length) + suffix;

        static string Letters(string text) =>
            NoLetterOrDigit().Replace(text.ToLowerInvariant(), "-").Trim('-') is [_, ..] left ? left : "x";

        static string Shorten(string text, int length) => text[..Math.Min(text.Length, length)].TrimEnd('-');
    }

    /// <summary>A text as one value of a Dockerfile or a message, whatever it has in it.</summary>
    public static string Quote(string text) => JsonSerializer.Serialize(text);

    /// <summary>Why this must not be deployed, each with its remedy.</summary>
    /// <param name="earlier">What the folder's installation has run so far; null for a new one.</param>
    /// <param name="hasPackage">Whether the published silo has a package of ours.</param>
    public IEnumerable<string> Problems(DeploymentPlan? earlier, Func<string, bool> hasPackage)
    {
        if (Application.IsWorker && FrontProgram is null)
            yield return "the silo has no web server, and the gateways need one to forward callers to: name your web application with "
                + "--front-end, or give the silo one with ConfigureWebHostDefaults.";
        if (Application.UsesEventHubs && Choices.Hub != DeploymentChoices.EventHubs)
            yield return "the application has Streams:Hub, which needs Event Hubs: add --hub event-hubs.";
        foreach (var package in Packages().Where(package => !hasPackage(package)))
            yield return $"with these choices, {ActiveActive.Packages.Remedy(package)}.";
        if (earlier is null) yield break;

        const string Anew = "For a new installation, name another folder with --to.";
        if (Application.ServiceId != earlier.Application.ServiceId)
            yield return $"the data is kept under the service id {Quote(earlier.Application.ServiceId)}, and the application now has "
                + $"{Quote(Application.ServiceId)}: change it back. {Anew}";
        if (Application.Groups != earlier.Application.Groups)
            yield return $"the installation has {earlier.Application.Groups} groups, and Strong:Groups is now {Application.Groups}: "
                + $"change it back. {Anew}";
        if (Choices.Target != earlier.Choices.Target)
            yield return $"the data would stay where it is now: back it up, and restore it in the new place. {Anew}";
        else if (!Choices.Hosts.SequenceEqual(earlier.Choices.Hosts))
            yield return $"the arbiter's members know each other as {string.Join(',', earlier.Choices.Hosts)}: give a new host the old "
                + $"one's address. {Anew}";
        if (Choices.Store != earlier.Choices.Store)
            yield return $"the data is in {earlier.Choices.Store}, and {Choices.Store} would start empty: back it up, and restore it "
                + $"there. {Anew}";
    }

    /// <summary>Why a new installation could not run beside those of the neighbouring folders.</summary>
    public IEnumerable<string> Collisions(IEnumerable<DeploymentPlan> neighbours)
    {
        if (Slot == MachineSlot.Count) yield return $"the folders beside it have {Slot} installations for this machine: remove one.";
        foreach (var other in neighbours.Where(other => other.Choices.Hosts.Intersect(Choices.Hosts).Any()))
            yield return $"{other.Name} beside it has the ports of {other.Choices.Hosts.Intersect(Choices.Hosts).First()}: "
                + "give this one hosts of its own, or leave out --hosts to run it on this machine.";
    }

    private IEnumerable<string> Packages()
    {
        yield return Choices.Store == DeploymentChoices.Postgres ? ActiveActive.Packages.PostgreSql : ActiveActive.Packages.Redis;
        if (Hub() == DeploymentChoices.Kafka) yield return ActiveActive.Packages.Kafka;
        if (Hub() == DeploymentChoices.Redis && Choices.Store != DeploymentChoices.Redis) yield return ActiveActive.Packages.Redis;
    }

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NoLetterOrDigit();
}

/// <summary>What the start-up hook in the application's copy of our library reports.</summary>
/// <param name="ServiceId">Under which its data is kept.</param>
/// <param name="Groups">Of strong state.</param>
/// <param name="NeedsHub">Whether it has replicated state or <paramref name="UsesEventHubs"/>.</param>
/// <param name="UsesEventHubs">Whether it has <c>Streams:Hub</c>.</param>
internal sealed record ApplicationFacts(string ServiceId, int Groups, bool NeedsHub, bool UsesEventHubs)
{
    /// <summary>Whether the program that serves its routes has SignalR.</summary>
    public bool HasConnections { get; init; }

    /// <summary>Whether the silo runs on the generic host, with no web server of its own.</summary>
    public bool IsWorker { get; init; }
}
