using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Architecture;

/// <summary>Protocol decisions live in the <c>Core</c> folders, which simulations run on a simulated clock, network and store.</summary>
public sealed partial class PureMachinesTests
{
    [Fact]
    public void Core_AsCheckedOut_WaitsForNothingAndReadsNoClock()
    {
        var files = Directory.EnumerateDirectories(Path.Combine(Repository.Root, "src"))
            .Select(project => Path.Combine(project, "Core")).Where(Directory.Exists)
            .SelectMany(core => Directory.EnumerateFiles(core, "*.cs", SearchOption.AllDirectories)).ToArray();

        Assert.True(files.Length > 40, $"only {files.Length} files are in Core folders");
        Assert.Empty(files.SelectMany(file => Impurities(File.ReadAllText(file)).Select(found => $"{file}: {found}")));
    }

    [Theory]
    [InlineData("        var state = await store.ReadAsync(key);")]
    [InlineData("    private readonly TimeProvider _time;")]
    [InlineData("using Orleans;")]
    [InlineData("using Microsoft.Extensions.Logging;")]
    public void Rule_AMachineThatActs_IsNamed(string line) => Assert.Single(Impurities(line));

    [Fact]
    public void Rule_WordsInComments_AreNone() =>
        Assert.Empty(Impurities("    /// <summary>An await, a Task and a TimeProvider.</summary>"));

    private static IEnumerable<string> Impurities(string source) =>
        source.Split('\n').Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && Impure().IsMatch(line))
        .Select(l => l.Trim());

    [GeneratedRegex(@"\b(await|async|Task|Thread|Timer|TimeProvider|Stopwatch|ILogger|HttpClient|Socket|FileStream)\b"
        + @"|^using (Orleans|Microsoft|System\.(IO(?!\.Hashing)|Net|Threading))\b")]
    private static partial Regex Impure();
}
