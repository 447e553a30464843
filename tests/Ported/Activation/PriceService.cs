namespace Ported;

/// <summary>What the price service does.</summary>
public enum PriceServiceMode
{
    /// <summary>It answers.</summary>
    Answers,

    /// <summary>It refuses.</summary>
    Fails,

    /// <summary>Accepts the request and hangs until the mode changes.</summary>
    Hangs,

    /// <summary>Nobody has registered it, so that grains that ask for it cannot be constructed.</summary>
    Missing,
}

/// <summary>
/// An external service that <see cref="QuoteGrain"/> calls during activation. Its mode is set per silo, so that activation can fail in one
/// site and succeed in the other.
/// </summary>
internal static class PriceService
{
    private static readonly Lock Gate = new();
    private static TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private static PriceServiceMode _mode;
    private static int _asked;

    /// <summary>How often an activation needed it since the silo started.</summary>
    public static int Asked => Volatile.Read(ref _asked);

    /// <summary>What it does now.</summary>
    public static PriceServiceMode Mode
    {
        get
        {
            lock (Gate) return _mode;
        }

        set
        {
            TaskCompletionSource changed;
            lock (Gate)
            {
                _mode = value;
                (changed, _changed) = (_changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
            }

            changed.SetResult();
        }
    }

    /// <summary>Called where a grain is constructed.</summary>
    public static void Require()
    {
        Interlocked.Increment(ref _asked);
        if (Mode == PriceServiceMode.Missing)
            throw new InvalidOperationException("No service for type 'Ported.IPriceService' has been registered.");
    }

    /// <summary>Requests a price. Like much application code, it cannot be cancelled.</summary>
    public static async Task AskAsync()
    {
        while (true)
        {
            Task changed;
            lock (Gate)
            {
                if (_mode == PriceServiceMode.Fails) throw new HttpRequestException("the price service does not answer");
                if (_mode != PriceServiceMode.Hangs) return;
                changed = _changed.Task;
            }

            await changed;
        }
    }
}
