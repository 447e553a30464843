using System.Diagnostics;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Documentation;

/// <summary>The README's <c>./activeactive</c>, and the released <c>./client</c>.</summary>
public sealed class ClientScriptTests
{
    [Theory]
    [InlineData("activeactive")]
    [InlineData("client")]
    public async Task Script_OfTheRootFolder_PassesOnWhatItIsToldAndWhatBecameOfIt(string script)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "it runs a shell script.");
        var (code, output, _) = await RunAsync(script, "shop", "add", "--help");
        Assert.Equal(0, code);
        Assert.Contains("<SKU>", output, StringComparison.OrdinalIgnoreCase);

        var (refused, _, error) = await RunAsync(script, "shop", "put-product", "tea", "Green tea", "cheap");
        Assert.Equal(2, refused);
        Assert.Contains("cheap", error, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(string script, params string[] arguments) =>
        Tool.RunAsync(new ProcessStartInfo(Path.Combine(Repository.Root, script), arguments) { WorkingDirectory = Path.GetTempPath() });
}
