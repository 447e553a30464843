using System.Collections;
using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace ActiveActive.Operations;

/// <summary>The common part of every host's <c>Main</c>: help, readable start-up errors, signals, exit codes.</summary>
public static class HostProgram
{
    /// <summary>Exit code for an invalid configuration. Restarting without changing it is pointless.</summary>
    public const int ConfigurationError = 2;

    /// <summary>Exit code for a start that failed for an outside reason, such as an unresponsive database. A restart may work.</summary>
    public const int StartFailed = 1;

    /// <summary>Exit code for a silo that has stopped on request with work unfinished. Its log says which.</summary>
    internal const int WorkUnfinished = 3;

    /// <summary>Runs a host until it stops.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="help">Name, purpose and keys, for <c>--help</c>.</param>
    /// <param name="run">Builds and runs the host.</param>
    /// <returns>The exit code: 0 after a graceful end or help, <see cref="ConfigurationError"/> or <see cref="StartFailed"/>.</returns>
    /// <remarks>Any other failure is left to the runtime, with its stack: it is a bug.</remarks>
    public static Task<int> RunAsync(string[] args, HostHelp help, Func<string[], Task> run) =>
        RunAsync(args, help, (arguments, _) => run(arguments));

    /// <summary>Runs a host until it stops, at the latest on SIGTERM, SIGINT or SIGQUIT.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="help">Name, purpose and keys, for <c>--help</c>.</param>
    /// <param name="run">Builds and runs the host; its token is cancelled when the process is told to stop, even before a host
    /// exists.</param>
    /// <returns>The exit code: 0 after help, a graceful end, or a start that was interrupted; else <see cref="ConfigurationError"/> or
    /// <see cref="StartFailed"/>; 3 if a silo has stopped with work unfinished.</returns>
    /// <remarks>Any other failure is left to the runtime, with its stack: it is a bug.</remarks>
    public static async Task<int> RunAsync(string[] args, HostHelp help, Func<string[], CancellationToken, Task> run)
    {
        ArgumentNullException.ThrowIfNull(args);
        ArgumentNullException.ThrowIfNull(help);
        ArgumentNullException.ThrowIfNull(run);
        if (args.Any(a => a is "--help" or "-h" or "-?" or "/?"))
        {
            await help.WriteAsync(Console.Out);
            return 0;
        }

        string[] sections = [.. help.Keys.Select(k => k.Key.Split(':')[0]).Distinct(StringComparer.OrdinalIgnoreCase)];
        if (sections.Contains("Silo") || sections.Contains("Gateway")) sections = [.. sections, SettingsView.Root];
        using var process = new HostRun(help.Program, sections, Console.Error);
        try
        {
            Check(args, sections);
            await run(args, process.Stopping);
            return process.ExitCode;
        }
        catch (Exception error) when (process.Stopping.IsCancellationRequested && (!process.HasStarted || IsCancellation(error)))
        {
            // Work in progress fails too, with meaningless errors; this line is for anyone who finds them in the log.
            process.Tell(process.HasStarted ? "asked to stop, but did not shut down cleanly in time."
                : "stopped on request before it had finished starting.");
            return process.ExitCode;
        }
        catch (ConfigurationException error)
        {
            foreach (var problem in error.Problems) process.Tell(problem.ToString());
        }
        catch (HostStartException error)
        {
            process.Tell(error.Message);
            return StartFailed;
        }
        catch (IOException error) when (error.InnerException is AddressInUseException)
        {
            process.Tell($"{error.Message} Choose another port."); // the server's own message names the address
        }
        catch (OptionsValidationException error)
        {
            foreach (var failure in error.Failures) process.Tell(failure);
        }

        return ConfigurationError;
    }

    /// <summary>
    /// A builder that reads <c>appsettings.json</c> beside the program, then the environment, then the command line, and logs single lines
    /// to the console. Options are read once at start-up; files are not watched.
    /// </summary>
    /// <exception cref="ConfigurationException">A configuration file cannot be read.</exception>
    public static WebApplicationBuilder CreateBuilder(string[] args)
    {
        var builder = CreateBuilder(new WebApplicationOptions
        {
            // Watching files costs an inotify instance per process, and a machine has few.
            Args = ["--hostBuilder:reloadConfigOnChange=false", .. args],
            ContentRootPath = AppContext.BaseDirectory,
        });
        RequireLogLevels(builder.Configuration.GetSection("Logging"));
        builder.Logging.ClearProviders().AddSimpleConsole(o =>
        {
            o.SingleLine = true;
            o.UseUtcTimestamp = true;
            o.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
            o.ColorBehavior = LoggerColorBehavior.Disabled;
        });
        InvariantConsole.Replace(builder.Services);
        VisibleLogs.AddTo(builder.Services);
        if (HostRun.Current is { } run)
        {
            run.WarnOfSections(builder.Configuration);
            builder.Services.AddHostedService(services => new HostRun.Link(run, services.GetRequiredService<IHostApplicationLifetime>()));
        }

        return builder;
    }

    internal static WebApplicationBuilder CreateBuilder(WebApplicationOptions options)
    {
        try
        {
            return WebApplication.CreateSlimBuilder(options);
        }
        catch (Exception error) when (ConfigurationFiles.Explain(error) is { } explained)
        {
            throw explained;
        }
    }

