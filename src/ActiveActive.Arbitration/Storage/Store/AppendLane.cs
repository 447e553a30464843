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

    /// <param name="append">Makes one round trip.</param>
    /// <param name="atOnce">How many may be under way.</param>
    public AppendLane(Func<IReadOnlyList<GroupAppend>, Task<LogReply[]>> append, int atOnce)
    {
        _append = append;
        _lane = new(RunAsync, Bounds, atOnce) { SendsAtOnce = true };
    }

    /// <inheritdoc/>
    public Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken) =>
        _lane.RunAsync(new(appends)).WaitAsync(cancellationToken);

    private async Task<IReadOnlyList<LogReply[]>> RunAsync(IReadOnlyList<Batch> batches)
    {
        if (batches is [var only]) return [await _append(only.Appends).ConfigureAwait(false)];
        var replies = await _append([.. batches.SelectMany(batch => batch.Appends)]).ConfigureAwait(false);
        var split = new LogReply[batches.Count][];
        for (int i = 0, first = 0; i < split.Length; first += split[i++].Length)
            split[i] = replies[first..(first + batches[i].Appends.Count)];
        return split;
    }

    private readonly record struct Batch(IReadOnlyList<GroupAppend> Appends) : IStoreRequest
    {
        public int Partition => 0;

        public string Incarnation => "";

        public int Grains => Appends.Count;

        public int Bytes { get; } = Appends.Sum(static append => append.Bytes);

        public string? Name => null;
    }
}
