using System.Runtime.InteropServices;

namespace ActiveActive.Traffic;

/// <summary>Counts calls in flight and rejects those over a limit.</summary>
/// <remarks>
/// Safe for concurrent use. Each core counts locally and publishes every few calls, so the limit is accurate to about 3 % and an admitted
/// call never waits for another core. Small limits are exact.
/// </remarks>
internal sealed class InFlightLimit
{
    private const int Precision = 32;

    private readonly Stripe[] _own = new Stripe[Stripe.Count];
    private readonly int _limit;
    private readonly int _batch;
    private long _shared;

    public InFlightLimit(int limit)
    {
        _limit = limit;
        _batch = limit / (Precision * Stripe.Count);
    }

    /// <summary>Calls in flight; may be briefly negative.</summary>
    public long Count
    {
        get
        {
            var count = Volatile.Read(ref _shared);
            foreach (ref var stripe in _own.AsSpan()) count += Volatile.Read(ref stripe.Value);
            return Math.Max(0, count);
        }
    }

    /// <summary>The fraction of slots in use.</summary>
    public double Fill => (double)Count / _limit;

    /// <summary>Takes a slot; false if none is free.</summary>
    public bool TryEnter()
    {
        if (_batch > 1)
        {
            if (Volatile.Read(ref _shared) >= _limit) return false;
            Add(1);
            return true;
        }

        if (Interlocked.Increment(ref _shared) <= _limit) return true;
        Interlocked.Decrement(ref _shared);
        return false;
    }

    /// <summary>Releases a slot.</summary>
    public void Exit()
    {
        if (_batch > 1) Add(-1);
        else Interlocked.Decrement(ref _shared);
    }

    private void Add(int change)
    {
        ref var own = ref _own[Stripe.Own].Value;
        var value = Interlocked.Add(ref own, change);
        if (value < _batch && value > -_batch) return;
        // A concurrent caller moves only the amount that it saw, so the sum stays right.
        Interlocked.Add(ref own, -value);
        Interlocked.Add(ref _shared, value);
    }
}

/// <summary>
/// Limits retries to a share of the last ten seconds' calls, so they cannot amplify a load that is already failing (T5), yet at any call
/// rate ride out the loss of a silo, which fails a third of a site's calls for a few seconds. Time is an input.
/// </summary>
/// <remarks>Safe for concurrent use; counts are exact except at the start of a second. Modelled on Finagle's retry budget: a ratio, a floor
/// for quiet times, a window.</remarks>
internal sealed class RetryBudget(double ratio, int reserve)
{
    private const int Window = 10;

    private readonly Lock _gate = new();
    private readonly long[] _second = new long[Window];
    private readonly long[] _retries = new long[Window];
    private readonly Stripe[] _calls = new Stripe[Window * Stripe.Count];

    /// <summary>A call begins.</summary>
    /// <param name="second">Number of the present second, from any origin.</param>
    public void Call(long second)
    {
        var slot = (int)((ulong)second % Window);
        if (Volatile.Read(ref _second[slot]) != second) Turn(slot, second);
        Interlocked.Increment(ref _calls[(slot * Stripe.Count) + Stripe.Own].Value);
    }

    /// <summary>Takes one retry; false when none is left.</summary>
    /// <param name="second">Number of the present second.</param>
    public bool TrySpend(long second)
    {
        var present = (int)((ulong)second % Window);
        lock (_gate)
        {
            Turn(present, second);
            long calls = 0, retries = 0;
            for (var slot = 0; slot < Window; slot++)
            {
                if (_second[slot] <= second - Window) continue;
                foreach (ref var stripe in CallsOf(slot)) calls += Volatile.Read(ref stripe.Value);
                retries += _retries[slot];
            }

            if (retries >= reserve + (calls * ratio)) return false;
            _retries[present]++;
            return true;
        }
    }

    private Span<Stripe> CallsOf(int slot) => _calls.AsSpan(slot * Stripe.Count, Stripe.Count);

    private void Turn(int slot, long second)
    {
        lock (_gate)
        {
            if (_second[slot] >= second) return;
            CallsOf(slot).Clear();
            _retries[slot] = 0;
            Volatile.Write(ref _second[slot], second);
        }
    }
}

/// <summary>A mostly per-core counter, alone in its cache lines so that cores do not contend.</summary>
[StructLayout(LayoutKind.Explicit, Size = 128)]
internal struct Stripe
{
    /// <summary>Stripes to make: a power of two that gives each core one.</summary>
    public static readonly int Count = (int)System.Numerics.BitOperations.RoundUpToPowerOf2(
        (uint)Math.Clamp(Environment.ProcessorCount, 1, 64));

    /// <summary>The number.</summary>
    [FieldOffset(64)]
    public long Value;

    /// <summary>Index of the present core's stripe.</summary>
    public static int Own => Thread.GetCurrentProcessorId() & (Count - 1);
}
