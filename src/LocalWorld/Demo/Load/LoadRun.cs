using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>
/// A bounded, open-loop load for one step: callers in every site read and write carts at a steady rate, regardless of earlier calls, so an
/// outage shows as waiting calls, not as calls never made.
/// </summary>
/// <remarks>Usage: <see cref="Start"/>, then <see cref="StopAsync"/>. Thread-safe.</remarks>
internal sealed class LoadRun : IDisposable
{
    /// <summary>SKU that every write adds one unit of.</summary>
    public const string Sku = "load";

    /// <summary>Calls of each site per second; every third one is a write.</summary>
    public const int CallsPerSecond = 15;

    /// <summary>Maximum calls in flight; any more are shed and counted.</summary>
    public const int MaxUnderWay = 400;

    private const int CartsOfASite = 8;
    private const int WriteEvery = 3;

    private readonly TimeProvider _time;
    private readonly string _name;
    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentQueue<CallSample> _samples = new();
    private readonly ConcurrentQueue<WriteRecord> _writes = new();
    private readonly ConcurrentDictionary<Task, long> _underWay = new();
    private Task _driving = Task.CompletedTask;
    private int _shed;

    private LoadRun(string name, TimeProvider time) => (_name, _time) = (name, time);

    /// <summary>What was written.</summary>
    public IReadOnlyCollection<WriteRecord> Writes => _writes;

    /// <summary>The load's results so far.</summary>
    public LoadReport Report => LoadReport.Of(_samples, Volatile.Read(ref _shed));

    /// <summary>Begins a load.</summary>
    /// <param name="callers">One per site.</param>
    /// <param name="name">Unique name: part of the carts' keys.</param>
    /// <param name="time">The clock.</param>
    public static LoadRun Start(IReadOnlyList<ShopCaller> callers, string name, TimeProvider time)
    {
        var run = new LoadRun(name, time);
        run._driving = Task.WhenAll(callers.Select(run.DriveAsync));
        return run;
    }

    /// <summary>Due timestamp of the last disturbed call since a given time; null if there is none.</summary>
    public long? LastDisturbed(long since) => _samples.Where(s => s.Due >= since && s.IsDisturbed).Max(s => (long?)s.Due);

    /// <summary>Waits until every call due within a recent span was served promptly.</summary>
    /// <param name="span">The span.</param>
    /// <param name="since">It begins no earlier than this.</param>
    /// <param name="within">How long to wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="StepFailedException">It did not become calm in time.</exception>
    public async Task CalmAsync(TimeSpan span, long since, TimeSpan within, CancellationToken cancellationToken)
    {
        var began = _time.GetTimestamp();
        while (true)
        {
            var now = _time.GetTimestamp();
            var from = now - (long)(span.TotalSeconds * _time.TimestampFrequency);
            var lateUnderWay = _underWay.Values.Count(due => _time.GetElapsedTime(due, now) > CallSample.Slow);
            if (from >= since && lateUnderWay == 0 && LastDisturbed(from) is null) return;
            if (_time.GetElapsedTime(began, now) > within)
                throw new StepFailedException(
                    $"waited {within.TotalSeconds:0} s for {span.TotalSeconds:0} s without a disturbed call; {lateUnderWay} calls wait, "
                    + $"last trouble: {Report.LastTrouble ?? "slow answers"}");
            await Task.Delay(TourContext.Pause, _time, cancellationToken);
        }
    }

    /// <summary>Stops making calls and waits for those in flight, which all end within their deadline.</summary>
    public async Task<LoadReport> StopAsync()
    {
        await _ending.CancelAsync();
        await _driving;
        await Task.WhenAll(_underWay.Keys);
        return Report;
    }

    /// <summary>Only after <see cref="StopAsync"/>.</summary>
    public void Dispose() => _ending.Dispose();

    private Task DriveAsync(ShopCaller caller) => OpenLoop.RunAsync(
        _time, _time.GetTimestamp(), CallsPerSecond, long.MaxValue, (number, due) => Begin(caller, number, due), _ending.Token);

    private void Begin(ShopCaller caller, long number, long due)
    {
        if (_underWay.Count >= MaxUnderWay)
        {
            Interlocked.Increment(ref _shed);
            return;
        }

        var cart = $"{_name}-{caller.Home}-{number % CartsOfASite}";
        var call = number % WriteEvery == 0
            ? WriteAsync(caller, cart, $"{_name}-{caller.Home}-{number}", due) : ReadAsync(caller, cart, due);
        _underWay[call] = due;
        call.ContinueWith(
            done => _underWay.TryRemove(done, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private async Task ReadAsync(ShopCaller caller, string cart, long due) =>
        Note(due, await caller.SendAsync(GatewayCall.Get($"/shop/carts/{cart}"), due, CancellationToken.None));

    private async Task WriteAsync(ShopCaller caller, string cart, string key, long due)
    {
        var answer = await caller.SendAsync(Write(cart, key), due, CancellationToken.None);
        var record = new WriteRecord(cart, key);
        if (answer.IsSuccess) record.Acknowledged.Add(answer.Site);
        record.Doubtful.UnionWith(answer.Doubtful);
        _writes.Enqueue(record);
        Note(due, answer);
    }

    /// <summary>The call that makes, or repeats, one change.</summary>
    internal static GatewayCall Write(string cart, string key) => GatewayCall.Write(
        HttpMethod.Post, $"/shop/carts/{cart}/items", new JsonObject { ["sku"] = Sku, ["quantity"] = 1 }, key);

    private void Note(long due, ShopAnswer answer) =>
        _samples.Enqueue(new CallSample(due, answer.Elapsed, answer.Attempts, answer.IsSuccess, answer.LastTrouble));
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