    /// <summary>The logging system throws on an unknown level when the first logger is created.</summary>
    private static void RequireLogLevels(IConfiguration logging)
    {
        var problems = new ConfigurationProblems();
        foreach (var level in logging.GetChildren().SelectMany(s => (s.Key == "LogLevel" ? s : s.GetSection("LogLevel")).GetChildren()))
            problems.Require(
                string.IsNullOrEmpty(level.Value) || Enum.TryParse<LogLevel>(level.Value, ignoreCase: true, out _), level.Path, level.Value,
                $"one of {string.Join(", ", Enum.GetNames<LogLevel>())}.");
        problems.ThrowIfAny();
    }

    private static void Check(string[] args, string[] sections)
    {
        var problems = new ConfigurationProblems();
        HostArguments.Check(args, sections, problems);
        HostArguments.Check(
            Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(v => KeyValuePair.Create((string)v.Key, (string?)v.Value)),
            sections, problems);
        problems.ThrowIfAny();
    }

    private static bool IsCancellation(Exception error) => error switch
    {
        OperationCanceledException => true,
        AggregateException many => many.InnerExceptions.All(IsCancellation),
        { InnerException: { } cause } => IsCancellation(cause),
        _ => false,
    };
}

/// <summary>Text of a host's <c>--help</c>.</summary>
/// <param name="Program">Name of the program, e.g. <c>silo</c>.</param>
/// <param name="Purpose">One sentence.</param>
/// <param name="Keys">Its configuration keys.</param>
public sealed record HostHelp(string Program, string Purpose, IReadOnlyList<OptionHelp> Keys)
{
    /// <summary>Writes the help.</summary>
    public async Task WriteAsync(TextWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        await writer.WriteLineAsync($"{Program}: {Purpose}\n");
        await writer.WriteLineAsync(
            "Configuration: appsettings.json next to the program, then the environment (Section__Key=value), then the command");
        await writer.WriteLineAsync(
            "line (--Section:Key=value); later ones win. Durations: 500ms, 5s, 10m, 24h, 7d, or hours:minutes:seconds.");
        await writer.WriteLineAsync(
            "Exit codes: 0 stopped on request, 1 cannot start, 2 invalid configuration; see stderr for the reason.\n"
            + "A silo that stops with work unfinished ends with 3; see its log.\n");
        var width = Keys.Max(k => k.Key.Length);
        foreach (var key in Keys)
            await writer.WriteLineAsync($"  {key.Key.PadRight(width)}  {key.Meaning}{(key.Default.Length > 0 ? $" [{key.Default}]" : "")}");
    }
}

/// <summary>
/// The process cannot start as configured. <see cref="HostProgram"/> prints one line per problem and ends with exit code 2.
/// </summary>
public sealed class ConfigurationException : Exception
{
    /// <summary>Creates the failure.</summary>
    /// <param name="problems">At least one.</param>
    public ConfigurationException(IReadOnlyList<ConfigurationProblem> problems) : base(string.Join(Environment.NewLine, problems)) =>
        Problems = [.. problems];

    /// <summary>Creates the failure from one problem found while starting, e.g. an address in use.</summary>
    public ConfigurationException(string key, string? value, string remedy) : this([new ConfigurationProblem(key, value, remedy)])
    {
    }

    /// <summary>Everything that is wrong.</summary>
    public IReadOnlyList<ConfigurationProblem> Problems { get; }
}

/// <summary>
/// The process cannot start because something it needs is not there, e.g. a database that does not answer. <see cref="HostProgram"/> prints
/// the message as one line and ends with exit code <see cref="HostProgram.StartFailed"/>; starting again later may work.
/// </summary>
/// <param name="message">What is missing, the key that names it, and the remedy.</param>
/// <param name="inner">The cause.</param>
public sealed class HostStartException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Explains why a configuration file cannot be read. Never quotes its text, which may contain secrets.</summary>
internal static class ConfigurationFiles
{
    /// <summary>The problem; null for a failure of another kind.</summary>
    public static ConfigurationException? Explain(Exception error) => error switch
    {
        // The message names the file; only the inner one describes the content.
        InvalidDataException { InnerException: { } cause } => Problem(FileOf(error.Message), Describe(cause)),
        UnauthorizedAccessException or IOException =>
            Problem("a configuration file", $"cannot be read: {error.Message} Give this process read access."),
        _ => null,
    };

    private static ConfigurationException Problem(string file, string remedy) =>
        new([new ConfigurationProblem(file, null, remedy) { IsKeyWrong = true }]);

    private static string Describe(Exception cause) => cause switch
    {
        FormatException { InnerException: JsonException json } => Describe(json),
        JsonException json => Describe(json),
        // A duplicate key, or a file that begins with a list: the message names keys, no values.
        FormatException => $"{cause.Message} Use the form 'Section': {{ 'Key': 'value' }}, with each key once.",
        _ => "is not valid JSON; correct it or remove it.",
    };

    private static string Describe(JsonException json) => string.Create(CultureInfo.InvariantCulture,
        $"is not valid JSON at line {json.LineNumber + 1}, byte {json.BytePositionInLine + 1}. Look for a missing or extra "
        + $"comma, quotation mark or brace.");

    private static string FileOf(string message) =>
        message.Split('\'') is { Length: >= 3 } parts ? string.Join('\'', parts[1..^1]) : "appsettings.json";
}

/// <summary>One key as <c>--help</c> shows it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Default">Its default as text; empty when it has none.</param>
/// <param name="Meaning">What it means.</param>
public sealed record OptionHelp(string Key, string Default, string Meaning);
