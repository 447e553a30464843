using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Group commit for a store's logs: batches that queue up share the next round trip, in their order.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AppendLane : IBatchedAppends
{
    private static readonly StoreLaneBounds Bounds = new(BatchSize: 128, BatchBytes: 1 << 20, 4 * StoreTraffic.MostCalls, Partitions: 1);

    private readonly Func<IReadOnlyList<GroupAppend>, Task<LogReply[]>> _append;
    private readonly StoreLane<Batch, LogReply[]> _lane;
    private long _queued;

    /// <param name="append">Makes one round trip.</param>
    /// <param name="atOnce">How many may be under way.</param>
    public AppendLane(Func<IReadOnlyList<GroupAppend>, Task<LogReply[]>> append, int atOnce)
    {
        _append = append;
        _lane = new(RunAsync, Bounds, atOnce);
    }

    /// <inheritdoc/>
    public Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken) =>
        _lane.RunAsync(new(Interlocked.Increment(ref _queued), appends)).WaitAsync(cancellationToken);

    private async Task<IReadOnlyList<LogReply[]>> RunAsync(IReadOnlyList<Batch> batches)
    {
        if (batches is [var only]) return [await _append(only.Appends).ConfigureAwait(false)];

        // The lane's sorting by partition does not keep the order.
        int[] order = [.. Enumerable.Range(0, batches.Count).OrderBy(i => batches[i].Number)];
        var replies = await _append([.. order.SelectMany(i => batches[i].Appends)]).ConfigureAwait(false);
        var split = new LogReply[batches.Count][];
        var first = 0;
        foreach (var i in order)
        {
            split[i] = replies[first..(first + batches[i].Appends.Count)];
            first += split[i].Length;
        }

        return split;
    }

    private readonly record struct Batch(long Number, IReadOnlyList<GroupAppend> Appends) : IStoreRequest
    {
        public int Partition => 0;

        public string Incarnation => "";

        public int Grains => Appends.Count;

        public int Bytes { get; } = Appends.Sum(static append => append.Bytes);

        public string? Name => null;
    }
}
