using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>A state class as a store holds it, for readers that bypass its grain.</summary>
internal sealed class StoredClass
{
    private readonly MergedValue _value;

    /// <param name="state">The whole encoded state.</param>
    /// <param name="limits">What the decoder accepts.</param>
    /// <param name="isOlder">Whether it was written under an older schema than the reader's.</param>
    public StoredClass(ReadOnlyMemory<byte> state, ReplicaLimits limits, bool isOlder) =>
        _value = Causal<MergedValue>.Decode(state, limits.Decoding, isOlder: isOlder).Value;

    /// <inheritdoc cref="MergedClass.IsImported"/>
    public bool IsImported(SiteId from) => MergedClass.IsImported(_value, from);

    /// <returns>Null if it was cleared, and not written since.</returns>
    public T? Read<T>(MergedClass<T> of) where T : class => MergedClass.IsThere(_value) ? of.Read(_value) : null;
}
