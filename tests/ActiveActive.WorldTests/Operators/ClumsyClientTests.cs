using System.CommandLine;
using ActiveActive.Client.Commands;
using ActiveActive.Tests.Replication;

namespace ActiveActive.WorldTests.Operators;

/// <summary>O7 for <c>client</c>. It reaches no store and no arbiter itself, so its slip is the wrong site.</summary>
public sealed class ClumsyClientTests(ITestOutputHelper output)
{
    private const string Site = "SITE";

    /// <summary>They need the shop's grains, or a world to inject faults into.</summary>
    private static readonly string[] LeftOut = ["shop", "load", "drill"];

    [Fact]
    public async Task Command_ForEachSiteTwoAtOnceAndAgain_LosesNothing()
    {
        await using var world = Scene.NewWorld(new());
        var memberships = world.All.ToDictionary(site => site.Id, site => $"Data Source={world.Folder}/{site.Id}.db");
        foreach (var site in world.All)
        {
            site.Settings["Membership:Invariant"] = "System.Data.SQLite";
            site.Settings["Membership:ConnectionString"] = memberships[site.Id];
        }

        await world.FillAsync("ab");
        await using var gateway = await AdminGateway.StartAsync(OperatedSites.Service, memberships);
        var commands = ClientProgram.Define(new(TextWriter.Null, TextWriter.Null, _ => null)).Subcommands;
        foreach (var line in commands.ExceptBy(LeftOut, command => command.Name).SelectMany(LinesOf))
        {
            var codes = new List<int>();
            foreach (var site in (string[])["a", "b", "dr"])
            {
                string[] slip = [.. line.Select(word => word == Site ? site : word)];
                codes.Add((await Task.WhenAll(gateway.RunAsync(slip), gateway.RunAsync(slip))).Min(run => run.Code));
                await gateway.RunAsync(slip);
                await gateway.RunAsync("sites", "register", site, "--reason", "it was a slip");
                await gateway.RunAsync("undrain", site);
                await gateway.RunAsync("traffic", "stop");
                await world.InSyncAsync("ab");
            }

            output.WriteLine($"slips of client {string.Join(' ', line)}: exit codes {string.Join(' ', codes)}");
            Assert.NotEqual(0, codes[^1]);
            await world.CheckAsync(string.Join(' ', line));
        }

        var (code, said) = await gateway.RunAsync("verify", "--wait", "3m");
        Assert.True(code == 0, said);
    }

    /// <summary>A command line for each place where a command or one below it takes a site.</summary>
    private static IEnumerable<string[]> LinesOf(Command command)
    {
        var needed = command.Options.SelectMany(option => option switch
        {
            { Name: "--all" or "--no-wait" } => [option.Name],
            { Required: true, HelpName: not Site } => [option.Name, "slip"],
            _ => (string[])[],
        });
        var takesOne = command.Arguments.Any(argument => argument.Name == Site);
        var places = command.Options.Where(option => option.HelpName == Site)
            .Select(option => takesOne ? ["a", option.Name, Site] : (string[])[option.Name, Site]).Concat(takesOne ? [[Site]] : []);
        return places.Select(place => place.Concat(needed)).Concat(command.Subcommands.SelectMany(LinesOf))
            .Select(words => words.Prepend(command.Name).ToArray());
    }
}
