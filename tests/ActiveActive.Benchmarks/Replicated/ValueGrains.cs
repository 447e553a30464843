using ActiveActive.Benchmarks.EventHubs;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Value = ActiveActive.Crdts.LastWriterWinsRegister<System.ReadOnlyMemory<byte>, ActiveActive.Crdts.BytesCodec>;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>A value of some bytes that is written as a whole.</summary>
[Alias("bench.IValueGrain")]
public interface IValueGrain : IGrainWithIntegerKey
{
    [Alias("Write")]
    Task Write(Immutable<byte[]> value);
}

/// <summary>On the facet.</summary>
[Alias("bench.IReplicatedValueGrain")]
public interface IReplicatedValueGrain : IValueGrain
{
    /// <summary>Only an active grain hears of merges, and so reports arrivals.</summary>
    [Alias("Activate")]
    Task Activate();
}

/// <summary>On Orleans' own facet: the baseline.</summary>
[Alias("bench.IPlainValueGrain")]
public interface IPlainValueGrain : IValueGrain;

[GrainType("bench.replicated"), Reentrant]
internal sealed class ReplicatedValueGrain : Grain, IReplicatedValueGrain
{
    private readonly IReplicatedState<Value> _state;

    public ReplicatedValueGrain([ReplicatedState("value")] IReplicatedState<Value> state)
    {
        _state = state;
        state.Merged += merged =>
        {
            if (merged.Now.TryGet(out var latest)) Arrivals.Arrived(latest.Value.Span);
        };
    }

    public Task Write(Immutable<byte[]> value) => _state.ApplyAsync((state, m) => state.Assign(m, m.Stamp, value.Value));

    public Task Activate() => Task.CompletedTask;
}

[GrainType("bench.plain")]
internal sealed class PlainValueGrain(
    [PersistentState("value", ReplicatedSilo.PlainStorage)] IPersistentState<PlainValue> state) : Grain, IPlainValueGrain
{
    public Task Write(Immutable<byte[]> value)
    {
        state.State.Value = value.Value;
        return state.WriteStateAsync();
    }
}

[GenerateSerializer, Alias("bench.PlainValue")]
public sealed class PlainValue
{
    [Id(0)]
    public byte[] Value { get; set; } = [];
}
