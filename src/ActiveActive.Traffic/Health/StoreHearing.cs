namespace ActiveActive.Traffic;

/// <summary>Whether a site's store accepts writes, as its silos report in turn. Pure: no clock, no I/O. Not for concurrent use.</summary>
/// <remarks>Two consecutive reports must agree: a single silo may have lost its own connection to the store. Silos apply their own
/// hysteresis.</remarks>
internal sealed class StoreHearing
{
    private const int InARow = 2;

    private int _others;

    /// <summary>What is wrong with it; null while it accepts writes, and before any report.</summary>
    public UnwellStore? Trouble { get; private set; }

    /// <summary>Records a silo's report.</summary>
    /// <param name="trouble">What is wrong with it; null when it takes writes.</param>
    /// <returns>Whether the verdict changed.</returns>
    public bool Told(UnwellStore? trouble)
    {
        if (trouble?.What == Trouble?.What)
        {
            _others = 0;
            return false;
        }

        if (++_others < InARow) return false;
        (_others, Trouble) = (0, trouble);
        return true;
    }
}

/// <summary>What is wrong with a site's store.</summary>
/// <param name="What">Completes a sentence whose subject is the store.</param>
/// <param name="Remedy">What to do.</param>
/// <param name="Since">Since when.</param>
internal sealed record UnwellStore(string What, string Remedy, DateTimeOffset Since)
{
    /// <summary>Whether it accepts writes again, but has failed too often to be trusted yet.</summary>
    public bool IsReturning { get; init; }
}
