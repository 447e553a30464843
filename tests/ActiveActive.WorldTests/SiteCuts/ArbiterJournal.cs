using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>
/// Reads etcd's own history, with times. etcd records only an order, so a constantly written key serves as the clock: a change between two
/// of its writes happened after the first was sent and before the second was answered.
/// </summary>
internal sealed class ArbiterJournal : IAsyncDisposable
{
    private const string Mark = "tests/clock";
    private static readonly string Prefix = new EtcdArbiterOptions().KeyPrefix;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(40);

    private readonly List<(long Revision, long SentAt, long AnsweredAt)> _marks = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly IReadOnlyList<Uri> _members;
    private readonly Task _marking;
    private long _markedSince;

    public ArbiterJournal(SitesArbiter arbiter)
    {
        _members = arbiter.Endpoints;
        _marking = MarkAsync(arbiter.Connect());
    }

    /// <summary>Waits for a clock write that starts after now, which separates earlier records from later ones.</summary>
    public Task PartAsync(string phase)
    {
        var now = Stopwatch.GetTimestamp();
        return Until.HoldsAsync(
            $"{phase}: a mark at the arbiter", () => Task.FromResult(Volatile.Read(ref _markedSince) >= now ? null : "none since"));
    }

    /// <summary>Ends the clock and reads everything that was ever recorded under a prefix.</summary>
    public async Task<IReadOnlyList<RecordedChange>> ReadAsync(string prefix)
    {
        await _stop.CancelAsync();
        await _marking;
        var last = _marks[^1].Revision;
        using var http = new HttpClient();
        var from = Encoding.ASCII.GetBytes(Prefix);
        var to = (byte[])from.Clone();
        to[^1]++;
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(_members[0], "/v3/watch"))
        {
            Content = JsonContent.Create(new { create_request = new { key = from, range_end = to, start_revision = "1" } }),
        };
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        var changes = new List<RecordedChange>();
        while (true)
        {
            var line = await lines.ReadLineAsync().WaitAsync(LastResort.Limit)
                ?? throw new InvalidOperationException("etcd ended its history before the last mark");
            using var message = JsonDocument.Parse(line);
            var result = message.RootElement.GetProperty("result");
            if (result.TryGetProperty("compact_revision", out _))
                throw new InvalidOperationException($"etcd has forgotten the beginning: {line}");
            if (!result.TryGetProperty("events", out var events)) continue;
            foreach (var change in events.EnumerateArray().Select(e => e.GetProperty("kv")))
            {
                var revision = long.Parse(change.GetProperty("mod_revision").GetString()!, CultureInfo.InvariantCulture);
                var key = Encoding.ASCII.GetString(change.GetProperty("key").GetBytesFromBase64())[Prefix.Length..];
                if (key.StartsWith(prefix, StringComparison.Ordinal) && change.TryGetProperty("value", out var value))
                    changes.Add(new(revision, key, value.GetBytesFromBase64(), NotBefore(revision), NotAfter(revision)));
                if (revision >= last) return changes;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _marking;
        _stop.Dispose();
    }

    private long NotBefore(long revision) => _marks.LastOrDefault(m => m.Revision < revision).SentAt;

    private long NotAfter(long revision) =>
        _marks.FirstOrDefault(m => m.Revision > revision) is { Revision: > 0 } mark ? mark.AnsweredAt : long.MaxValue;

    private async Task MarkAsync(IArbiter arbiter)
    {
        var known = ArbiterRevision.Absent;
        while (!_stop.IsCancellationRequested || _marks.Count == 0)
        {
            var sentAt = Stopwatch.GetTimestamp();
            var commit = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(Mark, known, "tick"u8.ToArray()), CancellationToken.None);
            if (commit.Status == ArbiterCommitStatus.Committed)
            {
                known = commit.Revision;
                _marks.Add((known.Value, sentAt, Stopwatch.GetTimestamp()));
                Volatile.Write(ref _markedSince, sentAt);
            }
            else if (await arbiter.ReadAsync([Mark], CancellationToken.None) is { IsAvailable: true } read)
            {
                known = read.Entries[0].Revision; // that of a write whose answer was lost, perhaps
            }

            await Task.Delay(Pace, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
