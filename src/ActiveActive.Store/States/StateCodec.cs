using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Serialization;

namespace ActiveActive.Store;

/// <summary>
/// The stored form of state classes, for every kind of state: one byte of format, two of the class's schema version (big-endian), then
/// JSON in UTF-8. An object is read back exactly as it was written (G9). One that would not be is refused before the write, with the
/// member and a remedy.
/// </summary>
/// <remarks>
/// <para>The reader supplies the type; the bytes at most choose among the cases that it declares (X2). So they cannot make the reader
/// load a type. Only Orleans' own handles name their class, which Orleans checks as it does in a call.</para>
/// <para>Thread-safe. Each type is checked once; checks that depend on the value run while it is written, without a second pass.</para>
/// </remarks>
public sealed class StateCodec
{
    /// <summary>The only format so far.</summary>
    public const byte Format = 1;

    /// <summary>Length of the header before the JSON.</summary>
    public const int HeaderBytes = 3;

    /// <summary>Deepest nesting read or written.</summary>
    public const int MaxDepth = 16;

    private readonly Func<IGrainFactory>? _grains;
    private readonly JsonSerializerOptions _json;
    private readonly ConcurrentDictionary<Type, string?> _judged = new();

    /// <summary>Creates a codec.</summary>
    /// <param name="grains">Creates the grain references in states; first called when one is met. Without it such states are
    /// refused.</param>
    public StateCodec(Func<IGrainFactory>? grains = null) : this(grains, handles: null, writesComputed: true)
    {
    }

    private StateCodec(Func<IGrainFactory>? grains, Func<Serializer>? handles, bool writesComputed) =>
        (_grains, _json) = (grains, StateContract.Create(grains, handles, writesComputed));

    /// <summary>The codec for states that are compared, where a computed member such as an age would look like a change.</summary>
    internal StateCodec WithoutComputed => field ??= new(_grains, handles: null, writesComputed: false);

    /// <summary>The contract of state classes.</summary>
    internal JsonSerializerOptions Json => _json;

    /// <summary>The codec of a silo, which also keeps grain references and Orleans' handles.</summary>
    internal static StateCodec Of(IServiceProvider silo) =>
        new(silo.GetRequiredService<IGrainFactory>, silo.GetRequiredService<Serializer>, writesComputed: true);

    /// <summary>Checks a state class without needing an instance.</summary>
    /// <returns>Each member that cannot be stored, with reason and remedy; empty if there is none.</returns>
    public IReadOnlyList<string> Problems(Type type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return type.ContainsGenericParameters
            ? [] : new StateTypeCheck(_json).Problems(type); // of a generic grain class it is known with the first write
    }

    /// <summary>Writes a value.</summary>
    /// <exception cref="StateNotKeptException">It would not round-trip; the message names the member and the remedy.</exception>
    public byte[] Write<T>(T? value)
    {
        Require(typeof(T));
        byte[] payload;
        try
        {
            payload = JsonSerializer.SerializeToUtf8Bytes(value, _json);
            if (LostText.IsIn(payload)) LostText.Require(value, _json);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var (path, reason) = FaultyMember.Find(value, typeof(T), _json, error);
            throw new StateNotKeptException($"{StateTypeCheck.NameOf(typeof(T))}{path} cannot be stored: {reason}");
        }

        var bytes = new byte[HeaderBytes + payload.Length];
        bytes[0] = Format;
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(1), SchemaOf<T>.Version);
        payload.CopyTo(bytes, HeaderBytes);
        return bytes;
    }

    /// <summary>As <see cref="Write"/>, but only to compare it: the class's callbacks do not run.</summary>
    internal byte[] Picture<T>(T? value)
    {
        OrleansAttributes.IsComparing = true;
        try
        {
            return Write(value);
        }
        finally
        {
            OrleansAttributes.IsComparing = false;
        }
    }

    /// <summary>Reads a value.</summary>
    /// <exception cref="FormatException">This version cannot read the bytes as this type; the message says why and what to do.</exception>
    public T? Read<T>(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes) throw new FormatException($"{bytes.Length} bytes are fewer than the header of {HeaderBytes}.");
        if (bytes[0] != Format)
            throw new FormatException(
                $"format {bytes[0]} is unknown to this version, which reads format {Format}: run the version that wrote it.");
        var schema = BinaryPrimitives.ReadUInt16BigEndian(bytes[1..]);
        if (schema == 0) throw new FormatException("schema 0 is none: the bytes are damaged.");
        if (schema > SchemaOf<T>.Version)
            throw new FormatException(
                $"schema {schema} is newer than the {SchemaOf<T>.Version} that {StateTypeCheck.NameOf(typeof(T))} has in this version: "
                + $"run the version that wrote it.");
        try
        {
            return JsonSerializer.Deserialize<T>(bytes[HeaderBytes..], _json);
        }
        catch (Exception error)
            when (error is not StateRenamedException and (JsonException or NotSupportedException or ArgumentException or FormatException
                or OverflowException or InvalidOperationException or InvalidCastException or TargetInvocationException))
        {
            throw new FormatException(
                $"the payload is not a state of schema {schema} that {StateTypeCheck.NameOf(typeof(T))} can hold: "
                + $"{(error as TargetInvocationException)?.InnerException?.Message ?? error.Message} Give the member back the type it had, "
                + "and the new one another name; or, if the class's own code has thrown, let it accept the value. Members that must "
                + "fit together in replicated state need [OneValue] on their class.", error);
        }
    }

    /// <summary>
    /// Declares that one object replaces another, so that its unknown stored members carry over: those the class no longer has, or does not
    /// have yet.
    /// </summary>
    public void Follow(object? before, object? after) => UnknownMembers.Follow(before, after, _json);

    /// <exception cref="StateNotKeptException">The type cannot be stored.</exception>
    private void Require(Type type)
    {
        var problem = _judged.GetOrAdd(
            type, static (type, codec) => codec.Problems(type) is [_, ..] problems ? string.Join(' ', problems) : null, this);
        if (problem is not null) throw new StateNotKeptException(problem);
    }

    private static class SchemaOf<T>
    {
        public static readonly ushort Version = (ushort)(typeof(T).GetCustomAttribute<StateSchemaAttribute>()?.Version ?? 1);
    }
}
