using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>What an object was read from. A write is the difference to it.</summary>
/// <param name="State">The state then.</param>
/// <param name="Shown">The object then.</param>
/// <param name="Stored">What the state said, which lacks such things as initial values; null if it was never written, or lacks nothing.
/// </param>
internal sealed record ClassBasis(MergedValue State, ClassSnapshot Shown, ClassSnapshot? Stored);

/// <summary>A state class's object at one moment.</summary>
/// <param name="Bytes">As <see cref="StateCodec"/> writes it.</param>
/// <param name="Objects">The objects that it was made of; null if they do not matter.</param>
internal sealed record ClassSnapshot(ReadOnlyMemory<byte> Bytes, ObjectTree? Objects)
{
    /// <inheritdoc cref="MergeReading.HasUsedInitial"/>
    public bool LacksInitial { get; init; }

    /// <inheritdoc cref="MergeReading.HasHidden"/>
    public bool HasHidden { get; init; }

    public bool IsSame(ClassSnapshot other) =>
        Bytes.Span[StateCodec.HeaderBytes..].SequenceEqual(other.Bytes.Span[StateCodec.HeaderBytes..]);

    public JsonDocument Parse() => JsonDocument.Parse(Bytes[StateCodec.HeaderBytes..]);
}
