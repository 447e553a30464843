using System.ComponentModel;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// What one site knows about one partition of another site's events: how far they are applied, and whether any are missing.
/// </summary>
/// <remarks>Events are fed in log order. They are never discarded by number or offset, only by the delta's dots; duplicates and old events
/// pass silently. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PartitionInbox
{
    /// <summary>
    /// Maximum incarnations remembered. An event from a forgotten one counts as a gap, which only costs a state transfer.
    /// </summary>
    public const int MaxChains = 8;

    private readonly List<ShipChain> _chains;

    /// <summary>Continues from a checkpoint.</summary>
    /// <param name="stored">What was stored; null when nothing was.</param>
    public PartitionInbox(InboxCheckpoint? stored)
    {
        _chains = stored is null ? [] : [.. stored.Chains];
        (Hub, Offset) = (stored?.Hub ?? "", stored?.Offset ?? -1);
    }

    /// <summary>Identity of the hub that <see cref="Offset"/> counts in; empty before the first event.</summary>
    public string Hub { get; private set; }

    /// <summary>Last offset applied with everything before it; -1 when none is.</summary>
    public long Offset { get; private set; }

    /// <summary>Records an event.</summary>
    /// <param name="incarnation">Incarnation of the store it was shipped from.</param>
    /// <param name="number">Its ship number.</param>
    /// <returns>True if an earlier event is missing here: the partition's state must be requested.</returns>
    public bool Meet(string incarnation, ShipNumber number)
    {
        var at = _chains.FindIndex(c => c.Incarnation == incarnation);
        var highest = at < 0 ? 0 : _chains[at].Number;
        if (at >= 0)
        {
            _chains[at] = new ShipChain(incarnation, Math.Max(highest, number.Number));
        }
        else
        {
            if (_chains.Count == MaxChains) _chains.RemoveAt(0);
            _chains.Add(new ShipChain(incarnation, number.Number));
        }

        return number.After > highest;
    }

    /// <summary>Everything up to an offset is applied or durably parked.</summary>
    /// <returns>The checkpoint to be stored.</returns>
    public InboxCheckpoint Advance(string hub, long offset)
    {
        if (hub != Hub) (Hub, Offset) = (hub, offset);
        else Offset = Math.Max(Offset, offset);
        return new InboxCheckpoint(Hub, Offset, [.. _chains]);
    }

    /// <summary>Highest applied number of an incarnation; 0 if none.</summary>
    public long Highest(string incarnation) => _chains.Find(c => c.Incarnation == incarnation).Number;
}

/// <summary>How far one partition of another site's hub is applied here.</summary>
/// <param name="Hub">Identity of the hub's present life.</param>
/// <param name="Offset">Last offset that is applied or durably parked, with everything before it; -1 when none is.</param>
/// <param name="Chains">Highest ship number applied, by the incarnation of the store it was shipped from; the newest last, at most
/// <see cref="PartitionInbox.MaxChains"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboxCheckpoint(string Hub, long Offset, IReadOnlyList<ShipChain> Chains);

/// <summary>The highest number applied of what was shipped under one incarnation.</summary>
/// <param name="Incarnation">Incarnation of the origin's store.</param>
/// <param name="Number">Highest number applied.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShipChain(string Incarnation, long Number);
