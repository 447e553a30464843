using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace ActiveActive.Arbitration;

/// <summary>
/// Orleans throws one exception at all calls of a silo that wait for a failed activation. Each throw lengthens its stack trace, which is
/// written out for each call, so the later ones of a burst would time out. Thread-safe.
/// </summary>
internal sealed class SharedExceptions
{
    private readonly ConditionalWeakTable<Exception, ExceptionDispatchInfo> _firstThrows = [];

    /// <summary>Takes an exception that was caught before back to the trace that it had then.</summary>
    public void Rewind(Exception error)
    {
        try
        {
            if (_firstThrows.TryGetValue(error, out var first)) first.Throw();
            _firstThrows.TryAdd(error, ExceptionDispatchInfo.Capture(error));
        }
        catch (Exception again) when (again == error)
        {
            // Only a throw restores a trace.
        }
    }
}
