using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;
using Microsoft.AspNetCore.Builder;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Compiles published assemblies ahead. Otherwise each new silo would compile them while callers wait for its grains.</summary>
/// <remarks>The SDK's <c>PublishReadyToRun</c> would change the user's lock file, and bind the program to one kind of machine.</remarks>
internal sealed partial class Precompiler
{
    private const string Download = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
          <ItemGroup>
            <PackageDownload Include="$(Compiler)" Version="[$(CompilerVersion)]" />
          </ItemGroup>
        </Project>
        """;

    private static readonly TimeSpan KeptUnused = TimeSpan.FromDays(30);

    /// <summary>Without them, the framework's generic code over other types is left to the JIT, and with it every async method.</summary>
    private static readonly string[] InlinedFrom =
        ["System.Private.CoreLib", "System.Linq", "System.Collections", "System.Collections.Concurrent"];

    private readonly string _compiler;
    private readonly string _architecture;
    private readonly string _images;

    private Precompiler(string compiler, Architecture architecture, string images) =>
        (_compiler, _architecture, _images) = (compiler, architecture == Architecture.Arm64 ? "arm64" : "x64", images);

    /// <summary>Gets .NET's compiler from the package sources of a project.</summary>
    /// <param name="project">The user's.</param>
    /// <param name="architecture">Of the machines that will probably run the programs.</param>
    /// <param name="stop">Interrupts it.</param>
    /// <exception cref="WorldException">The sources do not have it.</exception>
    public static async Task<Precompiler> FetchAsync(string project, Architecture architecture, CancellationToken stop)
    {
        var system = OperatingSystem.IsMacOS() ? "osx" : RuntimeInformation.RuntimeIdentifier.Contains("musl") ? "linux-musl" : "linux";
        var package = $"microsoft.netcore.app.crossgen2.{system}-{RuntimeInformation.OSArchitecture}".ToLowerInvariant();
        var folder = Directory.CreateTempSubdirectory("activeactive-compiler-").FullName;
        try
        {
            await File.WriteAllTextAsync($"{folder}/compiler.csproj", Download, stop);
            var packages = await InstalledProgram.RunAsync(
                $"getting the package {package}",
                [
                    DotnetHost.Path, "msbuild", $"{folder}/compiler.csproj", "-restore", "-target:CollectPackageDownloads", "-nologo",
                    $"-p:Compiler={package}", $"-p:CompilerVersion={Environment.Version}", "-getProperty:NuGetPackageFolders",
                    $"-p:RestoreRootConfigDirectory=\"{Path.GetDirectoryName(project)}\"", "-p:ImportDirectoryBuildProps=false",
                    "-p:ImportDirectoryBuildTargets=false", "-p:ImportDirectoryPackagesProps=false",
                ],
                stop);
            var cache = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.Create);
            var compiler = packages.Split(';', StringSplitOptions.TrimEntries)
                .Select(root => Path.Combine(root, package, $"{Environment.Version}", "tools", "crossgen2")).FirstOrDefault(File.Exists);
            return new(
                compiler ?? throw new WorldException($"the package {package} has no program crossgen2."), architecture,
                Path.Combine(cache, "activeactive", "precompiled"));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Whether a file is an assembly that has only IL.</summary>
    public static bool NeedsCompiling(string file)
    {
        using var reader = new PEReader(File.OpenRead(file));
        try
        {
            return reader.PEHeaders.CorHeader is { ManagedNativeHeaderDirectory.Size: 0 };
        }
        catch (BadImageFormatException)
        {
            return false;
        }
    }

    /// <summary>Compiles the assemblies of a program. Images are kept, so a later release compiles only what has changed.</summary>
    /// <param name="folder">The program, which stays as it is: another processor cannot load an image.</param>
    /// <param name="into">Gets a folder with the images, named as <c>uname -m</c> names their processor.</param>
    /// <param name="output">Gets the progress.</param>
    /// <param name="stop">Interrupts it.</param>
    public async Task CompileAsync(string folder, string into, TextWriter output, CancellationToken stop)
    {
        var target = Directory.CreateDirectory(Path.Combine(into, _architecture == "arm64" ? "aarch64" : "x86_64")).FullName;
        var kept = Directory.CreateDirectory(_images);
        var assemblies = Directory.GetFiles(folder, "*.dll")
            .Where(file => !HardlyRun().IsMatch(Path.GetFileName(file)) && NeedsCompiling(file)).ToDictionary(file => file, ImageOf);
        var missing = assemblies.Where(assembly => !File.Exists(assembly.Value)).ToArray();
        foreach (var (index, (assembly, image)) in missing.Index())
        {
            if (index % 20 == 0) await output.WriteLineAsync($"precompiling: {missing.Length - index} assemblies to go", stop);
            await CompileOneAsync(assembly, image, output, stop);
        }

        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        foreach (var (assembly, image) in assemblies.Where(assembly => File.Exists(assembly.Value)))
        {
            File.SetLastWriteTimeUtc(image, now);
            File.Copy(image, Path.Combine(target, Path.GetFileName(assembly)));
        }

        foreach (var unused in kept.GetFiles().Where(image => now - image.LastWriteTimeUtc > KeptUnused)) unused.Delete();
    }

    /// <summary>Orleans' code generator brings them, and no program runs them.</summary>
    [GeneratedRegex(@"^(Microsoft\.CodeAnalysis|Humanizer)")]
    private static partial Regex HardlyRun();

    private string ImageOf(string assembly) => Path.Combine(
        _images, $"{Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(assembly)))}-{Environment.Version}-{_architecture}.dll");

    /// <summary>An image gets its name when it is whole, since another run may be at work too.</summary>
    private async Task CompileOneAsync(string assembly, string image, TextWriter output, CancellationToken stop)
    {
        var work = Directory.CreateTempSubdirectory("activeactive-image-").FullName;
        var (compiled, arrived) = (Path.Combine(work, Path.GetFileName(assembly)), $"{image}.{Environment.ProcessId}");
        string[] beside = [typeof(object).Assembly.Location, typeof(WebApplication).Assembly.Location, assembly];
        try
        {
            await InstalledProgram.RunAsync(
                $"precompiling {Path.GetFileName(assembly)}",
                [
                    _compiler, assembly, "-o", compiled, "--targetos:linux", $"--targetarch:{_architecture}", "--optimize",
                    .. InlinedFrom.Select(library => $"--opt-cross-module:{library}"),
                    .. beside.Select(file => $"-r:{Path.GetDirectoryName(file)}/*.dll"),
                ],
                stop);
            File.Move(compiled, arrived, overwrite: true);
            File.Move(arrived, image, overwrite: true);
        }
        catch (WorldException error)
        {
            await output.WriteLineAsync($"{error.Message.Split('\n')[0]} It stays as it is.", stop);
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }
}
