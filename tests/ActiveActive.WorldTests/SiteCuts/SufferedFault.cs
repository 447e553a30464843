using System.Diagnostics;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>A fault as it was made, on the machine's monotonic clock.</summary>
/// <param name="Fault">What was made.</param>
/// <param name="BeganAt">When it was in force.</param>
/// <param name="EndedAt">When its end began.</param>
/// <param name="WholeAt">When every process was ready again, every group had a live holder and both stores, and both gateways reached both
/// sites.</param>
internal sealed record SufferedFault(SiteFault Fault, long BeganAt, long EndedAt, long WholeAt)
{
    /// <summary>How long recovery took.</summary>
    public TimeSpan Repair => Stopwatch.GetElapsedTime(EndedAt, WholeAt);

    /// <summary>The longest time without an acknowledgement that began within the fault.</summary>
    /// <param name="acknowledged">When writes were acknowledged.</param>
    public TimeSpan PauseIn(IEnumerable<long> acknowledged)
    {
        var (longest, last) = (0L, BeganAt);
        foreach (var instant in acknowledged.Where(a => a > BeganAt).Order())
        {
            longest = Math.Max(longest, instant - last);
            last = instant;
            if (last >= EndedAt) break;
        }

        return Stopwatch.GetElapsedTime(0, longest);
    }
}
