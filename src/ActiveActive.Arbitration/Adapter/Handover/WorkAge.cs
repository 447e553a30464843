using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// When the work that a call belongs to began: a call of a strong grain, a transaction or a reminder's tick. A leaving group serves the
/// work that began before its departure, and makes later work wait.
/// </summary>
/// <remarks>
/// <para>So a group waits only for groups whose departure began before its own, or for a busy grain. Wall clocks are compared here, but no
/// safety rests on it: a wrong one makes a handover take its whole time limit.</para>
/// <para>Carrying an age costs a short call a third, so a grain's calls have one only while its group is about to leave. For those that it
/// made before, see <see cref="Protocol.Ownership.CallFacts.MayBeEarlier"/>.</para>
/// </remarks>
internal static class WorkAge
{
    private const string Key = "aa.strong.began";

    /// <summary>Makes the calls that follow part of work that began at a time, unless they are part of older work.</summary>
    /// <param name="began">In ticks of UTC.</param>
    public static void Note(long began)
    {
        if (RequestContext.Get(Key) is not long known || began < known) RequestContext.Set(Key, began);
    }

    /// <summary>Says that a grain waits for the calls that follow, where their source does not.</summary>
    public static void NoteGrain() => Note(long.MaxValue);

    public static void Forget() => RequestContext.Remove(Key);

    /// <summary>Says that whatever made the calls that follow has ended without them.</summary>
    public static void NoteOutlived()
    {
        if (RequestContext.Get(Key) is long) RequestContext.Set(Key, long.MaxValue);
    }

    /// <summary>What stands for the age of a call that has none: it is later work, if a grain has made it.</summary>
    public static long? OfUnaged(GrainId? source, StrongActivations activations) =>
        source is not { } sender || sender.IsClient() ? null : activations.Has(sender.Type) ? long.MaxValue - 1 : long.MaxValue;

    /// <summary>The age of the running call; null if nothing is known to wait for it.</summary>
    public static long? Of(IInvokable request) => request is TransactionRequestBase { TransactionInfo: { } attempt }
        ? Math.Min(attempt.Priority.Ticks, RequestContext.Get(Key) as long? ?? long.MaxValue)
        : RequestContext.Get(Key) as long?;
}
