using System.Diagnostics;

namespace ActiveActive.WorldTests.Networks;

/// <summary>
/// The machine's network tools. Every exit code is checked: a rule that failed to load cuts nothing, and its test would prove nothing.
/// </summary>
internal static class Tools
{
    public static string Ip { get; } = Tool.FindServer("ip") ?? "";

    public static string Nft { get; } = Tool.FindServer("nft") ?? "";

    public static Task IpAsync(params string[] arguments) => RunAsync(Ip, arguments);

    /// <exception cref="InvalidOperationException">It fails; the message carries what it said.</exception>
    public static async Task RunAsync(string program, IReadOnlyList<string> arguments, string input = "")
    {
        var (exitCode, said) = await TryAsync(program, arguments, input);
        if (exitCode != 0) throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} failed with {exitCode}: {said}");
    }

    public static async Task<(int ExitCode, string Said)> TryAsync(string program, IReadOnlyList<string> arguments, string input = "")
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, string.Concat(texts).Trim());
    }
}
