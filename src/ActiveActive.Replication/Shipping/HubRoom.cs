namespace ActiveActive.Replication;

/// <summary>
/// The hub's message size limit, learned from its refusals. Packs are sized to fit, and a message that can never fit is not retried forever
/// while the rest waits. Decides only; not thread-safe.
/// </summary>
internal sealed class HubRoom
{
    /// <summary>Fits every hub: with overhead, below the 256 KB of the Azure Event Hubs basic tier.</summary>
    public const int UsualPack = 240 << 10;

    /// <summary>After this the hub is tried again; its limit may have been raised.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    private int _refused = int.MaxValue;
    private DateTimeOffset _until;

    /// <summary>Maximum pack size.</summary>
    public int PackBytes => Math.Min(UsualPack, _refused / 2);

    /// <summary>Whether the hub may take a message of this size.</summary>
    public bool Fits(int bytes) => bytes < _refused;

    /// <summary>The hub has refused messages because one of them was too large.</summary>
    /// <param name="largest">Size of the largest: whichever one was refused, this one would be too.</param>
    /// <param name="now">The time.</param>
    public void OnRefused(int largest, DateTimeOffset now) => (_refused, _until) = (Math.Min(_refused, largest), now + Remembered);

    /// <summary>Expires an old limit.</summary>
    public void Pass(DateTimeOffset now)
    {
        if (_refused != int.MaxValue && now >= _until) _refused = int.MaxValue;
    }
}
