using ActiveActive.LocalWorld.Deploying;

namespace ActiveActive.Tests.Deploying;

/// <summary>What <c>deploy</c> refuses, because the result would not work or would not find its data.</summary>
public sealed class DeploymentRefusalTests
{
    private static readonly DeploymentPlan Plain = Deployments.Plain;

    private static readonly Dictionary<string, DeploymentChoices> WrongChoices = new()
    {
        ["name the silo's project"] = Plain.Choices with { Project = "" },
        ["--hosts takes three different"] = Plain.Choices with { Hosts = ["10.0.1.5", "10.0.1.5", "10.0.3.5"] },
        ["--hosts takes three"] = Plain.Choices with { Hosts = ["10.0.1.5", "10.0.2.5"] },
        ["--hosts takes"] = Plain.Choices with { Hosts = ["10.0.1.5", "10.2", "host-w"] },
        ["--kubernetes takes the registry"] = Plain.Choices with { Registry = "x; reboot", Domain = "a.example" },
        ["--kubernetes needs --domain"] = Plain.Choices with { Registry = "registry.example:5000/orders" },
        ["give one of them"] = Plain.Choices with { Registry = "r.example", Domain = "a.example", Hosts = Deployments.Hosts },
        ["--domain takes one host name"] = Plain.Choices with { Domain = "https://orders.example" },
        ["up to 10"] = Plain.Choices with { Silos = 11 },
        ["--store takes"] = Plain.Choices with { Store = "mysql" },
        ["--hub takes"] = Plain.Choices with { Hub = "rabbit" },
    };

    private static readonly Dictionary<string, DeploymentPlan> WrongReleases = new()
    {
        ["change it back"] = Plain with { Application = Plain.Application with { ServiceId = "other" } },
        ["has 64 groups"] = Plain with { Application = Plain.Application with { Groups = 128 } },
        ["name your web application with --front-end"] = Plain with { Application = Plain.Application with { IsWorker = true } },
        ["add --hub event-hubs"] = Plain with { Application = Plain.Application with { NeedsHub = true, UsesEventHubs = true } },
        ["redis would start empty"] = Deployments.With(choices => choices with { Store = "redis" }),
        ["would stay where it is"] = Deployments.With(choices => choices with { Hosts = Deployments.Hosts }),
    };

    [Fact]
    public void Choices_ThatCannotWork_AreRefusedByName()
    {
        Assert.Empty(Plain.Choices.Problems());
        Assert.All(WrongChoices, wrong => Assert.Contains(wrong.Key, Assert.Single(wrong.Value.Problems()), StringComparison.Ordinal));
    }

    [Fact]
    public void Release_ThatWouldNotFindTheData_IsRefusedByName()
    {
        Assert.Empty(Deployments.Replicated("redis").Problems(Plain, _ => true));
        Assert.All(WrongReleases, wrong =>
            Assert.Contains(wrong.Key, Assert.Single(wrong.Value.Problems(Plain, _ => true)), StringComparison.Ordinal));
    }

    [Fact]
    public void Silo_WithoutThePackageOfItsHub_IsRefusedByName() => Assert.Contains(
        "add the package ActiveActive.Kafka",
        Assert.Single(Deployments.Replicated("kafka").Problems(null, package => package != "ActiveActive.Kafka")),
        StringComparison.Ordinal);

    [Fact]
    public void Hosts_ThatChange_AreRefusedByName()
    {
        var earlier = Deployments.With(choices => choices with { Hosts = Deployments.Hosts });
        var moved = Deployments.With(choices => choices with { Hosts = [.. Deployments.Hosts[..2], "10.0.4.5"] });

        Assert.Empty(Deployments.With(choices => choices with { Hosts = [.. Deployments.Hosts] }).Problems(earlier, _ => true));
        Assert.Contains("the old one's address", Assert.Single(moved.Problems(earlier, _ => true)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Contoso.Orders.Silo.dll", "deploy", "contoso-orders-silo")]
    [InlineData("3D Druck_Müller.dll", "deploy", "app-3d-druck-m-ller")]
    [InlineData("商店.dll", "deploy", "x")]
    [InlineData("A23456789.123456789.123456789.1.dll", "deploy", "a23456789-123456789-123456789")]
    [InlineData("A23456789.123456789.123456789.1.dll", "My Trial", "a23456789-123456789-1-my-trial")]
    public void Name_OfAnyAssemblyAndFolder_FitsDockerAndHelm(string program, string folder, string name) =>
        Assert.Equal(name, DeploymentPlan.NameOf(program, folder));
}
