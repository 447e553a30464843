namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    /// <summary>Bytes of the state as it was last read or written.</summary>
    internal int StoredBytes => _size;

    /// <summary>Notes that a life's dots up to the given one are being sent to the hub.</summary>
    public void OnShipping(string life, long to)
    {
        if (_life is not null && _lifeName == life) _underWay = to;
    }

    /// <summary>
    /// Notes that a life's dots up to the given one are in the hub. The store need not know: the next write omits them and records that,
    /// and anyone who reads the grain earlier ships them again.
    /// </summary>
    public void OnShipped(string life, long to)
    {
        if (_life is null || _lifeName != life) return;
        _underWay = Math.Max(_underWay, to);
        // A delta written by older code stays until a write replaces it: the store may still have it.
        if (_isPendingOlder) return;
        _pending = _pending.WithShipped(to);
        if (_pending.IsEmpty) _shipment = null;
    }

    /// <summary>Drops the pending shipment if all of it is in the hub, ahead of <see cref="OnShipped"/>. From any thread.</summary>
    public void Release(string life, long to)
    {
        if (_shipment is not { } shipment || shipment.Life != life || shipment.Delta.To > to
            || Interlocked.CompareExchange(ref _shipment, null, shipment) != shipment) return;
        // A concurrent step that changes them wins, and is notified later.
        if (shipment.Parts is { } parts) Interlocked.CompareExchange(ref _pending, parts.WithShipped(to), parts);
    }

    /// <summary>The pending shipment, and the parts that can go once it is shipped.</summary>
    private sealed record Outgoing(string Life, PendingDelta Delta, PendingParts<T>? Parts) : PendingShipment(Life, Delta);
}
