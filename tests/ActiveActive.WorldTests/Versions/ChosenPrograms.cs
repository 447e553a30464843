using System.Diagnostics;
using ActiveActive.Tests.Architecture;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Versions;

/// <summary>
/// A world's silo and gateway programs, of either version. The launcher follows symlinks, and running processes keep the version they
/// started with.
/// </summary>
/// <param name="links">Folder for the links.</param>
internal sealed class ChosenPrograms(string links)
{
    private static readonly string[] Names = ["Silo", "Gateway"];

    private string _released = "";

    /// <summary>Has the launcher start what is chosen.</summary>
    public IEnumerable<string> Options =>
        Names.SelectMany(name => (string[])[$"--{name.ToLowerInvariant()}-program", Path.Combine(links, name, $"{name}.dll")]);

    /// <summary>Finds the released programs. The first time they have to be built, which takes a minute or more.</summary>
    /// <param name="commit">The release.</param>
    public async Task PrepareAsync(string commit)
    {
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "tests", "Released", "programs"), [commit])
        { RedirectStandardOutput = true, RedirectStandardError = true };
        using var build = Process.Start(start)!;
        var (output, error) = (build.StandardOutput.ReadToEndAsync(), build.StandardError.ReadToEndAsync());
        await build.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(build.ExitCode == 0, await error);
        _released = (await output).Trim();
    }

    /// <summary>What is started from now on is of this version.</summary>
    public void Choose(Version version)
    {
        Directory.CreateDirectory(links);
        foreach (var name in Names)
        {
            var link = Path.Combine(links, name);
            if (Directory.Exists(link)) Directory.Delete(link);
            Directory.CreateSymbolicLink(link, FolderOf(name, version));
        }
    }

    /// <summary>Whether a process runs one of them in this version.</summary>
    public bool AreRunBy(int pid, Version version)
    {
        var files = File.ReadAllText($"/proc/{pid}/maps");
        return Names.Any(name => files.Contains(Path.Combine(FolderOf(name, version), $"{name}.dll"), StringComparison.Ordinal));
    }

    private string FolderOf(string name, Version version) =>
        version == Version.Released ? Path.Combine(_released, name, "release") : LauncherProcess.Built(name);
}

/// <summary>A version of the programs.</summary>
internal enum Version
{
    /// <summary>The one that was built together with this test.</summary>
    Today = 0,

    /// <summary>An earlier one.</summary>
    Released = 1,
}
