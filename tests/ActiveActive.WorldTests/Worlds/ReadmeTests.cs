using System.Text.RegularExpressions;
using ActiveActive.Client.Commands;
using ActiveActive.Tests.Architecture;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A reader of the README, at a world of his own that no other test has left traces in.</summary>
[Collection(AloneTests.Name)]
public sealed partial class ReadmeTests(EmbeddedWorld world) : IClassFixture<EmbeddedWorld>
{
    /// <summary>Each is typed once, in order, and has to succeed. Only a line whose comment says so is repeated.</summary>
    [Fact]
    public async Task Readme_ItsCommands_WorkAsPrinted()
    {
        var lines = File.ReadLines(Path.Combine(Repository.Root, "README.md"))
            .Where(l => l.StartsWith("./activeactive ", StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(lines);
        foreach (var line in lines)
        {
            if (Awaited().Match(line) is { Success: true } awaited)
                await Until.HoldsAsync(line, () => FailureOfAsync(line, awaited.Groups[1].Value), world.Troubles);
            else if (await FailureOfAsync(line) is { } failure) Assert.Fail($"{line}\n{failure}{world.Troubles()}");
        }
    }

    private async Task<string?> FailureOfAsync(string line, string expected = "")
    {
        string[] args = [.. Word().Matches(line.Split(" #")[0]).Skip(1).Select(word => word.Value.Trim('"'))];
        var (code, text) = await world.Launcher.ClientAsync(args);
        return code == ClientProgram.Ok && text.Contains(expected, StringComparison.Ordinal) ? null : $"exit code {code}: {text}";
    }

    [GeneratedRegex("\"[^\"]*\"|\\S+")]
    private static partial Regex Word();

    [GeneratedRegex("# repeat until \"(.+)\"")]
    private static partial Regex Awaited();
}
