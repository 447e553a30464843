namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    /// <summary>Says that everything of a life up to a dot is being sent to the hub.</summary>
    public void OnShipping(string life, long to)
    {
        if (_life is not null && _lifeName == life) _underWay = to;
    }

    /// <summary>
    /// Says that everything of a life up to a dot is in the hub. The store need not know: the next write leaves it out and says so, and who
    /// reads the grain before that ships it again.
    /// </summary>
    public void OnShipped(string life, long to)
    {
        if (_life is null || _lifeName != life) return;
        _underWay = Math.Max(_underWay, to);
        // What older code wrote stays until a write has replaced it: the store may have it still.
        if (_isPendingOlder) return;
        _pending = _pending.WithShipped(to);
        if (_pending.IsEmpty) _shipment = null;
    }

    /// <summary>Drops the pending shipment if all of it is in the hub, ahead of <see cref="OnShipped"/>. From any thread.</summary>
    public void Release(string life, long to)
    {
        if (_shipment is not { } shipment || shipment.Life != life || shipment.Delta.To > to
            || Interlocked.CompareExchange(ref _shipment, null, shipment) != shipment) return;
        // A step that changes them at the same time wins, and hears of it later.
        if (shipment.Parts is { } parts) Interlocked.CompareExchange(ref _pending, parts.WithShipped(to), parts);
    }

    /// <summary>The pending shipment, and the parts that can go once it is shipped.</summary>
    private sealed record Outgoing(string Life, PendingDelta Delta, PendingParts<T>? Parts) : PendingShipment(Life, Delta);
}
