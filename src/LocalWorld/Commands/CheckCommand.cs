using System.CommandLine;
using System.Diagnostics;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Commands;

/// <summary><c>check</c>: prints an application's sharing report.</summary>
/// <remarks>Only the application's own code knows its providers. So it runs as a child process, in which the start-up hook of its own copy
/// of our library writes the report and exits as soon as the host is built.</remarks>
internal static partial class CheckCommand
{
    public const int Failed = 1;

    private const string SiloLibrary = "ActiveActive.Orleans";
    private const string FrontEndLibrary = "ActiveActive.Client.Web";
    private const int HasWarnings = 2;
    private const int KeptLines = 40;

    public static Command Create()
    {
        var program = new Argument<string>("App.dll") { Description = "The built silo or front end." };
        var settings = new Argument<string[]>("KEY=VALUE")
        { Description = "Settings over its appsettings and environment variables, such as Sharing:Default=Strong." };
        var environment = new Option<string?>("--environment")
        { HelpName = "NAME", Description = "Its environment, which selects appsettings.NAME.json." };
        var timeout = new Option<double>("--timeout")
        { HelpName = "TIME", Description = "How long it may take to build its host, in seconds.", DefaultValueFactory = _ => 60 };
        timeout.TakesSeconds(0.001, 3600);
        var command = new Command(
            "check",
            "Say how an application's grains and providers would be shared between two sites. Runs its code up to Build(), and starts no "
            + "silo. Exit code 0: no warnings; 2: warnings, which stop a start; 1: an error stops it, or the check.")
        { program, settings, environment, timeout };
        command.SetAction(async (parsed, _) =>
        {
            var path = parsed.GetRequiredValue(program);
            var (text, code) = await CheckAsync(
                path, parsed.GetValue(settings) ?? [], parsed.GetValue(environment), TimeSpan.FromSeconds(parsed.GetValue(timeout)));
            if (code == Failed)
                await parsed.InvocationConfiguration.Error.WriteLineAsync(
                    $"'{path}' does not pass: {text.TrimEnd()}", CancellationToken.None);
            else await parsed.InvocationConfiguration.Output.WriteAsync(text, CancellationToken.None);
            return code;
        });
        return command;
    }

    /// <returns>The report, or why there is none; and the command's exit code.</returns>
    public static async Task<(string Text, int Code)> CheckAsync(string path, string[] settings, string? environment, TimeSpan timeout) =>
        (ProblemOfSettings(settings) ?? ProblemOfProgram(path)) is { } problem ? (problem, Failed)
            : await RunAsync(Describe(Path.GetFullPath(path), settings, environment), timeout);

