using System.Text.Json.Nodes;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>
/// The stored forms of a state that a grain gives to a provider: that of <see cref="StateCodec"/>, or <see cref="Format"/>, one byte that
/// names a serializer, and what that serializer wrote. Any form can be read, so a state survives a change of provider or attribute.
/// </summary>
/// <param name="services">The silo's.</param>
/// <param name="serializer">The provider's, so that exactly the same members are kept; null if it is not known.</param>
internal sealed class StorageForms(IServiceProvider services, IGrainStorageSerializer? serializer) : IStrongStateCodec
{
    public const byte Format = 2;
    public const byte OrleansJson = 1;

    private const byte Nothing = 0;
    private const byte OrleansBinary = 2;
    private const byte OwnSerializer = 3;

    private readonly StateCodec _states = StateCodec.Of(services);

    /// <summary>The form of a state that was cleared and must not be imported again.</summary>
    public static byte[] Cleared => [Format, Nothing];

    /// <summary>Begins bytes that only their grain can read. Any release takes them for a state of some serializer.</summary>
    public static ReadOnlySpan<byte> OpaqueMark => [Format, OwnSerializer];

    /// <summary>
    /// The forms of the provider's transactional states. Each access to one gets a copy through the stored form. So that is Orleans'
    /// binary one, which keeps what Orleans' copy does, unless the application shapes it.
    /// </summary>
    public StorageForms ForTransactions => field ??= new(services, serializer) { AreTransactional = true };

    private bool AreTransactional { get; init; }

    // Resolved late: serializers need grain references, which need much of the silo.
    private IGrainStorageSerializer Own => field ??= serializer ?? services.GetRequiredService<IGrainStorageSerializer>();

