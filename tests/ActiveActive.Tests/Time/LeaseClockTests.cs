namespace ActiveActive.Tests.Time;

/// <summary>F3: a lease also ends while its machine is suspended.</summary>
public sealed class LeaseClockTests
{
    /// <summary>On Linux both count from the machine's start, and only one leaves time out.</summary>
    [Fact]
    public void Clock_OfTheSystem_CountsAtLeastWhatTheSystemCounts()
    {
        var system = TimeProvider.System;
        var clock = LeaseClock.For(system);

        var awake = system.GetElapsedTime(0);
        var counted = clock.GetElapsedTime(0);

        Assert.Equal(OperatingSystem.IsLinux(), clock is LeaseClock);
        Assert.InRange(counted, awake, TimeSpan.FromDays(10_000));
    }

    [Fact]
    public void Clock_OfATest_IsKept()
    {
        var own = new SharedTicks(TimeProvider.System);

        Assert.Same(own, LeaseClock.For(own));
    }
}
