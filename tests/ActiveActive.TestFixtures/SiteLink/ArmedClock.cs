using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.SiteLink;

/// <summary>
/// A fake clock that reports each new timer and its duration, so that a test advances time only after the wait is armed.
/// </summary>
internal sealed class ArmedClock : FakeTimeProvider
{
    private readonly Channel<TimeSpan> _armed = Channel.CreateUnbounded<TimeSpan>();

    public ArmedClock() : base(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))
    {
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        if (dueTime != Timeout.InfiniteTimeSpan) _armed.Writer.TryWrite(dueTime);
        return timer;
    }

    /// <summary>Completes once per armed timer of at most this duration.</summary>
    public async Task ArmedAsync(TimeSpan longest)
    {
        try
        {
            while (await _armed.Reader.ReadAsync().AsTask().WaitAsync(LastResort.Limit) > longest)
            {
                // Somebody else's.
            }
        }
        catch (TimeoutException)
        {
            throw new TimeoutException("nobody began to wait on the clock");
        }
    }

    /// <summary>Fires every timer of at most this duration as soon as it is armed, until the task completes.</summary>
    public async Task PassUntilAsync(Task done, TimeSpan longest)
    {
        while (await Task.WhenAny(done, _armed.Reader.WaitToReadAsync().AsTask()) != done)
            while (_armed.Reader.TryRead(out var wait))
                if (wait <= longest) Advance(wait);
        await done;
    }
}
