using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>Collects everything wrong with a configuration, so that one start reports all of it. Not for concurrent use.</summary>
/// <remarks>Only the first problem per key counts: a value that is not a number is not also reported as out of range.</remarks>
public sealed class ConfigurationProblems
{
    private readonly List<ConfigurationProblem> _problems = [];
    private readonly List<ConfigurationProblem> _warnings = [];
    private readonly List<(string Section, string Key)> _passedOver = [];

    /// <summary>What was found so far, in the order found.</summary>
    public IReadOnlyList<ConfigurationProblem> All => _problems;

    /// <summary>Settings that work but are probably unintended, in the order found.</summary>
    public IReadOnlyList<ConfigurationProblem> Warnings => _warnings;

    /// <summary>A key as it was written, from the name that readers know it by.</summary>
    internal Func<string, string> Spelling { get; set; } = key => key;

    /// <summary>Notes a problem.</summary>
    /// <param name="key">The key as configured.</param>
    /// <param name="value">Its value; null or empty when it is not set. Not for secrets.</param>
    /// <param name="remedy">What is wrong and what to do.</param>
    public void Add(string key, object? value, string remedy) => Add(_problems, new ConfigurationProblem(key, Text(value), remedy));

    /// <summary>Records a problem with a value that may contain a secret, such as a connection string; the value is hidden.</summary>
    /// <remarks>So is anything the remedy quotes from it: the part of a password after a semicolon looks like an unknown keyword.</remarks>
    public void AddSecret(string key, string? value, string remedy) =>
        Add(_problems, new ConfigurationProblem(
            key, string.IsNullOrEmpty(value) ? null : Secrets.NotShown, Secrets.Unquote(remedy, value ?? "")));

    /// <summary>Records a key that should not be there. Its value is not shown.</summary>
    public void AddWrongKey(string key, string remedy) => Add(_problems, new ConfigurationProblem(key, null, remedy) { IsKeyWrong = true });

    /// <summary>Records a setting that works but is probably unintended. The host still starts.</summary>
    public void Warn(string key, object? value, string remedy) => Add(_warnings, new ConfigurationProblem(key, Text(value), remedy));

    /// <summary>Notes a problem unless the condition holds, and returns the condition.</summary>
    public bool Require(bool condition, string key, object? value, string remedy)
    {
        if (!condition) Add(key, value, remedy);
        return condition;
    }

    /// <summary>Ends the start-up if there is any problem. <see cref="HostProgram"/> reports warnings either way.</summary>
    /// <exception cref="ConfigurationException">There is; it carries all of them.</exception>
    public void ThrowIfAny()
    {
        HostRun.Current?.Warn(_warnings);
        foreach (var (section, key) in _passedOver)
            if (_problems.Find(p => p is { Value: null, IsKeyWrong: false } && IsIn(section, p.Key)) is { } unset)
                AddWrongKey($"{section}:{key}", $"is left to the application; if it was meant as {unset.Key}, rename it.");
        if (_problems.Count > 0) throw new ConfigurationException(_problems);
    }

    /// <summary>Warns of a key that is passed over, under exactly this name. Its value is not shown.</summary>
    internal void WarnOfKey(string key, string remedy)
    {
        var warning = new ConfigurationProblem(key, null, remedy) { IsKeyWrong = true };
        if (!_warnings.Contains(warning)) _warnings.Add(warning);
    }

    /// <summary>Notes a key that is taken for the application's. It is named if its section turns out to lack one of ours.</summary>
    internal void PassOver(string section, string key) => _passedOver.Add((section, key));

    private static bool IsIn(string section, string key) => key.StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);

    private static string? Text(object? value) =>
        Convert.ToString(value, CultureInfo.InvariantCulture) is { Length: > 0 } text ? text : null;

    private void Add(List<ConfigurationProblem> list, ConfigurationProblem problem)
    {
        var key = Spelling(problem.Key);
        if (!list.Exists(p => p.Key == key)) list.Add(problem with { Key = key });
    }
}

/// <summary>One thing wrong with the configuration, and how to fix it.</summary>
/// <param name="Key">The key as configured, e.g. <c>Silo:SiloPort</c>.</param>
/// <param name="Value">Its value; null when it is not set. What may be a secret is not shown: see <see cref="Secrets"/>.</param>
/// <param name="Remedy">What is wrong and what to do.</param>
public sealed record ConfigurationProblem(string Key, string? Value, string Remedy)
{
    /// <summary>True when the key itself is wrong. Its value is not shown then: it might be a secret.</summary>
    public bool IsKeyWrong { get; init; }

    /// <summary>One line.</summary>
    public override string ToString() =>
        $"{Key}{(IsKeyWrong ? "" : Value is null ? " is not set" : $" = '{Secrets.Show(Key, Value)}'")}: {ShownRemedy()}"
            .ReplaceLineEndings(" ");

    /// <summary>A failed call's message often echoes its input.</summary>
    private string ShownRemedy() =>
        Secrets.Mask(Value is { Length: > 0 } && Value != Secrets.NotShown && Secrets.MayHold(Key, Value)
            ? Remedy.Replace(Value, "…", StringComparison.Ordinal) : Remedy);
}

/// <summary>Logs the settings warnings of a self-hosted application. Our own programs have already printed them.</summary>
internal sealed partial class StartWarnings(Func<IEnumerable<ConfigurationProblem>> warnings, ILogger<StartWarnings> logger)
    : IHostedService
{
    /// <summary>Logs them at the start.</summary>
    public static void Add(IServiceCollection services, Func<IEnumerable<ConfigurationProblem>> warnings)
    {
        if (HostRun.Current is null)
            services.AddSingleton<IHostedService>(provider => ActivatorUtilities.CreateInstance<StartWarnings>(provider, warnings));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // As text: a structured log must not get at the values, which may be secret.
        foreach (var warning in warnings().Select(warning => warning.ToString())) LogWarning(warning);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Warning, "{Warning}")]
    private partial void LogWarning(string warning);
}
