using System.Text.RegularExpressions;
using ActiveActive.EventHubs.Transport;
using Microsoft.Extensions.Logging;

namespace ActiveActive.EventHubs;

/// <summary>
/// Whether a provider's reading and sending fail in this process now. A service, keyed by the provider's name. Asking does no I/O.
/// Thread-safe.
/// </summary>
internal sealed partial class HubHealth(
    string provider, EventHubStreamOptions options, EventHubMetrics metrics, TimeProvider time, ILogger logger)
{
    /// <summary>A send that waits this long counts as failing: the client retries in silence until the call times out.</summary>
    public static readonly TimeSpan Overdue = TimeSpan.FromSeconds(5);

    /// <summary>Longer than a throttled sender pauses, so that throttling does not seem to end between two attempts.</summary>
    public static readonly TimeSpan ThrottledFor = TimeSpan.FromSeconds(15);

    private const int LongestError = 600;
    private static readonly TimeSpan LogPeriod = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Failure> _reads = [];
    private readonly Dictionary<int, Failure> _sends = [];
    private readonly Dictionary<int, (int Count, long Since)> _inFlight = [];
    private Failure? _watch;
    private Failure? _throttled;
    private long? _throttlingLogged;

    /// <summary>Null while every partition that this silo owns is read.</summary>
    public HubTrouble? Reading
    {
        get
        {
            lock (_gate) return Combine([.. _reads.Values], _watch);
        }
    }

    /// <summary>Null while the hub takes what is sent, or nothing has been sent for a while.</summary>
    public HubTrouble? Sending
    {
        get
        {
            lock (_gate)
            {
                var (failed, overdue) = (_sends.Values.Where(IsCurrent).ToList(), OverdueSend());
                if (!IsThrottled) return Combine(failed, overdue);
                return Combine([.. failed, _throttled!], overdue)! with { Error = _throttled!.Error, IsThrottled = true };
            }
        }
    }

    private bool IsThrottled => _throttled is not null && time.GetElapsedTime(_throttled.Last) < ThrottledFor;

    public void ReadFailed(int partition, string error)
    {
        lock (_gate) _reads[partition] = Again(_reads.GetValueOrDefault(partition), $"partition {partition}: {error}");
    }

    /// <summary>The partition is read again, or is no longer this silo's.</summary>
    public void ReadRecovered(int partition)
    {
        lock (_gate) _reads.Remove(partition);
    }

    /// <summary>What <see cref="LogEndWatch"/> found in its last round; null if all is well.</summary>
    public void Watched(string? error)
    {
        lock (_gate) _watch = error is null ? null : Again(_watch, error);
    }

    /// <summary>The hub has refused or delayed events because of its throughput limit.</summary>
    public void Throttled(string how)
    {
        metrics.Throttled();
        string error;
        lock (_gate)
        {
            _throttled = Again(IsThrottled ? _throttled : null, $"the hub is throttling: {how}");
            if (_throttlingLogged is { } logged && time.GetElapsedTime(logged) < LogPeriod) return;
            (_throttlingLogged, error) = (time.GetTimestamp(), _throttled.Error);
        }

        LogThrottled(logger, provider, error);
    }

    /// <summary>Sends, and notes how it ends.</summary>
    public async Task SendAsync(IHubSender sender, int partition, IReadOnlyList<HubMessage> messages)
    {
        lock (_gate)
        {
            var (count, since) = _inFlight.GetValueOrDefault(partition);
            _inFlight[partition] = (count + 1, count == 0 ? time.GetTimestamp() : since);
        }

        try
        {
            await sender.SendAsync(partition, messages).ConfigureAwait(false);
            lock (_gate) _sends.Remove(partition);
        }
        catch (Exception failure) when (failure.GetBaseException() is not InvalidRequestException)
        {
            lock (_gate)
                _sends[partition] = _sends.TryGetValue(partition, out var before) && IsCurrent(before) ? Again(before, failure.Message)
                    : Again(null, failure.Message) with { First = _inFlight[partition].Since };
            throw;
        }
        finally
        {
            lock (_gate) _inFlight[partition] = (_inFlight[partition].Count - 1, time.GetTimestamp());
        }
    }

    /// <summary>A failed send that nobody repeats says nothing about the hub after a while: its partition may have moved on.</summary>
    private bool IsCurrent(Failure send) => time.GetElapsedTime(send.Last) < (2 * options.ProduceTimeout) + ThrottledFor;

    private Failure? OverdueSend() => _inFlight
        .Where(sends => sends.Value.Count > 0 && time.GetElapsedTime(sends.Value.Since) >= Overdue)
        .Select(sends => new Failure(sends.Value.Since, sends.Value.Since, $"partition {sends.Key}: the hub does not acknowledge events"))
        .MinBy(failure => failure.First);

    private Failure Again(Failure? before, string error) => new(before?.First ?? time.GetTimestamp(), time.GetTimestamp(), Clean(error));

    /// <param name="failures">What the client has reported.</param>
    /// <param name="observed">What was noticed from outside, which says less about the cause.</param>
    private HubTrouble? Combine(List<Failure> failures, Failure? observed)
    {
        if ((failures.MaxBy(failure => failure.Last) ?? observed) is not { } latest) return null;
        var first = failures.Append(observed ?? latest).Min(failure => failure.First);
        return new HubTrouble(time.GetUtcNow() - time.GetElapsedTime(first), latest.Error, IsThrottled: false);
    }

    /// <summary>A server's words are passed on, and it may repeat what it was sent.</summary>
    private string Clean(string error)
    {
        foreach (var secret in new[] { options.ConnectionString, options.Password })
            if (!string.IsNullOrEmpty(secret)) error = error.Replace(secret, "***", StringComparison.Ordinal);
        error = Spaces().Replace(Keys().Replace(error, "$1***"), " ").Trim();
        return error.Length <= LongestError ? error : $"{error[..LongestError]}...";
    }

    [GeneratedRegex(@"(\bSharedAccessKey=|\bsig=)[^;&\s]+", RegexOptions.IgnoreCase)]
    private static partial Regex Keys();

    [GeneratedRegex(@"[\s\p{Cc}]+")]
    private static partial Regex Spaces();

    [LoggerMessage(LogLevel.Warning,
        "{Provider}: {Error}. Raise its throughput units (in Kafka, the quota), or send fewer, larger events; for replicated state, "
        + "lengthen Replication:ShipInterval")]
    private static partial void LogThrottled(ILogger logger, string provider, string error);

    /// <summary>An unbroken series of failures, with the timestamps of its first and its last.</summary>
    private sealed record Failure(long First, long Last, string Error);
}

/// <summary>What keeps a provider from reading or sending.</summary>
/// <param name="Since">When it began, by this process's clock.</param>
/// <param name="Error">The last error: one line, without secrets.</param>
/// <param name="IsThrottled">Whether the hub refuses or delays events because of its throughput limit. Some may still get through.</param>
internal sealed record HubTrouble(DateTimeOffset Since, string Error, bool IsThrottled);
