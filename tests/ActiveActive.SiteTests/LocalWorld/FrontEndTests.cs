using System.Diagnostics;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Terminal;
using ActiveActive.Traffic;
using Microsoft.Extensions.Options;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>A front end reaches a launched world through the script that the launcher prints.</summary>
public sealed class FrontEndTests
{
    [Fact]
    public async Task Script_InAFolderWithAnOddName_GivesACommandAllThatAClientNeeds()
    {
        var stop = TestContext.Current.CancellationToken;
        using var http = new HttpClient();
        var options = new WorldOptions { Data = Path.Combine(TestFolder.Create(), "my $world"), OnlyPlanned = true, ServiceId = "polls" };
        using var world = await PreparedWorld.OpenAsync(options, http, TimeProvider.System, stop);
        var (script, a) = (world.Plan.Folder.ClientOf("b"), world.Plan.Sites[0]);

        ProcessStartInfo start = OperatingSystem.IsWindows() ? new(script, ["set"]) : new("/bin/sh", [script, "/usr/bin/env"]);
        start.RedirectStandardOutput = true;
        if (!OperatingSystem.IsWindows()) start.Environment.Clear();
        using var command = Process.Start(start)!;
        var lines = (await command.StandardOutput.ReadToEndAsync(stop)).Replace("__", ":", StringComparison.Ordinal)
            .Split(Environment.NewLine);
        var builder = Host.CreateApplicationBuilder(lines);
        builder.Services.AddActiveActiveClient(builder.Configuration);
        using var host = builder.Build();

        Assert.Equal("b", host.Services.GetRequiredService<IOptions<MultiClusterClientOptions>>().Value.HomeSite.Value);
        Assert.Equal("polls", builder.Configuration["Gateway:ServiceId"]);
        Assert.Equal(a.ClusterId, builder.Configuration["Clusters:a:ClusterId"]);
        Assert.Equal(a.MembershipConnectionString, builder.Configuration["Clusters:a:Membership:ConnectionString"]);
        Assert.Equal(File.ReadAllText(world.Plan.Folder.WebKeysFile), File.ReadAllText(builder.Configuration["WebKeys:SecretFile"]!));
        Assert.Contains(PlainReporter.Addresses(world.Plan, "key"), line => line.Contains(script, StringComparison.Ordinal));
    }
}
