using System.Collections.Concurrent;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Arbitration;

/// <summary>
/// JSON, as in <see cref="StateCodec"/>. State with a newer format or schema is refused: a partial read and write-back would lose the newer
/// code's data.
/// </summary>
/// <param name="services">The silo's services, for grain references; without them, a state with references is refused.</param>
internal sealed class JsonStrongStateCodec(IServiceProvider? services = null) : IStrongStateCodec
{
    private readonly StateCodec _states = services is null ? new() : StateCodec.Of(services);
    private readonly ConcurrentDictionary<string, JsonStrongStateCodec> _after = new();

    /// <summary>Reads what a grain stored through a provider before its state got the attribute.</summary>
    private Lazy<StorageForms>? Stored { get; init; } = services is null ? null : new(() => new(services!, serializer: null));

    /// <summary>
    /// The stored form of a cleared imported state: a new object and a space, which no other state ends with. Every release reads it; an
    /// empty form would be taken for a state that has yet to be imported.
    /// </summary>
    public static byte[] AsCleared(byte[] blank) => [.. blank, (byte)' '];

    /// <summary>The codec for a state that a provider had, whose serializer may be the application's own.</summary>
    public JsonStrongStateCodec After(string provider) => services?.GetService<IFormerStorage>() is { } former
        ? _after.GetOrAdd(provider, name => new(services) { Stored = new(() => former.FormsOf(name)) }) : this;

    /// <inheritdoc/>
    public byte[] Encode<T>(T value) => _states.Write(value);

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [StorageForms.Format, ..] && Stored is not null ? Stored.Value.Decode<T>(bytes) : _states.Read<T>(bytes.Span)!;

    /// <inheritdoc/>
    public T DecodeResult<T>(ReadOnlyMemory<byte> bytes) =>
        // Older code stored none of a tuple's values: no answer is better than a wrong one.
        typeof(T).FullName!.StartsWith("System.ValueTuple`", StringComparison.Ordinal)
        && bytes.Span[StateCodec.HeaderBytes..].SequenceEqual("{}"u8)
            ? throw new FormatException("the result was not remembered.")
            : Decode<T>(bytes);

    /// <inheritdoc/>
    public void Follow<T>(T before, T after) => _states.Follow(before, after);

    /// <inheritdoc/>
    public IReadOnlyList<string> Problems(Type state) => _states.Problems(state);
}

/// <summary>
/// The stored form of strong states and remembered results. A singleton; register another one to replace the default, JSON.
/// </summary>
/// <remarks>
/// <para>What is written once must stay readable for the life of the data. Bytes must not name types (X2).</para>
/// <para>Whatever <see cref="Encode"/> accepts, <see cref="Decode"/> must return unchanged (G9). It must refuse anything else.</para>
/// </remarks>
public interface IStrongStateCodec
{
    /// <summary>Writes a value.</summary>
    /// <exception cref="StateNotKeptException">It would not round-trip unchanged.</exception>
    byte[] Encode<T>(T value);

    /// <summary>Reads a value.</summary>
    /// <exception cref="FormatException">The bytes are not a value of this type that this version can read.</exception>
    T Decode<T>(ReadOnlyMemory<byte> bytes);

    /// <summary>Reads a remembered result. It is never written back, so fields added by newer code may be dropped.</summary>
    /// <exception cref="FormatException">The bytes are not a value of this type.</exception>
    T DecodeResult<T>(ReadOnlyMemory<byte> bytes) => Decode<T>(bytes);

    /// <summary>Signals that a state replaces another, so any data kept beside the old one's members can carry over.</summary>
    void Follow<T>(T before, T after)
    {
    }

    /// <summary>Checks a state class at silo startup.</summary>
    /// <returns>Each member that cannot be kept, with the remedy; the silo does not start when there is one.</returns>
    IReadOnlyList<string> Problems(Type state) => [];
}
