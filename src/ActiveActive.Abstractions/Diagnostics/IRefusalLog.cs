using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Hears of refusals where they happen: a grain may catch one, and then no caller can tell.</summary>
internal interface IRefusalLog
{
    /// <summary>Tells the log of a grain's silo, if it keeps one.</summary>
    static void Tell(IGrainContext grain, ActiveActiveException refusal)
    {
        try
        {
            (grain.ActivationServices.GetService(typeof(IRefusalLog)) as IRefusalLog)?.Add(grain.GrainId, refusal);
        }
        catch (ObjectDisposedException)
        {
            // Leftover code of an activation that has ended.
        }
    }

    /// <summary>Keeps it if it is about a limit or about stored data. Thread-safe.</summary>
    void Add(GrainId grain, ActiveActiveException refusal);

    /// <summary>The same for what has failed a call, unless it has been told.</summary>
    void OnEscaped(GrainId grain, Exception error);
}
