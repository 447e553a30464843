namespace ActiveActive;

/// <summary>
/// The ambient values of one caller: its request context, trace and culture. Changes of many callers share one write, which runs in the
/// context of whoever started it; each caller's function must see its own.
/// </summary>
internal readonly struct CapturedContext : IDisposable
{
    private readonly ExecutionContext _context;

    private CapturedContext(ExecutionContext context) => _context = context;

    /// <summary>The running code's context, even if it has stopped that from flowing.</summary>
    public static CapturedContext Capture()
    {
        if (ExecutionContext.Capture() is { } flowing) return new(flowing);
        ExecutionContext.RestoreFlow();
        var context = ExecutionContext.Capture()!;
        _ = ExecutionContext.SuppressFlow();
        return new(context);
    }

    /// <summary>Switches this thread to the context. Do not await before disposing of the result, which switches back.</summary>
    public CapturedContext Enter()
    {
        var before = Capture();
        ExecutionContext.Restore(_context);
        return before;
    }

    /// <summary>Switches this thread back to the context.</summary>
    public void Dispose() => ExecutionContext.Restore(_context);
}
