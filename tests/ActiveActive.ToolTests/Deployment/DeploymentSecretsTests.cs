using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.SiteLink;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.SiteLink;

namespace ActiveActive.Tests.Deployment;

/// <summary>The hosts can read what <c>deploy/make-secrets</c> writes: both ends of a link start with its certificates.</summary>
public sealed class DeploymentSecretsTests
{
    private const string AdminKey = "an-admin-key-of-enough-length";
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public async Task MakeSecrets_BothSites_ConnectOverItsCertificates()
    {
        await MakeAsync();
        Assert.Equal(AdminKey, File.ReadAllText(Path.Combine(_folder, "a", "admin.key")).Trim());

        await using var answering = await LinkHost.StartAsync(
            LinkHost.B, "b-1", Files("b"), TimeProvider.System, [(LinkHost.A, ["https://127.0.0.1:1"])]);
        await using var dialling = await LinkHost.StartAsync(
            LinkHost.A, "a-1", Files("a"), TimeProvider.System, [(LinkHost.B, [answering.Url])]);
        var peer = dialling.Link.GetPeer(LinkHost.B);
        await peer.WaitForConnectionAsync().WaitAsync(LinkHost.Limit);

        Assert.Equal(3, (await peer.CallAsync("sitelink.echo", new byte[3], LinkHost.Deadline)).Length);
    }

    [Fact]
    public async Task MakeSecrets_Again_ChangesNothing()
    {
        await MakeAsync();
        var before = Directory.GetFiles(_folder, "*.pem", SearchOption.AllDirectories).ToDictionary(f => f, File.ReadAllText);

        await MakeAsync();

        Assert.All(before, file => Assert.Equal(file.Value, File.ReadAllText(file.Key)));
    }

    /// <summary>X1. Another layout would leave the certificates that are in use to expire.</summary>
    [Fact]
    public async Task MakeSecrets_WithoutAChoiceOnAPlainFolder_IsRefusedByName()
    {
        await MakeAsync();

        var (code, _, error) = await Tool.RunAsync(new ProcessStartInfo(
            "/bin/sh", [Path.Combine(Repository.Root, "deploy", "make-secrets"), $"{_folder}/authority", $"a={_folder}/a"]));

        Assert.Equal(2, code);
        Assert.Contains("SECURITY=plain", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task MakeSecrets_WithANewNameOfTheGateways_IssuesTheirCertificatesAlone()
    {
        var made = new MadeSecrets();
        var file = Path.Combine(made.FolderOf("gateway-a"), "service.pem");

        var told = (await made.RunAsync("GATEWAY_NAMES=shop.example, 192.0.2.1")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(["a/gateway/service.pem", "b/gateway/service.pem"], told.Select(line => line.Split(' ')[0]));
        Assert.Equal("", (await made.RunAsync()).Output);
        using var certificate = X509Certificate2.CreateFromPemFile(file);
        Assert.All(["shop.example", "192.0.2.1", "localhost"], name => Assert.True(certificate.MatchesHostname(name), name));
        Assert.All(
            new DirectoryInfo(made.Folder).GetFiles("*", SearchOption.AllDirectories),
            secret => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, secret.UnixFileMode));
    }

    [Fact]
    public async Task MakeSecrets_AfterAKeyWasEmptied_KeepsItRevokedUntilItsOriginalIsDeleted()
    {
        var made = new MadeSecrets();
        string[] copies = [$"{made.FolderOf("gateway-a")}/staff.key", $"{made.FolderOf("gateway-b")}/staff.key"];
        var leaked = await File.ReadAllTextAsync(copies[1]);

        await File.WriteAllTextAsync(copies[1], "");
        await made.RunAsync();
        Assert.Equal(["", ""], copies.Select(File.ReadAllText));

        File.Delete($"{made.Folder}/authority/staff.key");
        await made.RunAsync();
        Assert.DoesNotContain(Assert.Single(copies.Select(File.ReadAllText).Distinct()), (string[])["", leaked]);
    }

    [Theory]
    [InlineData("ADMIN_KEY=change-me-admin-key-0000")]
    [InlineData("ADMIN_KEY=short")]
    [InlineData("SECURITY=yes")]
    public async Task MakeSecrets_WithAWrongSetting_WritesNothing(string setting)
    {
        var made = new MadeSecrets();

        Assert.Equal(2, (await made.RunAsync(setting)).Code);
        Assert.Empty(Directory.GetFileSystemEntries(made.Folder));
    }

    private SiteLinkCertificateFiles Files(string site) => new(
        Path.Combine(_folder, site, "site.pem"), Path.Combine(_folder, site, "site.key"), Path.Combine(_folder, site, "authority.pem"));

    private async Task MakeAsync()
    {
        Tool.Require("openssl", "openssl");
        var (code, _, error) = await Tool.RunAsync(new ProcessStartInfo(
            "/bin/sh",
            [Path.Combine(Repository.Root, "deploy", "make-secrets"), Path.Combine(_folder, "authority"),
                $"a={_folder}/a", $"b={_folder}/b"])
        {
            Environment = { ["ADMIN_KEY"] = AdminKey, ["SECURITY"] = "plain" },
        });
        Assert.True(code == 0, $"make-secrets ended with {code}: {error}");
    }
}
