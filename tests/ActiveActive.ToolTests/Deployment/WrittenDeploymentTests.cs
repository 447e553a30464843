using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Gateway.Hosting;
using ActiveActive.LocalWorld.Deploying;
using ActiveActive.Silo;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Deployment;

/// <summary>Compose reads what <c>activeactive deploy</c> writes, and the hosts take its settings and secrets. Needs no engine.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class WrittenDeploymentTests
{
    private readonly string _folder = Path.Combine(TestFolder.Create(), "deploy");

    [Fact]
    public async Task Defaults_WithoutReplicatedState_HaveFourteenContainersAndNoHub()
    {
        var compose = Assert.Single(await WriteAsync(Deployments.Plain));

        Assert.Equal(
            [
                "certificates", "etcd-a", "etcd-b", "etcd-w", "gateway-a", "gateway-b", "ownership", "silo-a-1", "silo-a-2", "silo-b-1",
                "silo-b-2", "sql-a", "sql-b", "steward",
            ],
            compose.Services.Keys.Order(StringComparer.Ordinal));
        Assert.All(compose.Services.Values.SelectMany(service => service.Ports), port => Assert.Equal("127.0.0.1", port.Address));
        Assert.Contains($"--service-id={Deployments.Plain.Application.ServiceId}", compose.Services["ownership"].Command.Select(Unescape));
        Assert.All(Named(compose, "silo-"), silo => Assert.False(SiloSettings.Read(SettingsOf(silo)).Replication.Enabled));
    }

    [Theory]
    [InlineData(false, "postgres", null, false)]
    [InlineData(false, "redis", "kafka", true)]
    [InlineData(true, "postgres", "redis", true)]
    [InlineData(true, "redis", "kafka", false)]
    public async Task Services_WithAnyChoices_HaveValidSettingsAndReachEachOther(bool hasHosts, string store, string? hub, bool hasFront)
    {
        var plan = hub is null ? Deployments.Plain : Deployments.Replicated(hub);
        var files = await WriteAsync(plan with
        {
            Choices = plan.Choices with { Store = store, Silos = 4, Hosts = hasHosts ? Deployments.Hosts : [], Monitoring = hasFront },
            FrontProgram = hasFront ? "Front.dll" : null,
        });

        foreach (var file in files) file.AssertReaches([.. files.Except([file]).SelectMany(other => other.Services.Values)]);
        var silos = files.SelectMany(file => Named(file, "silo-")).Select(silo => SiloSettings.Read(SettingsOf(silo))).ToArray();
        var gateways = files.SelectMany(file => Named(file, "gateway-")).Select(one => GatewaySettings.Read(SettingsOf(one))).ToArray();
        Assert.Equal((8, 2), (silos.Length, gateways.Length));
        Assert.Empty(silos.SelectMany(silo => silo.Security.Warnings).Concat(gateways.SelectMany(gateway => gateway.Warnings)));
        Assert.All(silos, silo => Assert.Equal(
            (store == "postgres", hub is not null), (silo.Store.Provider is not null, silo.Replication.Enabled)));
        Assert.All(
            silos.Select(silo => silo.Silo.ServiceId).Concat(gateways.Select(gateway => gateway.Gateway.ServiceId)),
            id => Assert.Equal(plan.Application.ServiceId, id));
    }

    [Fact]
    public async Task Settings_OfTheApplication_AreNotOverridden()
    {
        var compose = Assert.Single(await WriteAsync(Deployments.Plain with { FrontProgram = "Front.dll" }));

        // The one key without the prefix: under it, an application on the libraries of 0.2.0 would not start.
        const string Secret = "WebKeys__SecretFile";
        Assert.All(Named(compose, "silo-").Concat(Named(compose, "front-")), server => Assert.Contains(Secret, server.Environment.Keys));
        Assert.All(
            Named(compose, "silo-").SelectMany(silo => silo.Environment.Keys).Except([Secret]),
            key => Assert.StartsWith("ActiveActive__", key, StringComparison.Ordinal));
        Assert.All(Named(compose, "front-").SelectMany(front => front.Environment.Keys).Except([Secret]), key =>
            Assert.Matches("^(ActiveActive__|ASPNETCORE_|Kestrel__Endpoints__Gateways__)", key));
    }

    [Fact]
    public async Task Secrets_AtASecondRun_StayAndAreClosedToOtherUsers()
    {
        await WriteAsync(Deployments.Plain);
        var before = Directory.GetFiles($"{_folder}/secrets", "*", SearchOption.AllDirectories)
            .Where(file => !file.EndsWith(".srl", StringComparison.Ordinal)).ToDictionary(file => file, File.ReadAllText);

        await WriteAsync(Deployments.With(choices => choices with { Silos = 3 }) with { FrontProgram = "Front.dll" });

        Assert.All(before, file => Assert.Equal(file.Value, File.ReadAllText(file.Key)));
        Assert.All(new DirectoryInfo($"{_folder}/secrets").GetDirectories().Append(new($"{_folder}/settings")), folder =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, folder.UnixFileMode));
        Assert.True(new FileInfo($"{_folder}/secrets/b/front/service.pem").UnixFileMode.HasFlag(UnixFileMode.OtherRead));
    }

    [Fact]
    public void Arbiter_OfAnApplication_IsMadeOfTheImagesThatTheShopRuns() => Assert.All(
        Templates.Read("application/arbiter.Dockerfile").Split('\n').Where(line => line.StartsWith("FROM ", StringComparison.Ordinal)),
        line => Assert.Contains($"image: {line.Split(' ')[1]}\n", Templates.Read("services.yml"), StringComparison.Ordinal));

    [Fact]
    public async Task Staging_OnTheSameMachine_SharesNoPortAndNoAddress()
    {
        var production = Deployments.With(choices => choices with { Monitoring = true });
        var first = Assert.Single(await WriteAsync(production));

        var second = Assert.Single(await WriteAsync(production with { Slot = MachineSlot.Choose(production.Choices, [production]) }));

        Assert.Equal(Taken(first).Count(), Taken(second).Count());
        Assert.Empty(Taken(first).Intersect(Taken(second)));

        static IEnumerable<string> Taken(ComposeFile file) => file.Services.Values
            .SelectMany(service => service.Ports.Select(port => $"{port.Published}").Concat(service.Networks.Values))
            .Concat(file.Networks.Values).OfType<string>();
    }

    /// <summary>O13.</summary>
    [Fact]
    public async Task Certificates_ThatHaveRunOut_AreRenewedFromTheReserveAndOthersStay()
    {
        await WriteAsync(Deployments.Plain);
        var secrets = $"{_folder}/secrets";
        var (kept, key) = (File.ReadAllText($"{secrets}/a/silo/service.pem"), File.ReadAllText($"{secrets}/a/silo/site.key"));
        using var old = new CertificateRequest("CN=old", ECDsa.Create(), HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        foreach (var file in (string[])["a/silo/site.pem", "w/etcd/etcd.pem", "w/reserve/etcd/etcd.1"])
            File.WriteAllText($"{secrets}/{file}", old.ExportCertificatePem());

        var (code, _, error) = await Tool.RunAsync(new("sh", [$"{_folder}/.activeactive/start/renew", $"{secrets}/a", $"{secrets}/w"]));

        Assert.Equal((0, ""), (code, error));
        Assert.Equal(File.ReadAllText($"{secrets}/w/reserve/etcd/etcd.2"), File.ReadAllText($"{secrets}/w/etcd/etcd.pem"));
        using var link = X509Certificate2.CreateFromPemFile($"{secrets}/a/silo/site.pem", $"{secrets}/a/silo/site.key");
        Assert.Equal("CN=site a", link.Subject);
        Assert.NotEqual(key, File.ReadAllText($"{secrets}/a/silo/site.key"));
        Assert.Equal(kept, File.ReadAllText($"{secrets}/a/silo/service.pem"));
    }

    [Theory]
    [InlineData("settings/gateway.env", "settings/gateway.env")]
    [InlineData(".env", "lacks .env")]
    [InlineData("compose.yml", "run 'activeactive deploy' first")]
    public async Task Update_InAClone_NamesWhatItLacks(string missing, string said)
    {
        await WriteAsync(Deployments.Plain);
        File.Delete($"{_folder}/{missing}");

        var (code, _, error) = await Tool.RunAsync(new("sh", [$"{_folder}/update"]));

        Assert.Equal(1, code);
        Assert.Contains(said, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".env", "PUBLISH_ADDRESS=0.0.0.0", "PUBLISH_ADDRESS=10.0.1.5", ".env:PUBLISH_ADDRESS")]
    [InlineData("settings/silo.env", "Limit=1", "Limit=secret", "settings/silo.env:Limit")]
    [InlineData("host-a.override.yml", "", "services: {}", "compose.override.yml")]
    public async Task Update_OfAHostThatAnotherFolderHasChanged_NamesTheSetting(string file, string ours, string theirs, string said)
    {
        await WriteAsync(Deployments.With(choices => choices with { Hosts = Deployments.Hosts }));
        var host = Directory.CreateDirectory($"{_folder}/../host/activeactive/{Deployments.Plain.Name}/settings").Parent!.FullName;
        File.WriteAllText($"{_folder}/ssh", $"#!/bin/sh\ncd '{host}/../..' && exec sh -c \"$2\"\n");
        await Tool.RunAsync(new("chmod", ["+x", $"{_folder}/ssh"]));
        File.WriteAllText($"{host}/{file.Replace("host-a", "compose", StringComparison.Ordinal)}", theirs);
        File.WriteAllText($"{_folder}/{file}", ours);

        var (code, error) = await KeepAsync("check");

        Assert.Equal(1, code);
        Assert.Contains(said, error, StringComparison.Ordinal);
        Assert.DoesNotContain(theirs, error, StringComparison.Ordinal);

        // What this folder has sent, it may change.
        File.WriteAllText($"{_folder}/{file}", theirs);
        await KeepAsync("note");
        File.WriteAllText($"{_folder}/{file}", ours);
        Assert.Equal((0, ""), await KeepAsync("check"));

        async Task<(int, string)> KeepAsync(string verb)
        {
            var start = new ProcessStartInfo("sh", [$"{_folder}/.activeactive/keep-settings", verb, "a"]);
            start.Environment["PATH"] = $"{_folder}:{start.Environment["PATH"]}";
            var (exit, _, told) = await Tool.RunAsync(start);
            return (exit, told);
        }
    }

    [Theory]
    [InlineData("compose", "begin", "cut", "store:b", 2)]
    [InlineData("compose", "begin", "kill", "site:b;x", 2)]
    [InlineData("compose", "end", "cut", "store:b", 0)]
    [InlineData("kubernetes", "begin", "pause", "store:b", 2)]
    [InlineData("kubernetes", "end", "pause", "store:b", 0)]
    public async Task Fault_ThatACommandCannotInject_IsRefusedAndNeedsNoEnd(string name, string phase, string kind, string target, int code)
    {
        Tool.Require("sh", "dash");
        var (exit, _, error) = await Tool.RunAsync(
            new ProcessStartInfo($"{Architecture.Repository.Root}/deploy/faults/{name}", [phase, kind, target, "30"])
            { Environment = { ["RELEASE"] = "orders", ["ON_HOST"] = "false" } });

        Assert.Equal((code, code != 0), (exit, error.Contains(target, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("--to /var/backups/a.backup")]
    [InlineData("--to=../a.backup")]
    public async Task Backup_ToAFileThatWouldGoWithItsContainer_IsRefused(string target)
    {
        Tool.Require("sh", "dash");
        var (exit, _, error) = await Tool.RunAsync(
            new ProcessStartInfo("sh", [$"{Architecture.Repository.Root}/deploy/application/operator-here", "backup", .. target.Split(' ')])
            { WorkingDirectory = TestFolder.Create() });

        Assert.Equal((2, true), (exit, error.Contains("a.backup' is outside the folder", StringComparison.Ordinal)));
    }

    private static IEnumerable<ComposeService> Named(ComposeFile file, string start) =>
        file.Services.Values.Where(service => service.Name.StartsWith(start, StringComparison.Ordinal));

    /// <summary>Compose prints a file that it could read again.</summary>
    private static string Unescape(string text) => text.Replace("$$", "$", StringComparison.Ordinal);

    private IConfigurationRoot SettingsOf(ComposeService service) => new ConfigurationBuilder()
        .AddInMemoryCollection(service.Environment.Select(variable => KeyValuePair.Create(
            variable.Key.Replace("__", ":", StringComparison.Ordinal),
            (string?)Unescape(variable.Value).Replace(
                "/secrets", $"{_folder}/secrets/{service.Name.Split('-')[1]}/{service.Name.Split('-')[0]}", StringComparison.Ordinal))))
        .Build();

    private async Task<ComposeFile[]> WriteAsync(DeploymentPlan plan)
    {
        Tool.Require("openssl", "openssl");
        var folder = new DeploymentFolder(_folder);
        await folder.WriteAsync(plan, DeploymentFiles.Of(plan), () => DeployCommand.MakeSecretsAsync(folder, plan, CancellationToken.None));
        return await Task.WhenAll(Directory.GetFiles(_folder, "*.yml").Select(ComposeFile.ReadWrittenAsync));
    }
}
