using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Operations;

/// <summary>One run of a host's program: handles stop signals from its first line to its last, and prints messages for the user.</summary>
/// <remarks>
/// A host handles signals only while it exists. Without this handler a signal would kill the process while it reads its configuration or
/// waits for its database. The runtime calls all handlers, so neither hides a signal from the other.
/// </remarks>
internal sealed class HostRun : IDisposable
{
    private static readonly AsyncLocal<HostRun?> Running = new();

    [SuppressMessage("Usage", "CA2213",
        Justification = "Has no timer and no handle, and a signal may still be on its way when the run ends.")]
    private readonly CancellationTokenSource _stop = new();

    private readonly HashSet<string> _told = new(StringComparer.Ordinal);
    private readonly PosixSignalRegistration[] _signals;
    private readonly IReadOnlyCollection<string> _sections;
    private readonly string _program;
    private readonly TextWriter _errors;

    public HostRun(string program, IReadOnlyCollection<string> sections, TextWriter errors)
    {
        (_program, _sections, _errors) = (program, sections, errors);
        _signals = [.. new[] { PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT }.Select(
            s => PosixSignalRegistration.Create(s, OnSignal))];
        Running.Value = this;
    }

    /// <summary>The run this code is part of; null outside of one, as in most tests.</summary>
    public static HostRun? Current => Running.Value;

    /// <summary>Cancelled when the process is told to stop.</summary>
    public CancellationToken Stopping => _stop.Token;

    /// <summary>Whether the host started: later failures come from running or stopping, not from an interrupted start.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>That of a stop on request.</summary>
    public int ExitCode { get; set; }

    /// <summary>
    /// Warns of sections that look like a misspelling of the host's. They may belong to another program in the same environment.
    /// </summary>
    public void WarnOfSections(IConfiguration configuration)
    {
        var problems = new ConfigurationProblems();
        foreach (var section in configuration.GetChildren().Where(
            s => !_sections.Contains(s.Key, StringComparer.OrdinalIgnoreCase) && !HostArguments.IsForeign(s.Key) && s.GetChildren().Any()))
            if (NearestName.Find(section.Key, _sections) is { } near)
                problems.Warn(section.Key, null, $"this section is not used; did you mean {near}?");
        Warn(problems.Warnings.Select(w => w with { IsKeyWrong = true }));
    }

    /// <summary>Tells the process to end, as a signal does.</summary>
    public void Stop() => _stop.Cancel();

    /// <summary>Writes one line.</summary>
    public void Tell(string message) => _errors.WriteLine($"{_program}: {Secrets.Mask(message).ReplaceLineEndings(" ")}");

    /// <summary>Writes each warning once, however often the configuration is read.</summary>
    public void Warn(IEnumerable<ConfigurationProblem> warnings)
    {
        foreach (var warning in warnings.Select(w => w.ToString()).Where(_told.Add)) Tell($"warning: {warning}");
    }

    public void Dispose()
    {
        Running.Value = null;
        foreach (var signal in _signals) signal.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        Stop();
    }

    /// <summary>Forwards the stop to a host, even one created after the signal arrived.</summary>
    internal sealed class Link(HostRun run, IHostApplicationLifetime lifetime) : IHostedLifecycleService, IDisposable
    {
        private CancellationTokenRegistration _stop;

        public Task StartingAsync(CancellationToken cancellationToken)
        {
            _stop = run.Stopping.Register(lifetime.StopApplication);
            return Task.CompletedTask;
        }

        public Task StartedAsync(CancellationToken cancellationToken)
        {
            run.HasStarted = true;
            return Task.CompletedTask;
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => _stop.Dispose();
    }
}
