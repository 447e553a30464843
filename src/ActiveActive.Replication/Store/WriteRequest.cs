using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>A write of a grain.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct WriteRequest(int Partition, GrainWrite Write) : IStoreRequest
{
    public string Incarnation => Write.Incarnation;
    public int Grains => 1;
    public int Bytes => Write.Size;
    public string? Name => Write.Key;
}
