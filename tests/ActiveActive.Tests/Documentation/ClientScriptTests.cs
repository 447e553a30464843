using System.Diagnostics;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Documentation;

/// <summary>The README's <c>./client</c>.</summary>
public sealed class ClientScriptTests
{
    [Fact]
    public async Task Client_OfTheRootFolder_PassesOnWhatItIsToldAndWhatBecameOfIt()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "it runs a shell script.");
        var (code, output, _) = await RunAsync("shop", "add", "--help");
        Assert.Equal(0, code);
        Assert.Contains("<SKU>", output, StringComparison.OrdinalIgnoreCase);

        var (refused, _, error) = await RunAsync("shop", "put-product", "tea", "Green tea", "cheap");
        Assert.Equal(2, refused);
        Assert.Contains("cheap", error, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        Tool.RunAsync(new ProcessStartInfo(Path.Combine(Repository.Root, "client"), arguments) { WorkingDirectory = Path.GetTempPath() });
}
