using ActiveActive.Store;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Serializes grain state for the site's store in the format of <see cref="StateCodec"/>, with a size limit.</summary>
/// <remarks>Size and depth are capped in both directions. State of a newer format or schema is rejected: reading part of it and writing it
/// back would lose the newer code's data. Safe for concurrent use.</remarks>
public sealed class StateSerializer : IGrainStorageSerializer
{
    /// <summary>The only format so far.</summary>
    public const byte Format = StateCodec.Format;

    /// <summary>Deepest nesting read or written.</summary>
    public const int MaxDepth = StateCodec.MaxDepth;

    /// <summary>Our formats are numbered from 1. Orleans' own formats start with a higher byte than this.</summary>
    private const byte MostForms = 0x1F;

    private readonly int _maxBytes;
    private readonly StateCodec _states;

    /// <summary>Creates a serializer that refuses states with references to grains.</summary>
    /// <param name="maxBytes">Largest stored form in bytes, the header included.</param>
    public StateSerializer(int maxBytes) : this(maxBytes, new StateCodec())
    {
    }

    /// <summary>Creates a serializer.</summary>
    /// <param name="maxBytes">Largest stored form in bytes, the header included.</param>
    /// <param name="states">The codec.</param>
    public StateSerializer(int maxBytes, StateCodec states)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxBytes, StateCodec.HeaderBytes);
        ArgumentNullException.ThrowIfNull(states);
        (_maxBytes, _states) = (maxBytes, states);
    }

    /// <summary>Reads pre-migration state in Orleans' JSON and binary formats; if null, such state is rejected.</summary>
    internal Lazy<(IGrainStorageSerializer Json, IGrainStorageSerializer Binary)>? Former { get; init; }

    /// <summary>What the provider writes with in plain Orleans.</summary>
    internal IGrainStorageSerializer Plain => Former!.Value.Json;

    /// <inheritdoc/>
    /// <exception cref="StoredStateException">The state is too large, or would not round-trip.</exception>
    public BinaryData Serialize<T>(T? input)
    {
        if (PlainPass.Current is not null) return Plain.Serialize(input);
        var pass = StatePass.Current;
        if (pass is not null) _states.Follow(pass.Before, input);
        try
        {
            var bytes = _states.Write(input);
            pass?.Bytes = bytes.Length;
            return bytes.Length <= _maxBytes
                ? new BinaryData(bytes)
                : throw Refusal($"a state of {bytes.Length} bytes is larger than Store:MaxStateBytes ({_maxBytes}).");
        }
        catch (StateNotKeptException refusal)
        {
            throw Refusal(refusal.Message, refusal);
        }
    }

    /// <inheritdoc/>
    /// <exception cref="StoredStateException">The bytes are not a state this code can read; nothing was changed.</exception>
    public T? Deserialize<T>(BinaryData input)
    {
        ArgumentNullException.ThrowIfNull(input);
        var bytes = input.ToMemory().Span;
        if (PlainPass.Current is { } plain)
        {
            if (bytes is not [Format, ..]) return ReadFormer<T>(input, bytes is [var mark, ..] ? mark : default);
            plain.HasMetOurFormat = true;
        }

        if (bytes.Length > _maxBytes) throw Refusal($"{bytes.Length} bytes are more than Store:MaxStateBytes ({_maxBytes}).");
        try
        {
            return Former is not null && bytes is [> MostForms and var first, ..] ? ReadFormer<T>(input, first) : _states.Read<T>(bytes);
        }
        catch (FormatException error)
        {
            throw Refusal(error.Message, error);
        }
    }

    private T? ReadFormer<T>(BinaryData input, byte first)
    {
        var (json, binary) = Former!.Value;
        try
        {
            var isJson = "{[\""u8.Contains(first) || (typeof(T).IsValueType && "-0123456789tfn"u8.Contains(first));
            return (isJson ? json : binary).Deserialize<T>(input);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new FormatException($"it is not a {typeof(T).Name} in Orleans' format: {error.Message}", error);
        }
    }

    private static StoredStateException Refusal(string message, Exception? cause = null)
    {
        var refusal = new StoredStateException(message, cause);
        if (StatePass.Current is { } pass) pass.Refusal = refusal;
        return refusal;
    }
}

/// <summary>Has a <see cref="StateSerializer"/> write for plain Orleans during one call, bypassing the provider between them.</summary>
internal sealed class PlainPass
{
    private static readonly AsyncLocal<PlainPass?> Of = new();

    public static PlainPass? Current => Of.Value;

    /// <summary>Whether it has read something that plain Orleans cannot.</summary>
    public bool HasMetOurFormat { get; set; }

    /// <summary>Begins one; it ends with the caller's method.</summary>
    public static PlainPass Begin() => Of.Value = new();
}

/// <summary>Stored bytes cannot be read by this version, or a state cannot be stored within its bounds. The store is unchanged.</summary>
[GenerateSerializer, Alias("aa.StoredState")]
public sealed class StoredStateException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.Internal, CallOutcome.NotApplied, message, inner);
