namespace ActiveActive.Conformance;

/// <summary>
/// The last-resort timeout for an event that must happen. It only turns a hang into a failure, and is far longer than the busiest machine
/// needs.
/// </summary>
internal static class LastResort
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
}
