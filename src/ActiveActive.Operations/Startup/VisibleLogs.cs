using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>
/// Passes every message and exception of a host's log through <see cref="VisibleText"/>, for all providers: they quote callers and
/// operators. The structured values stay as they are.
/// </summary>
internal sealed class VisibleLogs(ILoggerFactory loggers) : ILoggerFactory
{
    /// <summary>Wraps the registered logger factory, once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(s => typeof(VisibleLogs).Equals(s.ServiceKey))) return;
        var (inner, key) = (services.Last(s => s.ServiceType == typeof(ILoggerFactory) && !s.IsKeyedService), typeof(VisibleLogs));
        services.Remove(inner);
        if (inner.ImplementationType is { } type) services.AddKeyedSingleton(typeof(ILoggerFactory), key, type);
        else if (inner.ImplementationFactory is { } make) services.AddKeyedSingleton(typeof(ILoggerFactory), key, (from, _) => make(from));
        else services.AddKeyedSingleton(typeof(ILoggerFactory), key, inner.ImplementationInstance!);
        services.AddSingleton<ILoggerFactory>(provider => new VisibleLogs(provider.GetRequiredKeyedService<ILoggerFactory>(key)));
    }

    public ILogger CreateLogger(string categoryName) => new Writer(loggers.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The container disposes the wrapped factory.
    }

    private sealed class Writer(ILogger log) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!log.IsEnabled(logLevel)) return;
            var shown = exception?.ToString() is { } text && VisibleText.Of(text) != text ? new VisibleException(exception) : exception;
            log.Log(logLevel, eventId, state, shown, (values, _) => VisibleText.Of(formatter(values, exception) ?? ""));
        }
    }

    /// <summary>Stands in for an exception whose text is not safe to show.</summary>
    private sealed class VisibleException(Exception original) : Exception(VisibleText.Of(original.Message))
    {
        public override string? StackTrace => original.StackTrace;

        public override string ToString() => VisibleText.Of(original.ToString());
    }
}
