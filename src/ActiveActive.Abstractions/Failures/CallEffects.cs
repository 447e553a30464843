namespace ActiveActive;

/// <summary>
/// What one grain call may have done so far. A refusal says <i>not applied</i> of one step: a write, or a call to another grain. The whole
/// call may pass that on only if it is true of everything the call did, because gateways repeat such calls. Thread-safe.
/// </summary>
/// <remarks>Writes and grain calls are counted. Anything else that a method awaits, such as its own database, cannot be seen; so a refusal
/// that invites a retry is trusted only if it comes from the first thing that the method waits for.</remarks>
internal sealed class CallEffects
{
    /// <summary>A method that catches refusals in a loop must not grow; only the last ones can still escape it.</summary>
    private const int MostRefusalsKept = 1024;

    private static readonly AsyncLocal<CallEffects?> Ambient = new();

    private List<(Exception Error, bool IsWhole)>? _refusals;
    private int _steps;
    private volatile bool _hasWaited;

    /// <summary>Those of the running call; null outside a call that may write.</summary>
    public static CallEffects? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <summary>Whether a step has been applied, may have been, or is still in flight.</summary>
    public bool MayBeApplied => Volatile.Read(ref _steps) > 0;

    /// <summary>False for a web request.</summary>
    public bool IsOfGrain { get; init; }

    /// <summary>Whether the call has been answered, so that it waits for none of the calls that it has made.</summary>
    public bool HasEnded { get; set; }

    /// <summary>Whether a grain call that it has made has timed out.</summary>
    public bool HasUnansweredCall { get; set; }

    /// <summary>Whether a refusal tells its caller to try again, here or in another site.</summary>
    public static bool InvitesRetry(Exception error) => error is ActiveActiveException
    {
        Outcome: CallOutcome.NotApplied,
        Slug: ErrorSlugs.NotOwnerReachable or ErrorSlugs.ArbiterUnreachable or ErrorSlugs.SiteUnavailable or ErrorSlugs.Overloaded
            or ErrorSlugs.TransactionAborted,
    };

    /// <summary>Records that a state refuses the running call at once.</summary>
    /// <returns>The refusal, to be thrown.</returns>
    public static TError Refuse<TError>(TError refusal) where TError : Exception
    {
        if (Current is { } effects) effects.Keep(refusal, isWhole: !effects._hasWaited);
        return refusal;
    }

    /// <summary>Counts a write that has just been started as a step of the running call.</summary>
    public static Task OfWrite(Task write) => Current is { } effects ? WatchAsync(effects.BeginStep(), write, isRead: false) : write;

    /// <summary>Judges the refusal of a read that has just been started by when it began.</summary>
    public static Task OfRead(Task read) => Current is { } effects ? WatchAsync(effects.BeginStep(), read, isRead: true) : read;

    /// <summary>The method has returned to its caller for the first time, with an unfinished task.</summary>
    public void OnWaiting() => _hasWaited = true;

    /// <summary>Begins a step. It counts as applied unless it is refused.</summary>
    public CallStep BeginStep()
    {
        Interlocked.Increment(ref _steps);
        return new(this, IsFirst: !_hasWaited);
    }

    /// <summary>A step has ended as known not applied.</summary>
    /// <param name="refusal">What it threw.</param>
    /// <param name="isWhole">Whether nothing unseen can have come before it.</param>
    public void OnRefused(Exception refusal, bool isWhole)
    {
        Interlocked.Decrement(ref _steps);
        Keep(refusal, isWhole);
    }

    /// <summary>A step's refusal reaches the method as another exception.</summary>
    public void OnRetold(Exception refusal, Exception told)
    {
        if (IsWhole(refusal) is { } isWhole) Keep(told, isWhole);
    }

    /// <summary>The failure to report in place of one that the method has thrown.</summary>
    /// <param name="thrown">What the method has thrown.</param>
    /// <param name="meant">What that says: itself, or the failure that one of Orleans' stands for.</param>
    /// <returns>Null if it is true of the whole call.</returns>
    public ActiveActiveException? Correct(Exception thrown, Exception meant)
    {
        if (meant is not ActiveActiveException { Outcome: CallOutcome.NotApplied } refusal) return null;
        var (mayBeApplied, isWhole) = (MayBeApplied, IsWhole(thrown));
        if (InvitesRetry(refusal)) return mayBeApplied || isWhole == false ? Unknown(refusal) : null;
        // What the method throws itself is its author's answer. A step's answer keeps its type, which callers catch.
        if (!mayBeApplied || isWhole is null) return null;
        return thrown == meant ? refusal.WithOutcome(CallOutcome.Unknown) : Unknown(refusal);
    }

    private static OutcomeUnknownException Unknown(ActiveActiveException refusal) => new(
        $"the call failed after a part of it may have been applied; retry with the same operation id. One step was refused: "
        + refusal.Message,
        // Callers may lack the assembly of any other.
        refusal.InnerException is null && refusal.GetType().Assembly == typeof(CallEffects).Assembly ? refusal : null);

    private static async Task WatchAsync(CallStep step, Task started, bool isRead)
    {
        try
        {
            await started;
            if (isRead) Interlocked.Decrement(ref step.Effects._steps);
        }
        catch (ActiveActiveException error)
        {
            step.OnFailed(error);
            throw;
        }
    }

    private void Keep(Exception refusal, bool isWhole)
    {
        var refusals = LazyInitializer.EnsureInitialized(ref _refusals);
        lock (refusals)
        {
            if (refusals.Count == MostRefusalsKept) refusals.RemoveAt(1); // the first is what Task.WhenAll throws
            refusals.Add((refusal, isWhole));
        }
    }

    /// <returns>Null if no step has thrown it.</returns>
    private bool? IsWhole(Exception error)
    {
        if (Volatile.Read(ref _refusals) is not { } refusals) return null;
        lock (refusals)
            return refusals.FindLastIndex(kept => kept.Error == error) is >= 0 and var at ? refusals[at].IsWhole : null;
    }

    /// <summary>A step in flight.</summary>
    /// <param name="Effects">Those of its call.</param>
    /// <param name="IsFirst">Whether the method had waited for nothing before it.</param>
    public readonly record struct CallStep(CallEffects Effects, bool IsFirst)
    {
        public void OnFailed(Exception error)
        {
            if (error is ActiveActiveException { Outcome: CallOutcome.NotApplied }) Effects.OnRefused(error, IsFirst);
        }
    }
}
