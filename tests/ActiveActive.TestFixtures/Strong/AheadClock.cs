namespace ActiveActive.Tests.Strong;

/// <summary>
/// A clock with a wrong wall time and a correct monotonic time. Unlike <c>TestClock</c>, it leaves timers to the system, and the world
/// tests can use it.
/// </summary>
internal sealed class AheadClock : TimeProvider
{
    /// <summary>By how much the wall clock is ahead.</summary>
    public TimeSpan Ahead { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
}
