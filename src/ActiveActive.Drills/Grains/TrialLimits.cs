namespace ActiveActive.Drills.Grains;

/// <summary>Limits of the grains used by drills and tests.</summary>
internal static class TrialLimits
{
    /// <summary>Maximum size of a set.</summary>
    public const int SetItems = 10_000;

    /// <summary>Largest change of a counter, either way.</summary>
    public const long Delta = 1_000_000_000;
}
