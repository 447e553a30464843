using System.Collections.Concurrent;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using Shop.Contracts;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>
/// A bounded, open-loop load for one step: callers in every site read and write carts at a steady rate, regardless of earlier calls, so an
/// outage shows as waiting calls, not as calls never made.
/// </summary>
/// <param name="shoppers">One per site.</param>
/// <param name="name">Unique name: part of the carts' keys.</param>
/// <param name="time">The clock.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class CartLoad(IReadOnlyDictionary<string, Shopper> shoppers, string name, TimeProvider time)
{
    /// <summary>Calls of each site per second; every third one is a write.</summary>
    public const int CallsPerSecond = 15;

    /// <summary>Maximum calls in flight; any more are shed and counted.</summary>
    public const int MaxUnderWay = 400;

    private const int CartsOfASite = 8;
    private const int WriteEvery = 3;

    /// <summary>What every write adds.</summary>
    public static readonly CartLine Line = new("load", 1);

    private readonly ConcurrentQueue<CallSample> _samples = new();
    private readonly ConcurrentQueue<ReplicatedOperation> _writes = new();
    private readonly ConcurrentDictionary<Task, long> _underWay = new();
    private int _shed;

    /// <summary>The writes, as a history of counters: one entry for each site that applied a write, or may have.</summary>
    public IReadOnlyCollection<ReplicatedOperation> Writes => _writes;

    /// <summary>The load's results so far.</summary>
    public LoadReport Report => LoadReport.Of(_samples, Volatile.Read(ref _shed));

    /// <summary>Due timestamp of the last disturbed call since a given time; null if there is none.</summary>
    public long? LastDisturbed(long since) => _samples.Where(s => s.Due >= since && s.IsDisturbed).Max(s => (long?)s.Due);

    /// <summary>Null if every call due within a recent span was served promptly; otherwise why not.</summary>
    /// <param name="span">The span.</param>
    /// <param name="since">It begins no earlier than this.</param>
    public string? Disturbance(TimeSpan span, long since)
    {
        var now = time.GetTimestamp();
        var from = now - (long)(span.TotalSeconds * time.TimestampFrequency);
        var late = _underWay.Values.Count(due => time.GetElapsedTime(due, now) > CallSample.Slow);
        return from >= since && late == 0 && LastDisturbed(from) is null ? null
            : $"{late} calls wait, last trouble: {_samples.LastOrDefault(s => s.Trouble is not null).Trouble ?? "slow answers"}";
    }

    /// <summary>Makes calls until it is stopped, and then waits for those in flight, which all end within their deadline.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await Task.WhenAll(shoppers.Values.Select(shopper => OpenLoop.RunAsync(
            time, time.GetTimestamp(), CallsPerSecond, long.MaxValue, (number, due) => Begin(shopper, number, due), stop)));
        await Task.WhenAll(_underWay.Keys);
    }

    private void Begin(Shopper shopper, long number, long due)
    {
        if (_underWay.Count >= MaxUnderWay)
        {
            Interlocked.Increment(ref _shed);
            return;
        }

        var own = $"{name}-{shopper.Site}";
        // Half of the calls leave the site to the gateway, as most users' calls do.
        var options = number % 2 == 0 ? shopper.Anywhere : shopper.Anywhere with { PreferSite = null };
        var call = CallAsync(shopper, options, $"{own}-{number % CartsOfASite}", number % WriteEvery == 0 ? $"{own}-{number}" : null, due);
        _underWay[call] = due;
        call.ContinueWith(
            done => _underWay.TryRemove(done, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <summary>Adds to a cart under an id; without one, reads it.</summary>
    private async Task CallAsync(Shopper shopper, ShopCallOptions options, string cart, string? write, long due)
    {
        try
        {
            var served = (await (write is null
                ? shopper.Shop.GetCartAsync(cart, options)
                : shopper.Shop.AddToCartAsync(cart, Line, options with { Operation = OperationId.Parse(write) }))).Served;
            Record(served.Site, served.MayBeDuplicate);
            _samples.Enqueue(new CallSample(due, time.GetElapsedTime(due), served.Attempts, true, served.RetriedAfter));
        }
        catch (ShopCallException error)
        {
            Record(null, error.Outcome != CallOutcome.NotApplied);
            _samples.Enqueue(new CallSample(due, time.GetElapsedTime(due), error.Attempts, false, error.Message));
        }

        void Record(string? acknowledgedAt, bool isInDoubtElsewhere)
        {
            if (write is null) return;
            foreach (var site in shoppers.Keys.Where(site => site == acknowledgedAt || isInDoubtElsewhere))
                _writes.Enqueue(new ReplicatedOperation
                {
                    Client = shopper.Site, Site = site, Key = cart, Action = ReplicatedAction.AddNumber, Delta = Line.Quantity,
                    Operation = write, Outcome = site == acknowledgedAt ? RecordedOutcome.Applied : RecordedOutcome.Unknown,
                    InvokedAt = due, ReturnedAt = time.GetTimestamp(),
                });
        }
    }
}

/// <summary>One finished call of the load.</summary>
/// <param name="Due">Timestamp at which it was due.</param>
/// <param name="Elapsed">From then to its answer.</param>
/// <param name="Attempts">How often it was sent.</param>
/// <param name="Succeeded">Whether it eventually succeeded.</param>
/// <param name="Trouble">The last thing that went wrong; null when nothing did.</param>
internal readonly record struct CallSample(long Due, TimeSpan Elapsed, int Attempts, bool Succeeded, string? Trouble)
{
    /// <summary>A call that takes longer is disturbed, even if its first attempt succeeds.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromSeconds(1);

    /// <summary>True when its caller noticed that something was wrong.</summary>
    public bool IsDisturbed => !Succeeded || Attempts > 1 || Elapsed > Slow;
}

/// <summary>The load's results.</summary>
/// <param name="Calls">Calls made.</param>
/// <param name="Failed">Calls that did not succeed within their deadline.</param>
/// <param name="Retried">Calls that needed more than one attempt.</param>
/// <param name="Shed">Calls that were due but skipped because too many were in flight.</param>
/// <param name="P50">Median time from due to answer.</param>
/// <param name="P99">99th percentile of it.</param>
/// <param name="Slowest">Longest of it.</param>
/// <param name="LastTrouble">The last thing that went wrong for any of them; null when nothing did.</param>
internal sealed record LoadReport(
    int Calls, int Failed, int Retried, int Shed, TimeSpan P50, TimeSpan P99, TimeSpan Slowest, string? LastTrouble)
{
    /// <summary>Aggregates samples.</summary>
    public static LoadReport Of(IReadOnlyCollection<CallSample> samples, int shed)
    {
        var times = samples.Select(s => s.Elapsed).Order().ToArray();
        return new LoadReport(
            samples.Count, samples.Count(s => !s.Succeeded), samples.Count(s => s.Attempts > 1), shed,
            At(times, 0.5), At(times, 0.99), At(times, 1), samples.LastOrDefault(s => s.Trouble is not null).Trouble);
    }

    private static TimeSpan At(TimeSpan[] sorted, double quantile) =>
        sorted.Length == 0 ? TimeSpan.Zero : sorted[Math.Min(sorted.Length - 1, (int)(quantile * sorted.Length))];
}
