using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>A value of some bytes in strong state.</summary>
[Alias("bench.IStrongValueGrain")]
public interface IStrongValueGrain : IGrainWithIntegerKey
{
    [Alias("Write")]
    Task Write(Immutable<byte[]> value);

    [Alias("WriteAndLeave")]
    Task WriteAndLeave(Immutable<byte[]> value);

    /// <summary>Length of the value.</summary>
    [ReadOnly, Alias("Read")]
    Task<int> Read();
}

[GrainType("bench.strong")]
internal sealed class StrongValueGrain([StrongState("value")] IStrongState<StrongValue> state) : Grain, IStrongValueGrain
{
    public Task Write(Immutable<byte[]> value) => state.ReplaceAsync(_ => (new StrongValue { Value = value.Value }, true));

    public async Task WriteAndLeave(Immutable<byte[]> value)
    {
        await Write(value);
        DeactivateOnIdle();
    }

    public Task<int> Read() => Task.FromResult(state.Value.Value.Length);
}

/// <summary>What is stored.</summary>
public sealed class StrongValue
{
    public byte[] Value { get; set; } = [];
}

/// <summary>The baseline of reads: a grain that answers from memory.</summary>
[Alias("bench.IMemoryGrain")]
public interface IMemoryGrain : IGrainWithIntegerKey
{
    [ReadOnly, Alias("Read")]
    Task<int> Read();
}

[GrainType("bench.memory"), Reentrant]
internal sealed class MemoryGrain : Grain, IMemoryGrain
{
    private readonly byte[] _value = [];

    public Task<int> Read() => Task.FromResult(_value.Length);
}
