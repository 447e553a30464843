using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Record = ActiveActive.Crdts.LastWriterWinsRecord<
    long, ActiveActive.Crdts.Int64Codec, System.ReadOnlyMemory<byte>, ActiveActive.Crdts.BytesCodec>;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>A record of numbered fields that are changed one by one.</summary>
[Alias("bench.IRecordGrain")]
public interface IRecordGrain : IGrainWithIntegerKey
{
    /// <summary>Gives the first so many fields a value, in one write.</summary>
    [Alias("Fill")]
    Task Fill(int fields, Immutable<byte[]> value);

    /// <summary>Changes one.</summary>
    [Alias("Change")]
    Task Change(long field, Immutable<byte[]> value);
}

[GrainType("bench.record"), Reentrant]
internal sealed class RecordGrain([ReplicatedState("record")] IReplicatedState<Record> state) : Grain, IRecordGrain
{
    public Task Fill(int fields, Immutable<byte[]> value) => state.ApplyAsync((record, m) =>
    {
        var delta = Record.Empty;
        // One write that names many values: each assignment's delta holds one field, and they are put together as merging would.
        for (var field = 0L; field < fields; field++)
            delta = delta.Join(record.Assign(m, m.Stamp, field, value.Value), CausalContext.Empty, CausalContext.Empty);
        return delta;
    });

    public Task Change(long field, Immutable<byte[]> value) =>
        state.ApplyAsync((record, m) => record.Assign(m, m.Stamp, field, value.Value));
}
