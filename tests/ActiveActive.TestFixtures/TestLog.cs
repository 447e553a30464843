using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Tests;

/// <summary>The last lines that were logged in a test: to be looked at, or shown when it fails. Safe for concurrent use.</summary>
/// <param name="most">How many lines are kept.</param>
internal sealed class TestLog(int most = int.MaxValue) : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    /// <summary>The lines, with the whole exception of each.</summary>
    public IReadOnlyCollection<string> Lines => _lines;

    /// <summary>A provider for one of several sources, whose lines get its name.</summary>
    public ILoggerProvider Of(string who) => new Voice(this, who);

    /// <summary>Takes what a class says.</summary>
    public ILogger<T> For<T>() => new Logger<T>(this);

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("a test reads what is logged here.");

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Add($"{formatter(state, exception)} {exception}".TrimEnd());

    public override string ToString() => string.Join(Environment.NewLine, _lines);

    public void Dispose()
    {
        // What was said stays.
    }

    private void Add(string line)
    {
        _lines.Enqueue(line);
        while (_lines.Count > most) _lines.TryDequeue(out _);
    }

    private sealed class Voice(TestLog log, string who) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Add($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {who}: {formatter(state, exception)} {exception?.Message}");

        public void Dispose()
        {
        }
    }
}
