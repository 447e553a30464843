namespace ActiveActive.SiteLink;

/// <summary>Counts the calls to one peer against the link's limits, for a real connection and one in memory alike. Thread-safe.</summary>
internal sealed class CallLane(SiteLinkOptions options, SiteId peer, int mostCalls)
{
    private long _queuedBytes;
    private int _calls;

    public int Calls => Volatile.Read(ref _calls);

    public long QueuedBytes => Interlocked.Read(ref _queuedBytes);

    /// <summary>Counts a call in. It needs a <see cref="LeftQueue"/> and an <see cref="Ended"/>.</summary>
    /// <exception cref="SiteLinkException">A limit is reached, or the request is too large.</exception>
    public void Enter(int bytes, int maxPayload)
    {
        if (bytes > maxPayload)
            throw Refusal(
                SiteLinkError.PayloadTooLarge,
                $"the request has {bytes} bytes; at most {maxPayload} are allowed (SiteLink:MaxPayloadBytes of either end).");

        var size = bytes + FrameWriter.MaxOverhead;
        var fits = options.AdmitsToQueue(Interlocked.Add(ref _queuedBytes, size) - size, bytes);
        if (Interlocked.Increment(ref _calls) <= mostCalls && fits) return;

        LeftQueue(bytes);
        Ended();
        throw Refusal(SiteLinkError.Overloaded, fits
            ? $"{mostCalls} calls to site {peer} are already in flight (SiteLink:MaxCallsInFlight). Retry later."
            : $"{QueuedBytes} bytes are already queued for sending to site {peer}; the limit is {options.MaxQueuedBytes} "
                + "(SiteLink:MaxQueuedBytes). Retry later.");
    }

    public void LeftQueue(int bytes) => Interlocked.Add(ref _queuedBytes, -(bytes + FrameWriter.MaxOverhead));

    public void Ended() => Interlocked.Decrement(ref _calls);

    private SiteLinkException Refusal(SiteLinkError error, string message) => new(error, CallOutcome.NotApplied, peer, message);
}

/// <summary>The lane of <see cref="StoreTraffic"/>, and that of all other calls.</summary>
internal sealed class CallLanes(SiteLinkOptions options, SiteId peer)
{
    private readonly CallLane _stores = new(options, peer, StoreTraffic.MostCalls);
    private readonly CallLane _others = new(options, peer, SlotsOf(options) - StoreTraffic.MostCalls);

    public int Calls => _stores.Calls + _others.Calls;

    public long QueuedBytes => _stores.QueuedBytes + _others.QueuedBytes;

    /// <summary>The calls that both take together. A call's id has 16 bits for its slot.</summary>
    public static int SlotsOf(SiteLinkOptions options) => Math.Min(options.MaxCallsInFlight + StoreTraffic.MostCalls, 1 << 16);

    public CallLane Of(string handler) => StoreTraffic.Has(handler) ? _stores : _others;
}
