using System.Diagnostics;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using ActiveActive.Tests.Architecture;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Versions;

/// <summary>
/// A world's silo and gateway programs, of either version. The launcher follows symlinks, and running processes keep the version they
/// started with.
/// </summary>
/// <param name="links">Folder for the links.</param>
/// <param name="application">The silos' program. For the released version it runs, as built today, on that release's libraries.</param>
internal sealed class ChosenPrograms(string links, string application = "Silo")
{
    private static readonly string[] Names = ["Silo", "Gateway"];

    private string _released = "";

    /// <summary>Has the launcher start what is chosen.</summary>
    public IEnumerable<string> Options =>
        ["--silo-program", Path.Combine(links, "Silo", $"{application}.dll"),
            "--gateway-program", Path.Combine(links, "Gateway", "Gateway.dll"), "--service-id", "shop"];

    /// <summary>Finds the released programs. The first time they have to be built, which takes a minute or more.</summary>
    public async Task PrepareAsync()
    {
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "tests", "Released", "programs"))
        { RedirectStandardOutput = true, RedirectStandardError = true };
        using var build = Process.Start(start)!;
        var (output, error) = (build.StandardOutput.ReadToEndAsync(), build.StandardError.ReadToEndAsync());
        await build.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(build.ExitCode == 0, await error);
        _released = (await output).Trim();
        if (application != "Silo") Combine(Path.Combine(_released, "Silo", "release"), FolderOf("Silo", Version.Released));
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
        version == Version.Today ? LauncherProcess.Built(name == "Silo" ? application : name)
        : name == "Silo" && application != name ? Path.Combine(links, "released")
        : Path.Combine(_released, name, "release");

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>The runtime loads no library that is older than the one that an assembly was compiled with.</summary>
    private static void AcceptAnyVersion(byte[] assembly)
    {
        // Each row of the table begins with its version (ECMA-335, II.22.5).
        const int VersionBytes = 8;
        using var image = new PEReader([.. assembly]);
        var metadata = image.GetMetadataReader();
        var table = image.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(TableIndex.AssemblyRef);
        for (var row = 0; row < metadata.AssemblyReferences.Count; row++)
            Array.Clear(assembly, table + (row * metadata.GetTableRowSize(TableIndex.AssemblyRef)), VersionBytes);
    }

    private void Combine(string released, string folder)
    {
        Copy(released, folder);
        var program = File.ReadAllBytes(Path.Combine(LauncherProcess.Built(application), $"{application}.dll"));
        AcceptAnyVersion(program);
        File.WriteAllBytes(Path.Combine(folder, $"{application}.dll"), program);
        File.Copy(Path.Combine(released, "Silo.runtimeconfig.json"), Path.Combine(folder, $"{application}.runtimeconfig.json"));
        File.Copy(Path.Combine(released, "Silo.deps.json"), Path.Combine(folder, $"{application}.deps.json"));
    }
}

/// <summary>A version of the programs.</summary>
internal enum Version
{
    /// <summary>The one that was built together with this test.</summary>
    Today = 0,

    /// <summary>The last release.</summary>
    Released = 1,
}
