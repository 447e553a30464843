using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Testing;

/// <summary>A silo declared dead by its cluster exits its process, which here is the test's. So stop only the silo.</summary>
internal sealed partial class FatalErrors(Action end, ILogger<FatalErrors> logger) : IFatalErrorHandler
{
    /// <inheritdoc/>
    public bool IsUnexpected(Exception exception) => true;

    /// <inheritdoc/>
    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogEnded(logger, exception, context);
        end();
    }

    [LoggerMessage(1, LogLevel.Error, "The silo ends as its process would: {Context}")]
    private static partial void LogEnded(ILogger logger, Exception? error, string? context);
}