    /// <summary>Checks a program without its site's settings, and also returns the facts about it; null if it has told none.</summary>
    public static async Task<(string Report, int Code, ApplicationFacts? Facts)> ExamineAsync(
        string path, string[] settings, string? environment, TimeSpan timeout)
    {
        var file = Path.GetTempFileName();
        try
        {
            var (report, code) = await CheckAsync(path, [.. settings, $"ACTIVEACTIVE_FACTS_FILE={file}"], environment, timeout);
            var facts = await File.ReadAllTextAsync(file);
            if (facts.Length == 0) return (report, code, null);
            return (report, code, JsonSerializer.Deserialize<ApplicationFacts>(facts, JsonSerializerOptions.Web));
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static string? ProblemOfSettings(string[] settings) =>
        settings.FirstOrDefault(setting => setting.IndexOf('=') < 1 || setting.StartsWith('-')) is { } wrong
            ? $"'{wrong}' is neither an option nor a setting: write KEY=VALUE, such as Sharing:Default=Strong." : null;

    /// <summary>A program in which the hook would not run must not be started: it would serve.</summary>
    private static string? ProblemOfProgram(string path)
    {
        const string Remedy = "Build the silo's project, and name its .dll, such as bin/Debug/net11.0/App.dll.";
        if (!File.Exists(path)) return $"there is no such file. {Remedy}";
        if (Path.GetExtension(path) != ".dll") return $"it is no .dll. {Remedy}";
        var runtime = Path.ChangeExtension(path, "runtimeconfig.json");
        if (!File.Exists(runtime)) return $"it has no {Path.GetFileName(runtime)}, so it is a class library, not a program. {Remedy}";
        if (LibraryOf(path) is not { } name)
            return $"it does not use {SiloLibrary}: reference that package, and call builder.AddActiveActiveSilo(). A front end needs "
                + $"{FrontEndLibrary}.";
        try
        {
            if (HooksOff().IsMatch(File.ReadAllText(runtime))) return "it disables start-up hooks: build it with StartupHookSupport=true.";
            using var assembly = new PEReader(File.OpenRead(FileOf(name, path)));
            var metadata = assembly.GetMetadataReader();
            return metadata.TypeDefinitions.Any(type => metadata.GetString(metadata.GetTypeDefinition(type).Name) == "StartupHook")
                ? null : $"its {name} is of an older release, which has no sharing report: update the package.";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            return $"its files cannot be read: {error.Message} {Remedy}";
        }
    }

    /// <summary>The one with the start-up hook. A silo's can check a front end too.</summary>
    private static string? LibraryOf(string program) =>
        new[] { SiloLibrary, FrontEndLibrary }.FirstOrDefault(library => File.Exists(FileOf(library, program)));

    private static string FileOf(string library, string program) => Path.Combine(Path.GetDirectoryName(program)!, $"{library}.dll");

    /// <summary>Settings go by the environment, since not every application passes its arguments on.</summary>
    private static ProcessStartInfo Describe(string program, string[] settings, string? environment)
    {
        var start = new ProcessStartInfo(DotnetHost.Path, [program])
        {
            WorkingDirectory = Path.GetDirectoryName(program), // where the build has put appsettings.json
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        foreach (var setting in settings.Select(setting => setting.Split('=', 2)))
            start.Environment[setting[0].Replace(":", "__", StringComparison.Ordinal)] = setting[1];
        if (environment is not null) start.Environment["DOTNET_ENVIRONMENT"] = start.Environment["ASPNETCORE_ENVIRONMENT"] = environment;
        start.Environment["DOTNET_STARTUP_HOOKS"] = LibraryOf(program);
        return start;
    }

    private static async Task<(string Text, int Code)> RunAsync(ProcessStartInfo start, TimeSpan timeout)
    {
        using var interrupts = new Interrupts(TimeProvider.System);
        var file = start.Environment["ACTIVEACTIVE_CHECK_FILE"] = Path.GetTempFileName();
        var output = new Queue<string>();
        using var process = Process.Start(start)!;
        try
        {
            process.OutputDataReceived += Keep;
            process.ErrorDataReceived += Keep;
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
            process.StandardInput.Close();
            await process.WaitForExitAsync(interrupts.First).WaitAsync(timeout, TimeProvider.System);
            return await File.ReadAllTextAsync(file) is { Length: > 0 } report
                ? (report, process.ExitCode is 0 or HasWarnings ? process.ExitCode : Failed)
                : Failure($"it ended with code {process.ExitCode} before it had built a host. Pass settings that it lacks as KEY=VALUE.");
        }
        catch (TimeoutException)
        {
            return Failure("it did not build a host in time, and was stopped. See what it waits for before Build(), or raise --timeout.");
        }
        catch (OperationCanceledException)
        {
            return ("interrupted.", Failed);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            File.Delete(file);
        }

        void Keep(object sender, DataReceivedEventArgs line)
        {
            lock (output)
            {
                if (line.Data is not null) output.Enqueue($"  {line.Data}");
                if (output.Count > KeptLines) output.Dequeue();
            }
        }

        (string, int) Failure(string what)
        {
            lock (output) return (string.Join('\n', output.Prepend(what)), Failed);
        }
    }

    [GeneratedRegex("""StartupHookProvider\.IsSupported"\s*:\s*"?false""", RegexOptions.IgnoreCase)]
    private static partial Regex HooksOff();
}
