namespace ActiveActive.Drills.Clients;

/// <summary>
/// Sends single attempts to a client's gateway. If that does not respond, it uses another for a while, as DNS or a load balancer would.
/// Never retries on its own, so the history records each attempt's response.
/// </summary>
/// <param name="http">The HTTP client, with any headers the gateways require.</param>
/// <param name="gateways">Gateway addresses: the client's own first, then its fallbacks.</param>
/// <param name="home">Site of the client.</param>
/// <param name="time">The clock.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class TestCaller(HttpClient http, IReadOnlyList<string> gateways, string home, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AwayFor = TimeSpan.FromSeconds(2);
    private readonly long _origin = time.GetTimestamp();

    /// <summary>Until when each gateway counts as down.</summary>
    private readonly long[] _awayUntil = new long[gateways.Count];

    /// <summary>The site of the client.</summary>
    public string Home => home;

    /// <summary>Makes one attempt.</summary>
    public async Task<GatewayReply> SendAsync(GatewayCall call, CancellationToken cancellationToken)
    {
        var gateway = Choose();
        var reply = await call.SendAsync(http, gateways[gateway], Patience, cancellationToken);
        if (reply.Status == 0) Leave(gateway);
        return reply;
    }

    /// <summary>The first gateway that is not down; if all are, the one down longest.</summary>
    private int Choose()
    {
        var (now, best) = (time.GetElapsedTime(_origin).Ticks, 0);
        for (var i = 0; i < _awayUntil.Length; i++)
        {
            if (Interlocked.Read(ref _awayUntil[i]) <= now) return i;
            if (Interlocked.Read(ref _awayUntil[i]) < Interlocked.Read(ref _awayUntil[best])) best = i;
        }

        return best;
    }

    private void Leave(int gateway) => Interlocked.Exchange(ref _awayUntil[gateway], (time.GetElapsedTime(_origin) + AwayFor).Ticks);
}
