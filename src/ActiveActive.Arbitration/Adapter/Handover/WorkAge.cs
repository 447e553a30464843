using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// When the work that a call belongs to began: a call of a strong grain, a transaction or a reminder's tick. A leaving group serves the
/// work that began before its departure, and makes later work wait.
/// </summary>
/// <remarks>So a group waits only for groups whose departure began before its own, or for a busy grain. Wall
/// clocks are compared here, but no safety rests on it: a wrong one makes a handover take its whole time limit.</remarks>
internal static class WorkAge
{
    private const string Key = "aa.strong.began";

    /// <summary>Makes the calls that follow part of work that began at a time, unless they are part of older work.</summary>
    /// <param name="began">In ticks of UTC.</param>
    public static void Note(long began)
    {
        if (RequestContext.Get(Key) is not long known || began < known) RequestContext.Set(Key, began);
    }

    /// <summary>Says that a grain waits for the calls that follow, which their sender does not show after a redirect.</summary>
    public static void NoteGrain() => Note(long.MaxValue);

    /// <summary>Whether a grain, a transaction or a tick is known to wait for the running call.</summary>
    public static bool IsNoted => RequestContext.Get(Key) is long;

    public static void Forget() => RequestContext.Remove(Key);

    /// <summary>Says that whatever made the calls that follow has ended without them.</summary>
    public static void NoteOutlived()
    {
        if (IsNoted) RequestContext.Set(Key, long.MaxValue);
    }

    /// <summary>The age of the running call; null if nothing is known to wait for it.</summary>
    public static long? Of(IInvokable request) => request is TransactionRequestBase { TransactionInfo: { } attempt }
        ? Math.Min(attempt.Priority.Ticks, RequestContext.Get(Key) as long? ?? long.MaxValue)
        : RequestContext.Get(Key) as long?;
}
