using System.Numerics;

namespace ActiveActive.Replication;

/// <summary>
/// How long a lane rests after a shipment; usually not at all. When load makes shipments much slower than they can be, a site's lanes rest
/// until the same moments, so more is sent, received and applied together, which is cheaper for all.
/// </summary>
/// <param name="least">The configured minimum (<see cref="ReplicationOptions.ShipInterval"/>).</param>
internal sealed class ShippingPace(TimeSpan least)
{
    private static readonly TimeSpan Fast = TimeSpan.FromMilliseconds(4);

    /// <summary>Cap on a measured duration: one slow shipment says little about the load, and should not delay the next.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(16);

    private TimeSpan _usual;
    private TimeSpan _fastest = TimeSpan.MaxValue;

    /// <summary>The rest after a shipment of this duration that just ended.</summary>
    public TimeSpan RestAfter(TimeSpan took, DateTimeOffset now)
    {
        if (took < _fastest) _fastest = took;
        _usual += ((took < Slow ? took : Slow) - _usual) / 8;
        // A distant hub does not mean load.
        var isBusy = _usual > Fast && _usual / 3 > _fastest;
        var rest = isBusy ? UntilNext(PeriodOf(4 * _usual), now) : TimeSpan.Zero;
        return rest > least ? rest : least;
    }

    /// <summary>A power of two, so that lanes with different paces align too.</summary>
    private static long PeriodOf(TimeSpan span) => (long)BitOperations.RoundUpToPowerOf2((ulong)span.TotalMilliseconds);

    private static TimeSpan UntilNext(long period, DateTimeOffset now) =>
        TimeSpan.FromMilliseconds(period - (now.ToUnixTimeMilliseconds() % period));
}
