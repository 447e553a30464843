namespace ActiveActive.Tests.Architecture;

/// <summary>The formatter does not wrap lines, so nothing else holds this rule of <c>AGENTS.md</c>.</summary>
public sealed class SourceLayoutTests
{
    private const int LongestLine = 140;

    [Fact]
    public void Sources_AsCheckedOut_HaveNoOverlongLine()
    {
        var files = Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories);

        Assert.NotEmpty(files);
        Assert.Empty(from file in files
                     from line in File.ReadLines(file).Index()
                     where line.Item.Length > LongestLine
                     select $"{file}:{line.Index + 1}");
    }
}
