namespace ActiveActive.Arbitration;

/// <summary>How a far site follows. The host validates them.</summary>
internal sealed record FarSiteOptions
{
    /// <summary>From one cut to the next.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>How long a holder puts off commits for a cut, if it is not told to go on.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Whether a city that starts goes on without the far arbiter's word.</summary>
    public bool StartsAlone { get; init; }
}
