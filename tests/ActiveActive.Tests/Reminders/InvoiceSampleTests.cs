using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Reminders;

/// <summary>The sample of <c>docs/reference/reminders.md</c> is code of this project.</summary>
public sealed class InvoiceSampleTests
{
    [Fact]
    public async Task Sample_InTheDocument_IsTheOneCompiledHere()
    {
        var document = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/reference/reminders.md"));
        var source = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "tests", "ActiveActive.Tests", "Reminders", "InvoiceSample.cs"));

        Assert.Equal(Between(source, "// <sample>\n", "// </sample>"), Between(document, "```csharp\n", "```"));
    }

    private static string Between(string text, string begin, string end) => text.Split(begin, 2)[1].Split(end, 2)[0];
}
