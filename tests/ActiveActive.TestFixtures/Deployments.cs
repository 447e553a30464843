using ActiveActive.LocalWorld.Deploying;

namespace ActiveActive.Tests;

/// <summary>What <c>deploy</c> would know of an application.</summary>
internal static class Deployments
{
    public static readonly string[] Hosts = ["10.0.1.5", "10.0.2.5", "10.0.3.5"];

    /// <summary>With the default choices, and a service id that YAML and Compose would both misread.</summary>
    public static readonly DeploymentPlan Plain = new(
        "orders", new() { Project = "../Orders.csproj", Silos = 2 }, new("orders: \"$EU\" #1", 64, false, false), "Orders.dll", null,
        "r0");

    public static DeploymentPlan With(Func<DeploymentChoices, DeploymentChoices> change) =>
        Plain with { Choices = change(Plain.Choices) };

    public static DeploymentPlan Replicated(string hub) =>
        With(choices => choices with { Hub = hub }) with { Application = Plain.Application with { NeedsHub = true } };
}
