using Microsoft.Extensions.Logging;

namespace ActiveActive.Simulation.Sites;

/// <summary>Prints the silos' logs.</summary>
internal sealed class SiloLog : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new Category(categoryName);

    public void Dispose()
    {
    }

    private sealed class Category(string name) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) =>
            logLevel >= (name.StartsWith("ActiveActive", StringComparison.Ordinal) ? LogLevel.Information : LogLevel.Warning);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                Console.Out.WriteLine($"{TimeProvider.System.GetUtcNow():mm:ss.fff} {logLevel} {name}: "
                    + $"{formatter(state, exception)} {exception?.Message}");
        }
    }
}
