namespace ActiveActive;

/// <summary>How long silence alone ends nothing (S34).</summary>
internal static class Stalls
{
    /// <summary>Orleans' three probes of 5 s. With a takeover after it, a call that has waited still ends within Orleans' 30 s.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(15);
}

/// <summary>A channel to another site, whose calls outlast a stall of their connection.</summary>
internal interface IStalledCalls
{
    /// <summary>Whether its connection has lately fallen silent without closing, and there is no other yet.</summary>
    bool IsStalled { get; }

    /// <summary>Fails the calls on silent connections now: the site is gone, and not slow.</summary>
    void Abandon();
}
