using System.Diagnostics;
using Microsoft.Extensions.Options;

namespace ActiveActive.Operations;

/// <summary>
/// Makes an application with its own host exit on a user's mistake as our programs do: with the problem, the remedy and an exit code, and
/// no stack trace.
/// </summary>
internal static class StartMistakes
{
    private static readonly List<Func<Exception, Exception?>> Explanations = [];

    /// <summary>Reports such mistakes from now on, unless the application catches them or a debugger is attached.</summary>
    /// <param name="explain">Translates a failure into one a person can fix; null for an unknown one.</param>
    public static void Tell(Func<Exception, Exception?> explain)
    {
        lock (Explanations)
        {
            if (Explanations.Count == 0 && !Debugger.IsAttached)
                AppDomain.CurrentDomain.UnhandledException += static (_, failed) => End((Exception)failed.ExceptionObject);
            Explanations.Add(explain);
        }
    }

    /// <summary>What is wrong, a line for each problem, and the exit code; null for a bug, which keeps its stack.</summary>
    internal static (IEnumerable<string> Lines, int ExitCode)? Read(Exception error) => error switch
    {
        ConfigurationException wrong => (wrong.Problems.Select(problem => problem.ToString()), HostProgram.ConfigurationError),
        OptionsValidationException wrong => (wrong.Failures, HostProgram.ConfigurationError),
        HostStartException failed => ([failed.Message], HostProgram.StartFailed),
        _ => null,
    };

    private static void End(Exception error)
    {
        Func<Exception, Exception?>[] explanations;
        lock (Explanations) explanations = [.. Explanations];
        var known = Read(error)
            ?? explanations.Select(explain => explain(error) is { } explained ? Read(explained) : null)
                .FirstOrDefault(told => told is not null);
        if (known is not var (lines, exitCode)) return;
        foreach (var line in lines) Console.Error.WriteLine(line);
        Environment.Exit(exitCode);
    }
}
