using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Reminders;

/// <summary>The rules that a simulated silo follows; <see cref="Real"/> are the product's.</summary>
internal sealed record BeatRules(
    Func<StrongReminder, long, StrongReminder> Adopt, Func<StrongReminder, long, long, StrongReminder> Ticked)
{
    public static BeatRules Real { get; } = new(ReminderBeat.Adopt, (reminder, began, _) => ReminderBeat.Ticked(reminder, began));
}

/// <summary>
/// Simulates a one-minute reminder in two sites with different clocks: handovers, periods without an owner, slow ticks, and clock jumps in
/// both directions. A seed determines the run.
/// </summary>
internal sealed class BeatSimulation(BeatRules rules, int seed, bool areClocksWrong)
{
    private const long Second = 1_000;
    private const long Period = 60 * Second;
    private const long Skew = 20 * Second;
    private const long Start = 1_700_000_000_000;

    private readonly Random _chance = new(seed);
    private readonly long[] _ahead = new long[2];
    private readonly List<(long At, long Place, bool IsLate)> _ticks = [];
    private long _now = Start;

    /// <summary>Since when the reminder has been served without a break, and on one clock if clocks are skewed.</summary>
    private long _calmSince = Start;
    private ClockChanges _sinceTick;

    /// <summary>Runs an hour and a half.</summary>
    /// <returns>What was not as promised; null when all was.</returns>
    public string? Run()
    {
        _ahead[1] = areClocksWrong ? _chance.NextInt64(-5 * Period, 5 * Period) : _chance.NextInt64(-Skew, Skew);
        var holder = _chance.Next(2);
        var kept = new StrongReminder(Clock(holder) + (30 * Second), Period, 30 * Second);
        while (_now < Start + (90 * Period))
        {
            _now += Second;
            if (_chance.Next(200) == 0)
            {
                // Handed over, to the other site or after a restart to the same; sometimes nobody serves for minutes.
                if (_chance.Next(3) == 0)
                {
                    _now += _chance.NextInt64(8 * Period);
                    _calmSince = _now;
                }

                holder = _chance.Next(2);
                if (areClocksWrong) (_calmSince, _sinceTick) = (_now, ClockChanges.Any);
                kept = rules.Adopt(kept, Clock(holder));
            }

            if (areClocksWrong && _chance.Next(600) == 0)
            {
                var (before, after) = (_ahead[holder], _chance.NextInt64(-5 * Period, 5 * Period));
                _ahead[holder] = after;
                _calmSince = _now;
                if (after > before) _sinceTick = ClockChanges.Any;
                else if (_sinceTick == ClockChanges.None) _sinceTick = ClockChanges.SetBack;
                if (after < before) kept = rules.Adopt(kept, Clock(holder));
            }

            if (kept.DueAt > Clock(holder))
            {
                if (_now - Math.Max(_calmSince, _ticks.Count == 0 ? 0 : _ticks[^1].At) > (2 * Period) + (2 * Skew) + Second)
                    return Told("was silent");
                continue;
            }

            var began = Clock(holder);
            _ticks.Add((_now, kept.DueAt, began >= kept.DueAt + (2 * Second)));
            if (Judge() is { } problem) return Told(problem);
            _sinceTick = ClockChanges.None;
            _now += _chance.Next(10) == 0 ? _chance.NextInt64(2 * Period) : _chance.NextInt64(3 * Second);
            kept = rules.Ticked(kept, began, Clock(holder));
        }

        return null;
    }

    private long Clock(int site) => _now + _ahead[site];

    private string? Judge()
    {
        var (at, place, _) = _ticks[^1];
        if (_ticks.Count < 2) return null;
        // After a late tick, the next comes in less than a period, whatever the clocks do.
        if (areClocksWrong) return !_ticks[^2].IsLate && _sinceTick == ClockChanges.SetBack && at - _ticks[^2].At < Period - (2 * Second)
            ? "came twice in a period when a clock was set back" : null;
        if (place <= _ticks[^2].Place) return "came twice for one period";
        if ((place - _ticks[0].Place) % Period != 0) return "lost its beat";
        return _ticks.Count > 2 && at - _ticks[^3].At < Period - (2 * Skew) - Second ? "came for each period that was missed" : null;
    }

    private string Told(string problem) =>
        $"seed {seed}: {problem} after {string.Join(", ", _ticks.TakeLast(4).Select(t => $"{(t.At - Start) / Second} s"))}";

    private enum ClockChanges
    {
        None,
        SetBack,
        Any,
    }
}
