using System.Diagnostics;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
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
    private string? _configured;

    /// <summary>Has the launcher start what is chosen.</summary>
    public IEnumerable<string> Options =>
        ["--silo-program", Path.Combine(links, "Silo", $"{application}.dll"),
            "--gateway-program", Path.Combine(links, "Gateway", "Gateway.dll")];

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
        if (application != "Silo") Combine(Path.Combine(_released, "Silo", "release"), FolderOf("Silo", Version.Released));
    }

    /// <summary>Gives today's silos a setting, in a copy of their folder. Released silos would refuse an unknown key.</summary>
    public void SetForToday(string key, string value)
    {
        Copy(LauncherProcess.Built(application), _configured = Path.Combine(links, "today"));
        Set(_configured, key, value);
    }

    /// <summary>Gives the released application what a running silo has under <c>ActiveActive__</c>, where no release looks.</summary>
    public void SetForReleasedAsIn(int pid)
    {
        foreach (var variable in File.ReadAllText($"/proc/{pid}/environ").Split('\0'))
            if (variable.Split('=', 2) is [var name, var value] && name.Split("__") is ["ActiveActive", .. var key])
                Set(Path.Combine(links, "released"), string.Join(':', key), value);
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
        version == Version.Today ? name == "Silo" ? _configured ?? LauncherProcess.Built(application) : LauncherProcess.Built(name)
        : name == "Silo" && application != name ? Path.Combine(links, "released")
        : Path.Combine(_released, name, "release");

    private static void Set(string folder, string key, string value)
    {
        var file = Path.Combine(folder, "appsettings.json");
        var settings = File.Exists(file) ? JsonNode.Parse(File.ReadAllText(file))! : new JsonObject();
        settings[key] = value;
        File.WriteAllText(file, settings.ToJsonString());
    }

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
        var dependencies = JsonNode.Parse(File.ReadAllText(Path.Combine(released, "Silo.deps.json")))!;
        var own = dependencies["targets"]![(string)dependencies["runtimeTarget"]!["name"]!]![0]!["runtime"]!;
        // Orleans loads each of its assemblies that the application was compiled with, and the release had fewer.
        foreach (var file in new DirectoryInfo(LauncherProcess.Built(application)).GetFiles("Orleans.*.dll"))
        {
            if (File.Exists(Path.Combine(folder, file.Name))) continue;
            file.CopyTo(Path.Combine(folder, file.Name));
            own[file.Name] = new JsonObject();
        }

        // So with ours. What they have was in other assemblies then, so empty ones stand in.
        foreach (var file in new DirectoryInfo(LauncherProcess.Built(application)).GetFiles("ActiveActive.*.dll"))
        {
            if (File.Exists(Path.Combine(folder, file.Name))) continue;
            var empty = new PersistedAssemblyBuilder(new(Path.GetFileNameWithoutExtension(file.Name)), typeof(object).Assembly);
            empty.DefineDynamicModule(file.Name);
            empty.Save(Path.Combine(folder, file.Name));
            own[file.Name] = new JsonObject();
        }

        File.WriteAllText(Path.Combine(folder, $"{application}.deps.json"), dependencies.ToJsonString());
    }
}

/// <summary>A version of the programs.</summary>
internal enum Version
{
    /// <summary>The one that was built together with this test.</summary>
    Today = 0,

    /// <summary>An earlier one.</summary>
    Released = 1,
}
