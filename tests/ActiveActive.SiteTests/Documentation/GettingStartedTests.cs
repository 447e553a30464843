using System.Text;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.Documentation.Calls;
using ActiveActive.Tests.Shop;
using ActiveActive.Tests.Traffic;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActiveActive.Tests.Documentation;

/// <summary>The sample of the documents is code of this project: it compiles, it runs, and it is the one printed.</summary>
[Collection<OnShopSilo>]
public sealed partial class GettingStartedTests(ShopSilo silo)
{
    [Theory]
    [InlineData("src/ActiveActive.Templates/activeactive/Ballots.cs", "start/getting-started.md", 0)]
    [InlineData("src/ActiveActive.Templates/activeactive/Program.cs", "start/getting-started.md", 1)]
    [InlineData("tests/TutorialGateway/Program.cs", "reference/callers.md", 0)]
    [InlineData("tests/ActiveActive.SiteTests/Documentation/GettingStartedSample.cs", "reference/callers.md", 2)]
    [InlineData("src/ActiveActive.Templates/activeactive/tests/BallotTests.cs", "build/testing.md", 0)]
    [InlineData("tests/TutorialAppHost/Program.cs", "reference/aspire.md", 1)]
    public async Task Sample_InTheDocument_IsTheOneCompiledHere(string file, string page, int place)
    {
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", page));
        var source = await File.ReadAllTextAsync(Path.Combine(Repository.Root, file));
        var sample = Sample().Match(source) is { Success: true } marked ? marked.Groups[1].Value : source;
        var printed = Block().Matches(document)[place].Groups[1].Value;

        Assert.EndsWith(printed, sample, StringComparison.Ordinal);
        // The page says in words which lines stand above.
        Assert.All(
            sample[..^printed.Length].Split('\n', StringSplitOptions.RemoveEmptyEntries),
            line => Assert.StartsWith("using ", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task SiloSettings_InTheDocument_AreThoseOfTheTemplate()
    {
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/start/getting-started.md"));
        var file = Path.Combine(Repository.Root, "src/ActiveActive.Templates/activeactive/appsettings.json");

        Assert.Equal(await File.ReadAllTextAsync(file), Settings().Match(document).Groups[1].Value);
    }

    [Fact]
    public async Task ClientSettings_InTheDocument_AreAllThatAClientNeeds()
    {
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/reference/callers.md"));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(Settings().Match(document).Groups[1].Value)));
        builder.Services.AddActiveActiveClient(builder.Configuration);
        await using var app = builder.Build();

        var clusters = app.Services.GetRequiredService<IOptions<MultiClusterClientOptions>>().Value.Clusters;
        Assert.Equal(["a", "b"], clusters.Select(cluster => cluster.Site.Value));
    }

    [Fact]
    public async Task Grains_CalledAgainWithTheSameId_TakesEffectOnce()
    {
        var (votes, seats, id) =
            (silo.Grains.GetGrain<IVotes>(silo.NewKey("votes")), silo.Grains.GetGrain<ISeats>(silo.NewKey("hall")),
                OperationId.Parse("o1"));

        Assert.Equal((1, 1), (await votes.Cast(id), await votes.Cast(id)));
        Assert.Equal((97, 97), (await seats.Take(3, id), await seats.Take(3, id)));
        await Assert.ThrowsAsync<ConflictException>(() => seats.Take(4, id));
        await Assert.ThrowsAsync<ConflictException>(() => seats.Take(98, OperationId.Parse("o2")));
    }

    [Fact]
    public async Task Sample_Run_IsServedByTheSiteItPrefers()
    {
        await using var a = new TestCluster("a", "sample");
        await using var b = new TestCluster("b", "sample");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());

        Assert.Equal("Hello, Ann! (served by site b: preferred)", await TwoSites.GreetAsync(a.GatewayPort, b.GatewayPort));
    }

    [GeneratedRegex("// <sample>\n(.*)// </sample>", RegexOptions.Singleline)]
    private static partial Regex Sample();

    [GeneratedRegex("```json\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Settings();

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();
}
