namespace ActiveActive.Traffic;

/// <summary>Derives one site's health from observations. Only counts: no clock, no I/O. Not for concurrent use.</summary>
/// <remarks>
/// <para>Hysteresis: it takes several failures in a row to go down and several probes in a row to come up, so that a site at the edge does
/// not flap with every observation.</para>
/// <para>Failed calls speed up the verdict but never decide it: an unanswered call may be due to one slow grain, and a hung grain must not
/// take its site down. While calls fail, a single failed probe is enough.</para>
/// </remarks>
internal sealed class SiteHealthMachine(SiteHealthOptions options)
{
    private int _failures;
    private int _successes;
    private long _lastAnswered = -1;

    /// <summary>The verdict so far.</summary>
    public SiteHealth Health { get; private set; } = SiteHealth.Unknown;

    /// <summary>True if a successful call would reset any failures. May be read at any time.</summary>
    public bool HasFailures => Volatile.Read(ref _failures) > 0;

    /// <summary>A probe was answered.</summary>
    /// <param name="number">Its number; probes may come back out of order.</param>
    /// <returns>True when the verdict changed.</returns>
    public bool ProbeSucceeded(long number)
    {
        _lastAnswered = Math.Max(_lastAnswered, number);
        _failures = 0;
        _successes++;
        return (_successes >= options.SuccessesToUp || Health == SiteHealth.Unknown) && Become(SiteHealth.Up);
    }

    /// <summary>A probe failed or timed out. Ignored if it was sent before one that was answered.</summary>
    public bool ProbeFailed(long number) => number > _lastAnswered && Failed(options.FailuresToDown);

    /// <summary>The cluster could not be connected to.</summary>
    public bool ConnectFailed() => Failed(options.FailuresToDown);

    /// <summary>A call got a response of any kind.</summary>
    public bool CallAnswered()
    {
        if (Health != SiteHealth.Down) _failures = 0;
        return false;
    }

    /// <summary>A call was sent and not answered.</summary>
    public bool CallNotAnswered() => Health != SiteHealth.Down && Failed(options.FailuresToDown - 1);

    /// <summary>The last connection to the cluster was lost: nothing can reach it, so there is nothing to count.</summary>
    public bool Disconnected()
    {
        _failures = options.FailuresToDown;
        return Failed(options.FailuresToDown);
    }

    private bool Failed(int most)
    {
        _successes = 0;
        if (_failures < most) _failures++;
        return _failures >= options.FailuresToDown && Become(SiteHealth.Down);
    }

    private bool Become(SiteHealth health)
    {
        if (Health == health) return false;
        Health = health;
        return true;
    }
}

/// <summary>When a site counts as up or down.</summary>
public sealed class SiteHealthOptions
{
    /// <summary>Time between two probes of a site. Default 500 ms; 50 ms to 60 s.</summary>
    public TimeSpan ProbePeriod { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Longest wait for a probe's answer. Default 1 s; 50 ms to 60 s.</summary>
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Consecutive failures, of probes and calls together, that mark a site down. Default 4; 1 to 1,000.</summary>
    /// <remarks>Probes rotate over the silos: one frozen silo of three must not take its site down, so 1 or 2 is too few.</remarks>
    public int FailuresToDown { get; set; } = 4;

    /// <summary>
    /// Consecutive successful probes that mark a site up again. Default 2; 1 to 1,000. Calls do not count: a down site gets none except in
    /// panic mode.
    /// </summary>
    public int SuccessesToUp { get; set; } = 2;
}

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
