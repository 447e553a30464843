using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.Tests.Deploying;

/// <summary>Running <c>deploy</c> again keeps the user's edits and secrets.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class DeploymentFolderTests
{
    private readonly string _path = Path.Combine(TestFolder.Create(), "deploy");

    public DeploymentFolderTests() => Assert.SkipWhen(OperatingSystem.IsWindows(), "deployments are not written there.");

    [Fact]
    public async Task Again_WithAnotherChoice_ChangesOurFilesAndKeepsEditedOnes()
    {
        await WriteAsync(Deployments.Plain);
        File.AppendAllText($"{_path}/settings/silo.env", "Store__Currency=EUR\n");
        File.AppendAllText($"{_path}/faults", "# mine\n");

        Assert.Empty(await WriteAsync(Deployments.With(choices => choices with { Silos = 3 })));

        Assert.Contains("silo-b-3:", File.ReadAllText($"{_path}/compose.yml"), StringComparison.Ordinal);
        Assert.EndsWith("Store__Currency=EUR\n", File.ReadAllText($"{_path}/settings/silo.env"), StringComparison.Ordinal);
        Assert.EndsWith("# mine\n", File.ReadAllText($"{_path}/faults"), StringComparison.Ordinal);
        Assert.Equal(3, new DeploymentFolder(_path).Earlier!.Choices.Silos);
    }

    [Fact]
    public async Task Again_WhenBothChangedAFile_OffersOursUntilItIsMerged()
    {
        var larger = Deployments.With(choices => choices with { Silos = 3 });
        await WriteAsync(Deployments.Plain);
        File.AppendAllText($"{_path}/compose.yml", "# mine\n");
        var edited = File.ReadAllText($"{_path}/compose.yml");

        Assert.Equal(["compose.yml"], await WriteAsync(larger));
        Assert.Equal(["compose.yml"], await WriteAsync(larger));
        Assert.Contains("silo-b-3:", File.ReadAllText($"{_path}/compose.yml.new"), StringComparison.Ordinal);
        File.Delete($"{_path}/compose.yml.new");

        Assert.Empty(await WriteAsync(larger));
        Assert.Equal(edited, File.ReadAllText($"{_path}/compose.yml"));
    }

    [Fact]
    public async Task Again_WithoutAPart_RemovesItsFilesUnlessTheyWereEdited()
    {
        await WriteAsync(Deployments.With(choices => choices with { Monitoring = true }));
        File.AppendAllText($"{_path}/.activeactive/alertmanager/alertmanager.yml", "# mine\n");

        await WriteAsync(Deployments.Plain);

        Assert.False(File.Exists($"{_path}/.activeactive/monitoring.yml"));
        Assert.True(File.Exists($"{_path}/.activeactive/alertmanager/alertmanager.yml"));
    }

    [Fact]
    public async Task Again_InACloneWithoutTheSecrets_IsRefused()
    {
        await WriteAsync(Deployments.Plain);
        Directory.Delete($"{_path}/secrets", recursive: true);

        Assert.Contains("lacks its folder 'secrets'", Refusal(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("settings/silo.env")]
    [InlineData(".env")]
    public async Task Again_InACloneWithoutItsSettings_IsRefused(string file)
    {
        await WriteAsync(Deployments.Plain);
        File.Delete($"{_path}/{file}");

        Assert.Contains($"lacks {file}:", Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task First_WithPreparedSettings_ChecksWithThemAndKeepsThem()
    {
        Directory.CreateDirectory($"{_path}/settings");
        File.WriteAllText($"{_path}/settings/silo.env", "Licence=/secrets/key\nSql=Key=/secrets/a.pem;Url=https://x/secrets/b\nOwn=all\n");
        File.WriteAllText($"{_path}/settings/silo-a.env", "Own=a\n");
        var secrets = $"{_path}/secrets/a/silo";

        Assert.Empty(await WriteAsync(Deployments.Plain));

        Assert.Equal(
            [$"Licence={secrets}/key", $"Sql=Key={secrets}/a.pem;Url=https://x/secrets/b", "Own=a"],
            new ContainerView(new(_path), "silo").Settings());
    }

    [Fact]
    public async Task Staging_OnTheHostsOfItsNeighbour_IsRefused()
    {
        var plan = Deployments.With(choices => choices with { Hosts = Deployments.Hosts });
        await WriteAsync(plan);

        var collision = Assert.Single(plan.Collisions(new DeploymentFolder($"{_path}/../staging").Neighbours()));

        Assert.Contains("orders beside it has the ports of 10.0.1.5", collision, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Again_AfterTheSecretsCouldNotBeMade_GoesOn()
    {
        await Assert.ThrowsAsync<WorldException>(() => new DeploymentFolder(_path).WriteAsync(
            Deployments.Plain, DeploymentFiles.Of(Deployments.Plain), () => throw new WorldException("there is no openssl.")));

        Assert.Empty(await WriteAsync(Deployments.Plain));
    }

    [Theory]
    [InlineData("notes.txt", "mine", "is no deployment of this tool")]
    [InlineData(".activeactive/deployment.json", "<<<<<<< HEAD", "is damaged")]
    [InlineData(".activeactive/deployment.json", """{ "format": 1 }""", "is damaged")]
    [InlineData(".activeactive/deployment.json", """{ "format": 2 }""", "update the tool")]
    public void Folder_ThatIsNotOursToWrite_IsRefused(string file, string text, string why)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_path}/{file}")!);
        File.WriteAllText($"{_path}/{file}", text);

        Assert.Contains(why, Refusal(), StringComparison.Ordinal);
    }

    /// <summary>Users commit this file, so every later release must read it.</summary>
    [Fact]
    public void Record_InFormatOne_IsRead()
    {
        Directory.CreateDirectory($"{_path}/.activeactive");
        File.WriteAllText($"{_path}/.activeactive/deployment.json", """
            {
              "format": 1,
              "deployment": {
                "name": "orders", "siloProgram": "Orders.dll", "frontProgram": "Front.dll", "tag": "r0",
                "choices": {
                  "project": "../Orders.csproj", "frontEnd": "../Front.csproj", "hosts": ["10.0.1.5", "10.0.2.5", "10.0.3.5"],
                  "registry": null, "domain": "orders.example", "silos": 3, "store": "redis", "hub": "redis", "monitoring": true
                },
                "application": { "serviceId": "eu", "groups": 8, "needsHub": true, "usesEventHubs": false, "overridesCluster": false }
              },
              "files": {},
              "hasSecrets": false
            }
            """);
        DeploymentChoices choices = new()
        {
            Project = "../Orders.csproj", FrontEnd = "../Front.csproj", Hosts = Deployments.Hosts, Domain = "orders.example", Silos = 3,
            Store = "redis", Hub = "redis", Monitoring = true,
        };

        Assert.Equivalent(
            new DeploymentPlan("orders", choices, new("eu", 8, true, false), "Orders.dll", "Front.dll", "r0"),
            new DeploymentFolder(_path).Earlier, strict: true);
    }

    private string Refusal() => Assert.Throws<WorldException>(() => new DeploymentFolder(_path)).Message;

    private Task<string[]> WriteAsync(DeploymentPlan deployment) =>
        new DeploymentFolder(_path).WriteAsync(deployment, DeploymentFiles.Of(deployment), () =>
            File.WriteAllTextAsync($"{Directory.CreateDirectory($"{_path}/secrets/authority").FullName}/authority.key", "key"));
}
