using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ActiveActive.Client.Commands;
using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Tool;
using ActiveActive.Operator;

namespace ActiveActive.Tests.LocalWorld;

/// <summary><c>activeactive</c> has every command of <c>client</c> and <c>operator</c>.</summary>
public sealed class ToolCommandTests
{
    private static CommonOptions Common => new(TextWriter.Null, TextWriter.Null, _ => null);

    [Fact]
    public async Task Help_HasEveryCommandOnce_InAGroup()
    {
        var (code, help, _) = await RunAsync("--help");

        Assert.Equal(0, code);
        Assert.DoesNotContain(ToolHelp.Ungrouped, help, StringComparison.Ordinal);
        Assert.Contains("--silos", help, StringComparison.Ordinal);
        var local = ToolProgram.DefineLocal(TextWriter.Null);
        Command[] others = [.. ClientProgram.Define(Common).Subcommands, .. RunByTool.Define(Common).Subcommands];
        Assert.Empty(local.Subcommands.Select(command => command.Name).Intersect(others.Select(command => command.Name)));
        Assert.Equal(OperatorProgram.Define(Common).Subcommands.Count, RunByTool.Define(Common).Subcommands.Count);
        foreach (var same in others.Concat(local.Subcommands.Where(command => !command.Hidden)).GroupBy(command => command.Name))
        {
            if (same.Count() > 1) Assert.All(same, group => Assert.True(group.Subcommands.Count > 0, $"two programs have '{same.Key}'"));
            var names = same.Count() == 1 ? [same.Key] : same.SelectMany(group => group.Subcommands).Select(c => $"{same.Key} {c.Name}");
            Assert.All(names, name => Assert.True(Regex.Count(help, $"(?m)^  {name} +[A-Z]") == 1, $"the help must list '{name}' once"));
        }
    }

    /// <summary>That script gives what it does not know to the client.</summary>
    [Fact]
    public void ScriptOfADeployment_KnowsEveryCommandOfTheOperator()
    {
        var script = Templates.Read("application/activeactive");
        var ofClient = ClientProgram.Define(Common).Subcommands.Select(command => command.Name).ToHashSet();

        Assert.All(
            RunByTool.Define(Common).Subcommands.SelectMany(command => ofClient.Contains(command.Name)
                ? command.Subcommands.Select(below => $"'{command.Name} {below.Name}'") : [$"'{command.Name} '*"]),
            pattern => Assert.Contains(pattern, script, StringComparison.Ordinal));
    }

    [Fact]
    public void Help_ACommandIsInNoGroup_ListsItLast() => Assert.Contains(
        $"{ToolHelp.Ungrouped}:\n  novel ", ToolHelp.Of([new("novel", "New."), new("status", "Old.")], new RootCommand()),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("status --help", 0, "activeactive status [options]")]
    [InlineData("--json --world w drill run --help", 0, "activeactive drill run")]
    [InlineData("--store a=localhost backup check --help", 0, "activeactive backup check <FILE>")]
    [InlineData("far status --help", 0, "activeactive far status")]
    [InlineData("far --json promote --help", 0, "activeactive far promote <SITE>")]
    [InlineData("far --help", 0, "far return")]
    [InlineData("far", 2, "far status")]
    [InlineData("repair --help", 0, "mend the differences")]
    [InlineData("repair-arbiter", 2, "Run 'activeactive repair-arbiter --help'")]
    [InlineData("operator repair --help", 0, "lost power")]
    [InlineData("client drain", 2, "Run 'activeactive drain --help'")]
    [InlineData("traffic", 2, "Run 'activeactive traffic --help'")]
    [InlineData("status", 2, "start one with 'activeactive',")]
    [InlineData("schema", 0, "CREATE ")]
    [InlineData("stauts", 2, "did you mean status?")]
    [InlineData("--silos 1 bakup", 2, "did you mean backup?")]
    [InlineData("promote", 2, "did you mean far promote?")]
    [InlineData("far promot", 2, "did you mean far promote?")]
    [InlineData("--silso 1", 1, "did you mean --silos?")]
    [InlineData("--data status --silos 0", 1, "--silos must be")]
    [InlineData("check", 1, "Run 'activeactive check --help'")]
    public async Task CommandLine_AsTyped_ReachesItsCommandAndStartsNoWorld(string line, int expected, string told)
    {
        var (code, output, error) = await RunAsync(line);

        Assert.Contains(told, expected == 0 ? output : error, StringComparison.Ordinal);
        Assert.Equal(expected, code);
    }

    [Fact]
    public async Task Version_IsThatOfThePackages() =>
        Assert.Equal(typeof(SiteId).Assembly.GetName().Version!.ToString(3), (await RunAsync("--version")).Output.Trim());

    [Theory]
    [InlineData("--profile services", "services", "", "")]
    [InlineData("--store postgres", "embedded", "a=redis,b=postgres", "")]
    [InlineData("--hub redis", "embedded", "redis", "redis")]
    public void World_NeedsInstalledServersOnWindows_IsRefusedByItsOption(string option, string profile, string store, string hub)
    {
        var options = new WorldOptions { Profile = profile, Store = store, Hub = hub };

        var refusal = Assert.Throws<WorldException>(() => PreparedWorld.RefuseUnixServers(options));

        Assert.StartsWith(option, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OperatorsCommand_TheToolIsInterrupted_EndsGracefully()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "it sends a signal.");
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var start = Describe($"import --silo http://{silent.LocalEndpoint} --key-file key");
        start.RedirectStandardError = true;
        using var limit = new CancellationTokenSource(LastResort.Limit);
        await File.WriteAllTextAsync(Path.Combine(start.WorkingDirectory, "key"), new string('k', 32), limit.Token);
        using var tool = Process.Start(start)!;
        using var waiting = await silent.AcceptSocketAsync(limit.Token);

        // Not Ctrl-C's own signal, which a test that runs in the background passes on as ignored. The tool treats both alike.
        IProcessControl.Current.Send(tool.Id, PosixSignal.Terminate);

        Assert.Contains("cancelled", await tool.StandardError.ReadToEndAsync(limit.Token), StringComparison.Ordinal);
        await tool.WaitForExitAsync(limit.Token);
        Assert.Equal(ClientProgram.Failed, tool.ExitCode);
    }

    [Theory]
    [InlineData("see 'operator repair', or run 'client repair'", "see 'activeactive repair-arbiter', or run 'activeactive repair'")]
    [InlineData("do: client traffic shift (client drill report 1)", "do: activeactive traffic shift (activeactive drill report 1)")]
    [InlineData("if the city is lost: operator far promote c", "if the city is lost: activeactive far promote c")]
    [InlineData("failed: client closed it (operator lena)", null)]
    [InlineData("""{ "remedy": "run 'client repair'" }""", null)]
    public void Advice_InTheTool_NamesItsCommands(string text, string? expected) => Assert.Equal(expected ?? text, ToolSpelling.Of(text));

    private static ProcessStartInfo Describe(string line)
    {
        var start = new ProcessStartInfo(DotnetHost.Path, [Path.Combine(AppContext.BaseDirectory, "LocalWorld.dll"), .. line.Split(' ')])
        { WorkingDirectory = TestFolder.Create() };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("ACTIVEACTIVE_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        return start;
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(string line)
    {
        var start = Describe(line);
        var result = await Tool.RunAsync(start);
        Assert.Empty(Directory.EnumerateFileSystemEntries(start.WorkingDirectory));
        return result;
    }
}
