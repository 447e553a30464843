using System.Runtime.CompilerServices;
using ActiveActive.Operations;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>Tells the silo's checkup of grains that meet a limit, or whose stored data cannot be used.</summary>
/// <remarks>States tell it of their refusals; it hears of the rest when a call, a read or a timer fails.</remarks>
internal sealed class RefusalLog(Checkup checkup) : IRefusalLog
{
    private static readonly EventWatch TooLarge = Refusals(
        "StateTooLarge", "as too large", "split the state over several grains, publish less, or raise the limit that is named");

    private static readonly EventWatch NotKept = Refusals(
        "StateNotKept", "for what a state holds", "fix the state class or the event, or raise the limit that is named");

    private static readonly EventWatch Unreadable = Refusals(
        "StateUnreadable", "for stored state that it cannot read", "run the version that wrote it; if it is damaged: activeactive repair");

    private static readonly EventWatch Overloaded = Refusals(
        "GrainOverloaded", "at a limit", "spread the load over more grains, or raise the limit that is named");

    private static readonly EventWatch TransactionLimit = Refusals(
        "TransactionLimit", "at a limit of transactions", "make the transaction smaller or shorter, or raise the limit that is named");

    private static readonly EventWatch RemoteAck = new(
        "RemoteAckMissed", (n, _) => $"got no acknowledgement from the other site for {Watches.Count(n, "write")}",
        "they are applied here; check the site link, or raise Replication:RemoteAckTimeout");

    /// <summary>A refusal passes the filter of every grain that it escapes from. The first is the one that it is about.</summary>
    private readonly ConditionalWeakTable<Exception, object?> _seen = [];

    /// <inheritdoc/>
    public void Add(GrainId grain, ActiveActiveException refusal)
    {
        if (WatchOf(refusal) is not { } watch) return;
        _seen.AddOrUpdate(refusal, null);
        // The message comes first: a key may be longer than the detail.
        checkup.Count(watch, grain.Type.ToString() ?? "", $"{refusal.Message.TrimEnd('.')} (grain {grain})");
    }

    /// <inheritdoc/>
    public void OnEscaped(GrainId grain, Exception error)
    {
        // Orleans wraps what aborts a transaction.
        var refusal = error;
        while (refusal is not null && WatchOf(refusal) is null) refusal = refusal.InnerException;
        if (refusal is ActiveActiveException known && !_seen.TryGetValue(known, out _)) Add(grain, known);
    }

    private static EventWatch Refusals(string kind, string why, string remedy) =>
        new(kind, (n, type) => $"refused {Watches.Count(n, "operation")} of {type} grains {why}", remedy);

    private static EventWatch? WatchOf(Exception error) => error switch
    {
        StateTooLargeException or StrongStateTooLargeException => TooLarge,
        StateNotKeptException or StoredStateException => NotKept,
        StateUnreadableException or SchemaTooNewException => Unreadable,
        OverloadedException => Overloaded,
        TransactionRefusedException { Reason: TransactionRefusal.TooLarge or TransactionRefusal.TooLong } => TransactionLimit,
        RemoteAcknowledgementException => RemoteAck,
        _ => null,
    };
}
