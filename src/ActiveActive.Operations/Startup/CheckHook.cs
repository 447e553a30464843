using System.Diagnostics;
using System.Text.Json;
using ActiveActive.Operations.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Operations;

/// <summary>
/// The part of <c>activeactive check</c> that runs in the application: once its host is built, writes the report to a file and ends the
/// process.
/// </summary>
/// <remarks>Tools of other releases rely on the variables, the exit codes and the names of the facts.</remarks>
internal sealed class CheckHook(string file, Func<IServiceProvider, CheckResult?> checkSilo)
    : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    /// <summary>Where <c>activeactive deploy</c> wants the facts that it writes a deployment from; null in any other run.</summary>
    public static string? FactsFile => Environment.GetEnvironmentVariable("ACTIVEACTIVE_FACTS_FILE");

    /// <summary>Whether this process is being checked, and will end before it starts.</summary>
    public static bool IsChecking => ReportFile is not null;

    private static string? ReportFile => Environment.GetEnvironmentVariable("ACTIVEACTIVE_CHECK_FILE");

    /// <summary>To be called before <c>Main</c>.</summary>
    /// <param name="checkSilo">Gives null for a host that is no silo.</param>
    public static void Install(Func<IServiceProvider, CheckResult?> checkSilo)
    {
        if (ReportFile is not { } path) return;
        Environment.SetEnvironmentVariable("DOTNET_STARTUP_HOOKS", null); // programs that the application runs lack the hook's assembly
        DiagnosticListener.AllListeners.Subscribe(new CheckHook(path, checkSilo));
    }

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: "HostBuilt", Value: IHost host }) return;
        var code = CheckResult.Failed;
        try
        {
            var result = checkSilo(host.Services) ?? host.Services.GetService<FrontEndReport>()?.Check() ?? CheckResult.Failure(
                "the first host that the application builds is no silo: call builder.AddActiveActiveSilo() on it, or "
                + "AddActiveActiveClient for a front end.");
            if (FactsFile is { } path && result.Facts is { } facts) File.WriteAllText(path, JsonSerializer.Serialize(facts()));
            File.WriteAllLines(file, result.Lines);
            code = result.Code;
        }
        catch (Exception error)
        {
            Console.Error.WriteLine(error);
        }

        // The application could catch an exception, and go on.
        Environment.Exit(code);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }
}

/// <summary>What <c>activeactive check</c> prints, and its exit code.</summary>
internal sealed record CheckResult(string[] Lines, int Code)
{
    public const int Failed = 1;

    private const int HasWarnings = 2;

    /// <summary>Gives what belongs in <see cref="CheckHook.FactsFile"/>.</summary>
    public Func<object>? Facts { get; init; }

    public static CheckResult Failure(string why) => new([why], Failed);

    public static CheckResult Of(IReadOnlyList<(string Kind, string Name, string How, string? Warning)> entries)
    {
        string[] warnings = [.. entries.Where(e => e.Warning is not null).Select(e => $"warning: {e.Kind} {e.Name}: {e.Warning}")];
        var total = warnings.Length switch
        {
            0 => "No warnings.",
            1 => "1 warning, which stops a start.",
            var count => $"{count} warnings, which stop a start.",
        };
        return new([.. entries.Select(e => $"{e.Kind,-9} {e.Name}: {e.How}"), "", .. warnings, total], warnings is [] ? 0 : HasWarnings);
    }
}
