using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace ActiveActive.Operations;

/// <summary>
/// Writes console log lines the same in every locale. The formatters use the thread's culture for dates, which in an application hosting a
/// silo may give the year 1405.
/// </summary>
[ProviderAlias("Console")] // its levels are set under the name that everybody knows
internal sealed class InvariantConsole(ILoggerProvider console) : ILoggerProvider, ISupportExternalScope
{
    /// <summary>Replaces the registered console logger.</summary>
    public static void Replace(IServiceCollection services)
    {
        var console = services.Single(
            s => s.ServiceType == typeof(ILoggerProvider) && s.ImplementationType == typeof(ConsoleLoggerProvider));
        services.Remove(console);
        services.AddSingleton<ILoggerProvider>(
            provider => new InvariantConsole(ActivatorUtilities.CreateInstance<ConsoleLoggerProvider>(provider)));
    }

    public ILogger CreateLogger(string categoryName) => new Writer(console.CreateLogger(categoryName));

    public void SetScopeProvider(IExternalScopeProvider scopeProvider) =>
        (console as ISupportExternalScope)?.SetScopeProvider(scopeProvider);

    public void Dispose() => console.Dispose();

    private sealed class Writer(ILogger console) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => console.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => console.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var culture = CultureInfo.CurrentCulture;
            if (ReferenceEquals(culture, CultureInfo.InvariantCulture))
            {
                console.Log(logLevel, eventId, state, exception, formatter);
                return;
            }

            // The line is formatted when the call returns; only the output is deferred.
            CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
            try
            {
                console.Log(logLevel, eventId, state, exception, formatter);
            }
            finally
            {
                CultureInfo.CurrentCulture = culture;
            }
        }
    }
}
