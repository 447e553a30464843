using System.Diagnostics;

namespace ActiveActive.Tests;

/// <summary>Programs that do one thing and end.</summary>
internal static class Tool
{
    /// <summary>Runs one to its end.</summary>
    public static async Task<(int Code, string Output, string Error)> RunAsync(ProcessStartInfo start)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        using var process = Process.Start(start)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await Task.WhenAll(output, error, process.WaitForExitAsync()).WaitAsync(LastResort.Limit);
        return (process.ExitCode, await output, await error);
    }

    /// <summary>Skips the test where a program is not installed.</summary>
    public static void Require(string program, string package)
    {
        if (OperatingSystem.IsWindows() || Find(program) is null) Assert.Skip($"there is no {program} here: apt-get install {package}.");
    }

    /// <summary>Writes a shell script that can be run. Skips the test on Windows.</summary>
    public static void WriteScript(string file, string script)
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("it runs a shell script.");
            return;
        }

        File.WriteAllText(file, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>The path of a program on <c>PATH</c>, or null.</summary>
    public static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    /// <summary>As <see cref="Find"/>, but also in <c>/usr/sbin</c>, which is often not on <c>PATH</c>.</summary>
    public static string? FindServer(string program) =>
        Find(program) ?? (File.Exists($"/usr/sbin/{program}") ? $"/usr/sbin/{program}" : null);
}
