using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Replication;

/// <summary>What waits to be shipped, and how far other sites' events are applied. See <see cref="IReplicatedData"/>.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IShippingTables
{
    /// <inheritdoc cref="OutboxStore.ReadDirtyAsync"/>
    Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(int partition, int most, CancellationToken cancellationToken);

    /// <summary>Drops each pending delta that is of the life named and has no later dot. Dots and ship numbers only rise.</summary>
    /// <returns>For each mark of each request, whether nothing is pending any more.</returns>
    Task<bool[]?> MarkShippedAsync(IReadOnlyList<ShippedRequest> batch);

    Task<IReadOnlyList<InboxRecord>> ReadInboxesAsync(IReadOnlyList<InboxId> inboxes);

    /// <summary>
    /// Moves checkpoints forward, and replaces those of another hub or incarnation. Events of another incarnation than the noted
    /// <see cref="InboxNote.Peer"/> add one to what is owed.
    /// </summary>
    Task<bool> AdvanceAsync(IReadOnlyList<AdvanceRequest> batch);

    /// <returns>How often state was asked for.</returns>
    Task<long?> NoteAsync(InboxId inbox, string incarnation, InboxNote note, long number, string text, CancellationToken cancellationToken);
}

/// <param name="Partition">One of ours, or one of the hub's.</param>
/// <param name="Origin">The site that ships.</param>
/// <param name="IsOfHub">Whether it is the hub's.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct InboxId(int Partition, SiteId Origin, bool IsOfHub = false);

/// <summary>A <see cref="StoredInbox"/> as it is stored: 0 or empty for what was never written.</summary>
/// <remarks><c>Incarnation</c> is the one under which the checkpoint was made, and <c>WholeUnder</c> the last to get all state.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboxRecord(
    string Incarnation, string Hub, long Offset, string Chains, long Asked, long Answered, string WholeUnder, long Owed, long Told,
    string Received)
{
    public static InboxRecord Unwritten { get; } = new("", "", 0, "", 0, 0, "", 0, 0, "");
}

/// <summary>Keeps account of state that is to be asked of another site, and of what is owed to it.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public enum InboxNote
{
    /// <summary>State is to be asked for once more.</summary>
    Ask,

    /// <summary>The asking of this number is answered, unless a later one is. The text, if any, says what had been shipped.</summary>
    Done,

    /// <summary>The other site asks for state. The text is its store's incarnation.</summary>
    Peer,

    /// <summary>An event of the incarnation in the text was applied late.</summary>
    Owe,

    /// <summary>Debts up to this number are settled.</summary>
    Told,
}
