using System.ComponentModel;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Makes ownership safe again after the arbiter may have lost its latest changes: its epochs and in-sync sets cannot be trusted, so the
/// stores must be consulted.
/// </summary>
/// <remarks>
/// <para>The order makes it safe. First, close every group under an epoch above any ever issued, with a set that contains no store, so
/// nobody can take it. Then end every session, so no holder can renew, and wait out the longest lease. Then fence both stores under that
/// epoch, which freezes their logs. Only then compare the logs, and open each group for the store that has everything.</para>
/// <para>Any step may be repeated, and the whole repair restarted.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipRepair
{
    /// <summary>How far an epoch is raised above the highest seen: far more changes than an arbiter can have lost.</summary>
    public const long Leap = 1_000;

    /// <summary>An incarnation that no store ever has.</summary>
    public const string NoIncarnation = "?";

    /// <summary>Whether the record says that nobody may take the group until an operator has opened it.</summary>
    public static bool IsClosed(GroupRecord record) => record.InSync.All(m => m.StoreIncarnation == NoIncarnation);

    /// <summary>Closes a group, and keeps the record as it was in a note.</summary>
    /// <param name="group">The group.</param>
    /// <param name="current">Its entry as just read.</param>
    /// <param name="highestFence">The group's highest fence epoch at any store: the arbiter may have forgotten issuing it.</param>
    /// <param name="by">Who does it.</param>
    /// <param name="reason">Why.</param>
    /// <param name="at">When.</param>
    public static ArbiterTransaction Close(
        GroupId group, ArbiterEntry current, Epoch highestFence, string by, string reason, DateTimeOffset at)
    {
        var record = OwnershipRecords.DecodeGroup(current.Value.Span);
        var epoch = new Epoch(Math.Max(record.Epoch.Value, highestFence.Value) + Leap);
        var closed = record.With(
            [.. record.InSync.Select(m => m with { StoreIncarnation = NoIncarnation })]) with
        { Epoch = epoch, Holder = null };
        return ArbiterTransaction.Empty
            .Put(current.Key, current.Revision, OwnershipRecords.Encode(closed))
            .Put(OwnershipKeys.Audit(group, epoch), ArbiterRevision.Absent,
                OwnershipRecords.Encode(new ForcedTakeOverNote(by, reason, record, at)));
    }

    /// <summary>Ends a session: its owner can never renew again.</summary>
    /// <param name="current">Its entry as just read.</param>
    /// <returns>Null when it has ended already.</returns>
    public static ArbiterTransaction? End(ArbiterEntry current)
    {
        var session = OwnershipRecords.DecodeSession(current.Value.Span);
        return session.IsTombstone
            ? null
            : ArbiterTransaction.Empty.Put(current.Key, current.Revision, OwnershipRecords.Encode(session with { IsTombstone = true }));
    }

    /// <summary>
    /// Opens a closed group for the stores that have everything, under the epoch at which it was closed: the next holder's is above every
    /// fence.
    /// </summary>
    /// <param name="current">Its entry as just read.</param>
    /// <param name="closedAt">The epoch at which it was closed and both stores were fenced.</param>
    /// <param name="stores">The stores that have everything.</param>
    /// <exception cref="InvalidOperationException">It is not closed at that epoch: someone else is working on it.</exception>
    public static ArbiterTransaction Open(ArbiterEntry current, Epoch closedAt, IReadOnlyList<InSyncMember> stores)
    {
        ArgumentOutOfRangeException.ThrowIfZero(stores.Count);
        var record = OwnershipRecords.DecodeGroup(current.Value.Span);
        if (record.Epoch != closedAt || !IsClosed(record))
            throw new InvalidOperationException($"{current.Key} is {record}, not closed at {closedAt}: another operator is changing it.");
        return ArbiterTransaction.Empty.Put(current.Key, current.Revision, OwnershipRecords.Encode(record.With(stores)));
    }

    /// <summary>Which stores a group may be opened for.</summary>
    /// <param name="difference">How the first store's log compares to the second's.</param>
    /// <param name="first">The first store.</param>
    /// <param name="second">The second.</param>
    /// <returns>Empty when a person has to decide, by a forced take-over: something acknowledged may be lost either way.</returns>
    public static IReadOnlyList<InSyncMember> StoresWithEverything(LogDifference difference, InSyncMember first, InSyncMember second) =>
        difference switch
        {
            LogDifference.None => [first, second],
            LogDifference.FirstHasMore => [first],
            LogDifference.SecondHasMore => [second],
            _ => [],
        };

    /// <summary>The same for any number of stores: those whose log contains every other.</summary>
    /// <param name="stores">Every site's store, with its log; null if it has none.</param>
    internal static IReadOnlyList<InSyncMember> StoresWithEverything(IReadOnlyList<(InSyncMember Store, LogCopy? Log)> stores) =>
    [
        .. stores.Where(one => one.Log is not null && stores.All(other =>
            other.Store == one.Store || Compare(one.Log, other.Log) is LogDifference.None or LogDifference.FirstHasMore))
            .Select(one => one.Store),
    ];

    internal static LogDifference Compare(LogCopy? first, LogCopy? second) =>
        first is null || second is null ? LogDifference.Unclear : LogComparison.Compare(first, second);
}
