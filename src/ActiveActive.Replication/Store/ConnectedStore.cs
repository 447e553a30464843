using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>What all features of <see cref="ReplicatedStore"/> share. Thread-safe.</summary>
internal sealed class ConnectedStore(IReplicatedData data, Incarnations incarnations, ReplicatedStoreOptions options, TimeProvider time)
{
    /// <summary>Partitions that one batch reads: a tenth of a millisecond, during which other calls wait.</summary>
    public const int ReadAtOnce = 32;

    public IReplicatedData Data => data;

    public StoreIncarnation Incarnation => incarnations.Current;

    public ReplicatedKeys Keys { get; } = new(options.ServiceId);

    public ReplicatedStoreOptions Options => options;

    public TimeProvider Time => time;

    /// <summary>The lanes that batch one kind of request: one for all partitions, or one each where a batch cannot span them.</summary>
    /// <param name="run">Runs a batch.</param>
    /// <param name="batchSize">Most grains in one batch.</param>
    /// <param name="atOnce">Batches in flight in a lane that all partitions share.</param>
    /// <param name="batchSizes">Records the size of each batch.</param>
    public StoreLane<TRequest, TAnswer>[] Lanes<TRequest, TAnswer>(
        Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<TAnswer>>> run, int batchSize, int atOnce = 1, Histogram<int>? batchSizes = null)
        where TRequest : struct, IStoreRequest
    {
        var bounds = new StoreLaneBounds(batchSize, options.BatchBytes, options.QueueLength, ReplicatedKeys.Partitions);
        return [.. Enumerable.Range(0, data.SpansPartitions ? 1 : ReplicatedKeys.Partitions)
            .Select(_ => new StoreLane<TRequest, TAnswer>(run, bounds, data.SpansPartitions ? atOnce : 1, batchSizes))];
    }

    /// <summary>Ends an incarnation that has lost data, unless it has ended already.</summary>
    /// <exception cref="StoreException">The store did not answer; its next admission ends the incarnation.</exception>
    public Task CondemnAsync(string incarnation, string evidence, CancellationToken cancellationToken)
    {
        incarnations.Condemn(incarnation, evidence);
        return data.Session.ReadmitAsync(cancellationToken);
    }
}

/// <summary>A read within a partition. It names no incarnation: the answer says which one it is from.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadRequest<TKey>(int Partition, TKey Key) : IStoreRequest
{
    public string Incarnation => "";
    public int Grains => 1;
    public int Bytes => 0;
    public string? Name => null;
}
