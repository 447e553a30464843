using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Apis;

/// <summary>
/// Fetch: responds at once if there is enough data or an error, otherwise when new data arrives or the client's wait ends. Sessions
/// (KIP-227) are declined, which every client accepts: each fetch names its partitions.
/// </summary>
internal static class FetchApi
{
    private const int LongestWaitMilliseconds = 30_000;

    private sealed record Wanted(int Partition, PartitionLog? Log, long Offset, int MaxBytes)
    {
        public Slice Found { get; set; }
    }

    public static async ValueTask Answer(RequestContext context)
    {
        var (request, response) = (context.Request, context.Response);
        request.Int32();
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(request.Int32(), 0, LongestWaitMilliseconds));
        var minBytes = request.Int32();
        var maxBytes = Math.Clamp(request.Int32(), 1, context.Options.MaxFetchBytes);
        request.Int8();
        request.Int64(since: 7);
        var topics = context.ReadTopics(16, (partition, log) =>
        {
            request.Int32(since: 9);
            var offset = request.Int64();
            request.Int64(since: 5);
            return new Wanted(partition, log, offset, request.Int32());
        });
        await Find([.. topics.SelectMany(topic => topic.Partitions)], minBytes, maxBytes, wait, context);

        response.Int32(0).Error(ErrorCode.None, since: 7).Int32(0, since: 7);
        context.WriteTopics(topics, partition =>
        {
            var found = partition.Found;
            response.Int32(partition.Partition).Error(found.Error).Int64(found.HighWatermark).Int64(found.HighWatermark)
                .Int64(found.StartOffset, since: 5).Array(-1).Int32(-1, since: 11).Int32(found.Bytes);
            found.Segment?.Read(found.Position, response.Add(found.Bytes));
        });
    }

    private static async Task Find(List<Wanted> wanted, int minBytes, int maxBytes, TimeSpan wait, RequestContext context)
    {
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(context.Aborted);
        var waited = Task.Delay(wait, context.Time, answered.Token);
        while (true)
        {
            // Subscribe before reading, or an event that arrives in between would wake nobody.
            Task[] news = [waited, .. wanted.Select(partition => partition.Log?.News ?? waited)];
            if (Look(wanted, minBytes, maxBytes) || waited.IsCompleted)
                break;
            await Task.WhenAny(news);
        }

        await answered.CancelAsync();
    }

    /// <returns>Whether the answer may go out now: enough bytes, or an error that the client should see.</returns>
    private static bool Look(List<Wanted> wanted, int minBytes, int maxBytes)
    {
        foreach (var partition in wanted)
        {
            partition.Found = partition.Log?.Read(partition.Offset, Math.Min(maxBytes, partition.MaxBytes))
                ?? new Slice(ErrorCode.UnknownTopicOrPartition, -1, -1);
            (minBytes, maxBytes) = (minBytes - partition.Found.Bytes, maxBytes - partition.Found.Bytes);
        }

        return minBytes <= 0 || wanted.Exists(partition => partition.Found.Error != ErrorCode.None);
    }
}
