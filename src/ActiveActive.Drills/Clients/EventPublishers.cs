using System.Collections.Concurrent;
using System.Text.Json;
using ActiveActive.Drills.Grains;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Clients;

/// <summary>Clients that publish unique numbers through a few shared publishers, with their history. Thread-safe.</summary>
/// <param name="prefix">Prefix of all keys, which names the subscribers; with the tag, it must be new to the installation.</param>
/// <param name="time">The clock of the history.</param>
/// <param name="tag">Tells its publishers from those that have had the same subscribers.</param>
internal sealed class EventPublishers(string prefix, TimeProvider time, string tag = "")
{
    private const int MostAttempts = 3;

    private readonly ConcurrentQueue<(string Key, RecordedEvent Call)> _calls = [];
    private long _lastNumber;
    private volatile Attempts? _served;

    /// <summary>Keys of publishers.</summary>
    public KeyWindow Keys { get; } = new(prefix, width: 4, tag);

    /// <summary>Runs one client. It gives up if silos or gateways turn out to be of a release without the outbox.</summary>
    public async Task RunAsync(Attempts attempts, CancellationToken stop, CancellationToken abort)
    {
        for (var refusals = 0; !stop.IsCancellationRequested && refusals < MostAttempts;)
        {
            var (key, number) = (Keys.Next(attempts.Pace.Random, attempts.Pace.Elapsed), Interlocked.Increment(ref _lastNumber));
            var call = GatewayCall.Write(HttpMethod.Post, PathOf(key), new() { ["value"] = number }, $"{prefix}-{tag}{number}");
            var reply = await attempts.WhileInDoubtAsync(call, MostAttempts, stop, abort);
            _calls.Enqueue((key, new(number, reply.Outcome, attempts.Now)));
            if (reply.IsSuccess) _served = attempts;
            refusals = reply.IsUnsupported ? refusals + 1 : 0;
            await attempts.Pace.WaitAsync(reply.IsSuccess, stop);
        }
    }

    /// <summary>Waits until the subscribers have caught up, once the clients have ended.</summary>
    /// <param name="within">For all of them.</param>
    /// <param name="reader">Null for a client that was served.</param>
    /// <param name="abort">Ends the run.</param>
    /// <returns>Nothing if no event was acknowledged.</returns>
    public async Task<RecordedPublisher[]> SettleAsync(TimeSpan within, Attempts? reader, CancellationToken abort)
    {
        if (_served is null) return [];
        var (began, attempts, publishers) = (time.GetTimestamp(), reader ?? _served, new List<RecordedPublisher>());
        foreach (var calls in _calls.GroupBy(one => one.Key, one => one.Call))
        {
            PublishedNumbers? found = null;
            await attempts.UntilAsync(
                async () => await attempts.OnceAsync(GatewayCall.Get(PathOf(calls.Key)), abort) is { IsSuccess: true } reply
                    && (found = reply.Body.Deserialize(RunJson.Default.PublishedNumbers)!).HaveCaughtUp(),
                within - time.GetElapsedTime(began), abort);
            publishers.Add(new(calls.Key, [.. calls], found));
        }

        return [.. publishers];
    }

    private static string PathOf(string key) => $"/test/events/{key}";
}