    private IGrainStorageSerializer Json =>
        field ??= Own as JsonGrainStorageSerializer ?? ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services);

    private IGrainStorageSerializer Binary =>
        field ??= Own as OrleansGrainStorageSerializer ?? ActivatorUtilities.CreateInstance<OrleansGrainStorageSerializer>(services);

    private ApplicationConverters Converters => field ??= new((JsonGrainStorageSerializer)Json);

    /// <summary>What follows the <see cref="OpaqueMark"/>.</summary>
    /// <exception cref="FormatException">There is none.</exception>
    public static ReadOnlyMemory<byte> OpaqueIn(ReadOnlyMemory<byte> stored) =>
        stored.Span.StartsWith(OpaqueMark) ? stored[OpaqueMark.Length..] : throw new FormatException("it is another kind of state.");

    /// <summary>Whether a stored form is a state, and not the mark of a cleared one.</summary>
    public static bool HasState(ReadOnlySpan<byte> stored) => stored is not ([] or [Format, Nothing] or [StateCodec.Format, .., (byte)' ']);

    /// <summary>
    /// Whether the application's code decides what is stored of a class. It may encrypt, so such a state is written in no other form.
    /// </summary>
    public bool IsShapedByApplication<T>() => FormOf(Own) switch
    {
        OrleansBinary => false,
        OrleansJson => Converters.ApplyTo(typeof(T)),
        _ => true,
    };

    /// <inheritdoc/>
    public byte[] Encode<T>(T value)
    {
        try
        {
            if (AreTransactional) return Write(value, IsShapedByApplication<T>() ? Own : Binary);
            return WritesStateClass<T>() ? WriteChecked(value) : Write(value, Own);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new StateNotKeptException($"{typeof(T)} cannot be stored: {error.Message}");
        }
    }

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlyMemory<byte> bytes) =>
        AreTransactional && bytes.Span is [Format, OrleansBinary, ..] && IsShapedByApplication<T>()
            ? RequireKept(DecodeAnyForm<T>(bytes)) : DecodeAnyForm<T>(bytes);

    /// <summary>Decodes a grain's state.</summary>
    /// <param name="bytes">Its stored form.</param>
    /// <param name="state">Its name.</param>
    /// <param name="grain">Its grain.</param>
    /// <param name="isWrittenBack">Whether the caller will store it in these forms again.</param>
    /// <exception cref="StateUnreadableException">It cannot be read.</exception>
    public T Read<T>(ReadOnlyMemory<byte> bytes, string state, GrainId grain, bool isWrittenBack = false)
    {
        try
        {
            var value = Decode<T>(bytes);
            return isWrittenBack && bytes.Span is [StateCodec.Format, ..] && !WritesStateClass<T>() ? RequireKept(value) : value;
        }
        catch (FormatException error)
        {
            throw new StateUnreadableException($"the state '{state}' of {grain} cannot be read and is left as it is: {error.Message}");
        }
    }

    /// <summary>Checks a state that was stored in another form, which may have kept more than its next write will.</summary>
    /// <exception cref="FormatException">That write would change a member.</exception>
    public T RequireKept<T>(T value)
    {
        try
        {
            var copy = DecodeAnyForm<T>(Encode(value));
            // Pictures also show members that the class no longer has, and object graphs those that are not meant to be stored.
            return value is null || copy is null || JsonNode.DeepEquals(PictureOf(value), PictureOf(copy))
                || ObjectGraphs.FindDifference(value, copy) is not { } member
                ? value
                : throw new FormatException(
                    $"it was stored in another format, and {Own.GetType().Name} would not keep {member}. Make that serializer keep the "
                    + "member, for example with Newtonsoft's [JsonProperty]; or mark it with [JsonIgnore].");
        }
        catch (StateNotKeptException)
        {
            return value; // nothing can be compared, or the write itself will be refused
        }
    }

    private static byte FormOf(IGrainStorageSerializer serializer) =>
        serializer.GetType() == typeof(JsonGrainStorageSerializer) ? OrleansJson
        : serializer.GetType() == typeof(OrleansGrainStorageSerializer) ? OrleansBinary : OwnSerializer;

    private static byte[] Write<T>(T value, IGrainStorageSerializer writer) =>
        [Format, FormOf(writer), .. writer.Serialize(value).ToMemory().Span];

    private bool WritesStateClass<T>() => serializer is null && !IsShapedByApplication<T>();

    private JsonNode? PictureOf<T>(T value) => JsonNode.Parse(_states.WithoutComputed.Picture(value).AsSpan(StateCodec.HeaderBytes));

    private T DecodeAnyForm<T>(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [Format, var form, ..]) return _states.Read<T>(bytes.Span)!;
        services.GetService<StoredTypes>()?.Allow(typeof(T));
        try
        {
            return form switch
            {
                Nothing => Activator.CreateInstance<T>(),
                OrleansJson => Json.Deserialize<T>(new(bytes[2..]))!,
                OrleansBinary => Binary.Deserialize<T>(new(bytes[2..]))!,
                // Orleans' JSON would read many a foreign one, and leave out what it does not recognise.
                OwnSerializer when FormOf(Own) != OwnSerializer => throw new FormatException(
                    "a serializer of the application wrote it: give the provider that GrainStorageSerializer again, "
                    + "and name the provider in the ImportFrom of a [StrongState]."),
                OwnSerializer => Own.Deserialize<T>(new(bytes[2..]))!,
                _ => throw new FormatException($"serializer {form} is unknown to this version: run the version that wrote it."),
            };
        }
        catch (Exception error) when (error is not (OutOfMemoryException or FormatException))
        {
            throw new FormatException($"it is not a {typeof(T)}: {error.Message}", error);
        }
    }

    /// <summary>Nobody has seen this class survive the silo's serializer, so the codec that keeps all or refuses comes first.</summary>
    private byte[] WriteChecked<T>(T value)
    {
        try
        {
            return _states.Write(value);
        }
        catch (StateNotKeptException refusal)
        {
            var bytes = Write(value, Own);
            return Write(Decode<T>(bytes), Own).Length == bytes.Length ? bytes : throw new FormatException(
                $"{Own.GetType().Name} does not read back all that it writes. {refusal.Message}");
        }
    }
}
