using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>The programs of a deployment's images, in a temporary folder until they are known to be fit.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class PublishedPrograms : IDisposable
{
    private const string Silo = "Silo";
    private const string Front = "Front";
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(5);

    private readonly string _folder = Directory.CreateTempSubdirectory("activeactive-deploy-").FullName;

    /// <summary>Publishes the silo's project.</summary>
    /// <returns>The file name of its assembly.</returns>
    /// <exception cref="WorldException">It does not build, or is no program.</exception>
    public Task<string> AddSiloAsync(string project, CancellationToken stop) => PublishAsync(project, Silo, stop);

    /// <inheritdoc cref="AddSiloAsync"/>
    public async Task<string> AddFrontEndAsync(string project, CancellationToken stop)
    {
        var program = await PublishAsync(project, Front, stop);
        return File.Exists(Path.Combine(_folder, Front, "ActiveActive.Client.Web.dll")) ? program : throw new WorldException(
            $"'{project}' cannot call both sites: add the package ActiveActive.Client.Web, and replace UseOrleansClient with "
            + "AddActiveActiveClient.");
    }

    /// <summary>Adds the gateway and the operator's commands, which come with this tool.</summary>
    public void AddOurs()
    {
        foreach (var name in (string[])["Gateway", "Operator"])
            Copy(Path.GetDirectoryName(HostProgramFile.Find(name, null, "a new installation of the tool"))!, Path.Combine(_folder, name));
    }

    /// <summary>Precompiles the application's programs. They run without that too, so a failure is only told.</summary>
    public async Task PrecompileAsync(string project, DeploymentTarget target, TextWriter output, CancellationToken stop)
    {
        // Also when they stay empty, since the Dockerfile copies them.
        var programs = new[] { Silo, Front }.Where(name => Directory.Exists(Path.Combine(_folder, name)))
            .ToDictionary(name => name, name => Directory.CreateDirectory(Path.Combine(_folder, "Precompiled", name)).FullName);
        try
        {
            // Three hosts build their own images, and the other targets run those of this machine.
            var architecture = target == DeploymentTarget.ThreeHosts ? Architecture.X64 : RuntimeInformation.OSArchitecture;
            var compiler = await Precompiler.FetchAsync(project, architecture, stop);
            foreach (var (name, images) in programs) await compiler.CompileAsync(Path.Combine(_folder, name), images, output, stop);
        }
        catch (WorldException error)
        {
            await output.WriteLineAsync($"the programs are not precompiled, so each start takes longer: {error.Message}", stop);
        }
    }

    public bool SiloHas(string package) => File.Exists(Path.Combine(_folder, Silo, $"{package}.dll"));

    /// <summary>Runs the silo up to its sharing report, as <c>check</c> does.</summary>
    /// <param name="program">Its assembly's file name.</param>
    /// <param name="view">Its settings and secrets.</param>
    /// <exception cref="WorldException">It cannot be checked.</exception>
    public async Task<(ApplicationFacts Facts, string[] Warnings)> ExamineAsync(string program, ContainerView view)
    {
        var (report, code, facts) = await CheckAsync(Silo, program, view);
        if (code == CheckCommand.Failed)
            throw new WorldException($"{program} cannot be checked: {report.TrimEnd()}\n{view.Advice}");
        return facts is { ServiceId: not null } ? (facts, WarningsIn(report))
            : throw new WorldException($"{program} has an older release of ActiveActive.Orleans than this tool: update the package.");
    }

    /// <summary>The same for the front end. A deployment can be written without that, so a failure is only told.</summary>
    public async Task<(bool? HasConnections, string[] Warnings)> ExamineFrontEndAsync(
        string program, ContainerView view, TextWriter output)
    {
        var (report, code, facts) = await CheckAsync(Front, program, view);
        if (code != CheckCommand.Failed) return (facts?.HasConnections, WarningsIn(report));
        await output.WriteLineAsync($"{program} is not checked for sessions and hubs, which would stop its start: {report.TrimEnd()}");
        return (HasConnections: null, []);
    }

    /// <summary>A digest of all files.</summary>
    /// <param name="dockerfile">The user's own; null for ours.</param>
    public string Tag(string? dockerfile)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        digest.AppendData(Encoding.UTF8.GetBytes(dockerfile ?? ""));
        foreach (var file in Directory.GetFiles(_folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            using var content = File.OpenRead(file);
            digest.AppendData(Encoding.UTF8.GetBytes(Path.GetRelativePath(_folder, file)));
            digest.AppendData(SHA256.HashData(content));
        }

        // With a letter first, so that no YAML reader takes it for a number.
        return $"r{Convert.ToHexStringLower(digest.GetHashAndReset())[..12]}";
    }

    /// <summary>Replaces the programs in a deployment's folder. An interruption leaves none, never a mixture.</summary>
    public void CopyTo(string target)
    {
        var (next, old) = ($"{target}{DeploymentFolder.Offered}", $"{target}-old{DeploymentFolder.Offered}");
        foreach (var left in new[] { next, old }.Where(Directory.Exists)) Directory.Delete(left, recursive: true);
        Copy(_folder, next);
        var isReplaced = Directory.Exists(target);
        if (isReplaced) Directory.Move(target, old);
        Directory.Move(next, target);
        if (isReplaced) Directory.Delete(old, recursive: true);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string[] WarningsIn(string report) =>
        [.. report.Split('\n').Where(line => line.StartsWith("warning: ", StringComparison.Ordinal))];

    /// <summary>The images run them as another user, so all may read the copy.</summary>
    private static void Copy(string from, string to)
    {
        File.SetUnixFileMode(Directory.CreateDirectory(to).FullName, DeploymentFolder.Runnable);
        foreach (var folder in Directory.GetDirectories(from)) Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
        foreach (var file in Directory.GetFiles(from))
        {
            var copy = new FileInfo(file).CopyTo(Path.Combine(to, Path.GetFileName(file)));
            copy.UnixFileMode = copy.UnixFileMode.HasFlag(UnixFileMode.UserExecute) ? DeploymentFolder.Runnable : DeploymentFolder.Readable;
        }
    }

    private async Task<(string Report, int Code, ApplicationFacts? Facts)> CheckAsync(string name, string program, ContainerView view)
    {
        // On a copy: what the application writes as it starts must not get into its image.
        using var copy = new PublishedPrograms();
        Copy(Path.Combine(_folder, name), copy._folder);
        view.Adapt(copy._folder);
        return await CheckCommand.ExamineAsync(Path.Combine(copy._folder, program), [.. view.Settings()], "Production", CheckTimeout);
    }

    private async Task<string> PublishAsync(string project, string name, CancellationToken stop)
    {
        if (!File.Exists(project)) throw new WorldException($"there is no project file '{project}'.");
        var (output, told) = (Path.Combine(_folder, name), Path.Combine(_folder, $"{name}.txt"));
        // The assembly's name is asked for, since a project that references another program publishes that too.
        await InstalledProgram.RunAsync(
            $"publishing '{project}'",
            [
                DotnetHost.Path, "publish", project, "--configuration", "Release", "--output", output, "--nologo",
                "-p:UseAppHost=false", "-getProperty:TargetFileName", $"-getResultOutputFile:{told}",
            ],
            stop);
        var program = (await File.ReadAllTextAsync(told, stop)).Trim();
        File.Delete(told);
        return File.Exists(Path.Combine(output, Path.ChangeExtension(program, "runtimeconfig.json"))) ? program
            : throw new WorldException($"'{project}' is a class library: name the project of the program.");
    }
}
