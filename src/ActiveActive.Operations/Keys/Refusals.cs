using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations;

/// <summary>
/// Counts wrong credentials and missing roles at operators' listeners, and logs them without letting anybody flood the log.
/// </summary>
internal sealed partial class Refusals(ILogger logger, TimeProvider time)
{
    public const string WrongCredential = "credential";
    public const string MissingRole = "role";

    private const int LinesPerMinute = 20;
    private const int RememberedCookies = 64;

    /// <summary>One for the process: its listeners export the same series.</summary>
    private static readonly RareEvents Counter = CreateCounter(new Meter("ActiveActive.Operators"));

    private readonly RareEvents _counter = Counter;
    private readonly Lock _lock = new();
    private readonly HashSet<int> _cookies = [];
    private long _minute = time.GetTimestamp();
    private long _lines;

    /// <summary>Whether a wrong cookie has not been seen lately.</summary>
    public bool IsNew(string cookie)
    {
        lock (_lock)
        {
            if (_cookies.Count == RememberedCookies) _cookies.Clear();
            return _cookies.Add(cookie.GetHashCode(StringComparison.Ordinal));
        }
    }

    public void Note(HttpContext context, string reason, string detail)
    {
        _counter.Add(1, Tag(reason));
        lock (_lock)
        {
            if (time.GetElapsedTime(_minute) >= TimeSpan.FromMinutes(1)) (_minute, _lines) = (time.GetTimestamp(), 0);
            if (++_lines > LinesPerMinute) return;
        }

        // Log the endpoint, not the address, which is caller input and may contain a key.
        LogRefused(context.GetEndpoint()?.DisplayName ?? "a request", context.Connection.RemoteIpAddress, detail);
    }

    private static RareEvents CreateCounter(Meter meter)
    {
        var counter = new RareEvents(meter, "activeactive.operators.refused", null, "Requests with a wrong credential, or too low a role.");
        counter.Expect(Tag(WrongCredential));
        counter.Expect(Tag(MissingRole));
        return counter;
    }

    private static KeyValuePair<string, object?> Tag(string reason) => new("reason", reason);

    [LoggerMessage(1, LogLevel.Warning, "Refused {Endpoint} from {Address}: {Detail}")]
    private partial void LogRefused(string endpoint, IPAddress? address, string detail);
}
