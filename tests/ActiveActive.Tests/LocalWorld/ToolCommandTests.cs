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

    private static RootCommand Tree => ToolProgram.AddRemote(ToolProgram.DefineLocal(TextWriter.Null), Common);

    [Fact]
    public async Task Help_HasEveryCommandOnce_InAGroup()
    {
        var (code, help, _) = await RunAsync("--help");

        Assert.Equal(0, code);
        Assert.DoesNotContain(ToolHelp.Ungrouped, help, StringComparison.Ordinal);
        Assert.Contains("--silos", help, StringComparison.Ordinal);
        Assert.All(
            Tree.Subcommands.Where(command => !command.Hidden),
            command => Assert.True(Regex.Count(help, $"(?m)^  {command.Name} +[A-Z]") == 1, $"the help must list '{command.Name}' once"));
    }

    [Fact]
    public void Tree_HasEveryCommandOfBothPrograms_WithTheSameOptionsEachOnce()
    {
        var inTool = Leaves(Tree).ToList();

        Assert.All(
            Leaves(ClientProgram.Define(Common)).Concat(Leaves(OperatorProgram.Define(Common))),
            leaf => Assert.Equal(leaf.Options, Assert.Single(inTool, other => other.Name == leaf.Name).Options));
        Assert.All(inTool, leaf => Assert.Distinct(leaf.Options));
    }

    /// <summary>That script gives what it does not know to the client.</summary>
    [Fact]
    public void ScriptOfADeployment_KnowsEveryCommandOfTheOperator()
    {
        var script = Templates.Read("application/activeactive");
        var ofClient = ClientProgram.Define(Common).Subcommands.Select(command => command.Name).ToHashSet();

        Assert.All(
            OperatorProgram.Define(Common).Subcommands.SelectMany(command => ofClient.Contains(command.Name)
                ? command.Subcommands.Select(below => $"'{command.Name} {below.Name}'") : [$"'{command.Name} '*"]),
            pattern => Assert.Contains(pattern, script, StringComparison.Ordinal));
    }

    [Fact]
    public void Help_ACommandIsInNoGroup_ListsItLast() => Assert.Contains(
        $"{ToolHelp.Ungrouped}:\n  novel ", ToolHelp.Of([new Command("novel", "New."), new Command("status", "Old.")]),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("status --help", 0, "activeactive status [options]")]
    [InlineData("--json --world w drill run --help", 0, "activeactive drill run")]
    [InlineData("--store a=localhost backup check --help", 0, "activeactive backup check <FILE>")]
    [InlineData("far status --help", 0, "activeactive far status")]
    [InlineData("far --json promote --help", 0, "activeactive far promote <SITE>")]
    [InlineData("far --help", 0, "return")]
    [InlineData("far", 2, "Run 'activeactive far --help'")]
    [InlineData("--silos 1 --help", 0, "Rehearse failures")]
    [InlineData("repair --help", 0, "mend the differences")]
    [InlineData("repair-arbiter", 2, "Run 'activeactive repair-arbiter --help'")]
    [InlineData("operator repair --help", 0, "lost power")]
    [InlineData("client drain", 2, "Run 'activeactive client drain --help'")]
    [InlineData("traffic", 2, "Run 'activeactive traffic --help'")]
    [InlineData("status", 2, "start one with 'activeactive',")]
    [InlineData("schema", 0, "CREATE ")]
    [InlineData("stauts", 2, "did you mean status?")]
    [InlineData("--silos 1 bakup", 2, "did you mean backup?")]
    [InlineData("promote", 2, "did you mean far promote?")]
    [InlineData("far promot", 2, "did you mean promote?")]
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
    [InlineData("client", "drain", "Run 'client drain --help'")]
    [InlineData("client", "--spell-as-tool drain", "Run 'activeactive drain --help'")]
    [InlineData("operator", "repair", "'--reason' is required")]
    [InlineData("operator", "--store a=localhost --spell-as-tool repair", "Run 'activeactive repair-arbiter --help'")]
    public async Task ReleasedPrograms_AsScriptsCallThem_ReachTheirCommands(string program, string line, string told)
    {
        using var error = new StringWriter();
        var stop = TestContext.Current.CancellationToken;

        var code = program == "client"
            ? await ClientProgram.RunAsync(line.Split(' '), TextWriter.Null, error, _ => null, stop)
            : await OperatorProgram.RunAsync(line.Split(' '), TextWriter.Null, error, _ => null, stop);

        Assert.Contains(told, error.ToString(), StringComparison.Ordinal);
        Assert.Equal(ClientProgram.Usage, code);
    }

    /// <summary>Each command that does something, with the names of its own options and of those that it inherits.</summary>
    private static IEnumerable<(string Name, string[] Options)> Leaves(Command command, string name = "", Option[]? inherited = null)
    {
        Option[] options = [.. inherited ?? [], .. command.Options];
        var below = command.Subcommands.SelectMany(c => Leaves(c, $"{name} {c.Name}", Array.FindAll(options, option => option.Recursive)));
        return command.Action is null ? below : below.Append((name, [.. options.Select(option => option.Name).Order()]));
    }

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
