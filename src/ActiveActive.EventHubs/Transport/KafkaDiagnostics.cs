using System.Text.Json;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// Why a librdkafka client fails. Its calls only say that they timed out; the cause, such as a refused connection or a wrong password, goes
/// to its error handler. Thread-safe.
/// </summary>
internal sealed class KafkaDiagnostics(TimeProvider time)
{
    /// <summary>The client repeats an unchanged error every 30 seconds.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    private volatile Tuple<long, string>? _last;

    /// <summary>The longest delay that a broker imposed for its quota since the client's last statistics, in milliseconds.</summary>
    public static long ThrottleMilliseconds(string statistics)
    {
        using var parsed = JsonDocument.Parse(statistics);
        return parsed.RootElement.GetProperty("brokers").EnumerateObject()
            .Select(broker => broker.Value.GetProperty("throttle").GetProperty("max").GetInt64()).Append(0).Max();
    }

    public void Note(Error error)
    {
        if (error.Code != ErrorCode.Local_AllBrokersDown) _last = Tuple.Create(time.GetTimestamp(), error.Reason);
    }

    /// <summary>An error in words, with its likely cause unless it is a broker's own answer.</summary>
    public string Explain(Error error) =>
        error.IsLocalError && _last is var (at, cause) && time.GetElapsedTime(at) < Remembered && cause != error.Reason
            ? $"{error.Reason} (last connection error: {cause})" : error.Reason;
}
