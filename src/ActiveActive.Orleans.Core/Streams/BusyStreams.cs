using System.IO.Hashing;
using System.Text;
using System.Threading.Channels;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Each group lists its streams that have events, one key to a line. Whoever holds the group activates them, so that they deliver and trim
/// without waiting for a publisher.
/// </summary>
internal sealed partial class BusyStreams(SharedStreams streams, IServiceProvider services, TimeProvider time, ILogger<BusyStreams> logger)
    : BackgroundService
{
    /// <summary>Lists per group, so that a change writes little. Part of the stored form.</summary>
    private const int Lists = 32;

    private const int WokenAtOnce = 16;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    /// <summary>A stream can also be deactivated while its group stays, by an operator or for lack of memory.</summary>
    private static readonly TimeSpan WakeEvery = TimeSpan.FromMinutes(1);

    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private IGrainFactory Grains => field ??= services.GetRequiredService<IGrainFactory>();

    /// <summary>Adds a stream to its list, or removes it.</summary>
    public static Task SetAsync(GrainCells stream, bool isBusy)
    {
        var key = stream.Grain.Key;
        return stream.AsideAsync(records => records.ChangeAsync(
            CellOf((int)(XxHash32.HashToUInt32(key.AsSpan()) % Lists)),
            list => Encode(Decode(list).Except([$"{key}"]).Concat(isBusy ? [$"{key}"] : []))));
    }

    public static byte[] Encode(IEnumerable<string> keys) => Encoding.ASCII.GetBytes(string.Concat(keys.Select(key => $"{key}\n")));

    public static string[] Decode(ReadOnlyMemory<byte> list) =>
        Encoding.ASCII.GetString(list.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The keys of a group's busy streams.</summary>
    public static async Task<string[]> ReadAsync(IStateRecords group) =>
        [.. (await Task.WhenAll(Enumerable.Range(0, Lists).Select(CellOf).Select(group.ReadAsync))).SelectMany(r => Decode(r.Bytes))];

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (streams.Names.Count == 0) return;
        var (served, tended) = (Channel.CreateUnbounded<GroupId>(), new HashSet<HeldGroup>());
        await using var stop = stoppingToken.Register(() => served.Writer.Complete());
        services.GetRequiredService<StrongDiagnostics>().Changed += change =>
        {
            if (change is StrongEvent.Serving serving) served.Writer.TryWrite(serving.Group);
        };
        foreach (var group in Enumerable.Range(0, Engine.Groups)) served.Writer.TryWrite(new(group));
        await foreach (var group in served.Reader.ReadAllAsync(CancellationToken.None))
        {
            tended.RemoveWhere(held => held.IsClosed);
            if (Engine.FindHeld(group) is { Holder.Phase: >= HolderPhase.Serving } held && tended.Add(held))
                _ = TendAsync(held, stoppingToken);
        }
    }

    private static string CellOf(int list) => FormattableString.Invariant($"aa.streams/{list}|busy");

    private async Task TendAsync(HeldGroup held, CancellationToken stopping)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping, held.OwnershipLost);
        for (var failures = 0; !over.IsCancellationRequested;)
        {
            try
            {
                await WakeAsync(held.Group, over.Token);
                failures = 0;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                if (++failures > 1 && !over.IsCancellationRequested) LogNotWoken(logger, held.Group, error.Message);
            }

            await Task.Delay(failures is > 0 and < 4 ? RetryPause : WakeEvery, time, over.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>One that fails does not keep the others asleep.</summary>
    private async Task WakeAsync(GroupId group, CancellationToken cancellationToken)
    {
        var (keys, calls) = (await ReadAsync(GroupRecordsGrain.Of(Grains, group, Engine.Groups)), new List<Task>());
        foreach (var some in keys.Select(StreamKey.Parse).Where(id => streams.Names.Contains(id.ProviderName)).Chunk(WokenAtOnce))
        {
            cancellationToken.ThrowIfCancellationRequested();
            calls.Add(Task.WhenAll(some.Select(id => SharedStreamGrain.Of(Grains, id).WakeAsync())));
            await calls[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(calls);
    }

    [LoggerMessage(1, LogLevel.Warning, "Not all streams of group {Group} could be activated to deliver their events: {Reason}")]
    private static partial void LogNotWoken(ILogger logger, GroupId group, string reason);
}
