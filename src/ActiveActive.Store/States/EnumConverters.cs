using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>Enums by name in camel case.</summary>
internal sealed class EnumConverters : JsonConverterFactory
{
    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum;

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(EnumConverter<>).MakeGenericType(typeToConvert), options)!;
}

/// <summary>
/// Converts one enum. An unknown name is read as a value that no member has, and written back as that name, so a renamed member neither
/// makes a state unreadable nor is mistaken for another. A value without a name is written as its number.
/// </summary>
internal sealed class EnumConverter<T> : JsonConverter<T> where T : struct, Enum
{
    private const string Separator = ", ";

    private static readonly bool IsFlags = typeof(T).IsDefined(typeof(FlagsAttribute), inherit: false);
    private static readonly ulong AllBits = Enum.GetValues<T>().Aggregate(0ul, (bits, value) => bits | BitsOf(value));
    private static readonly bool IsZeroNamed = Enum.IsDefined(default(T));

    private readonly JsonConverter<T> _named;
    private readonly JsonSerializerOptions _names;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, T> _lost = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<ulong, string> _lostNames = new();

    public EnumConverter(JsonSerializerOptions options)
    {
        _named = (JsonConverter<T>)new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false).CreateConverter(
            typeof(T), options);
        _names = new JsonSerializerOptions { Converters = { _named } };
    }

    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.String) return _named.Read(ref reader, typeToConvert, options);
        if (!_lost.IsEmpty && _lost.TryGetValue(reader.GetString()!, out var lost)) return lost;
        try
        {
            return _named.Read(ref reader, typeToConvert, options);
        }
        catch (JsonException)
        {
            return ReadLost(reader.GetString()!);
        }
    }

    /// <inheritdoc/>
    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (!_lost.IsEmpty && _lost.TryGetValue(reader.GetString()!, out var lost)) return lost;
        try
        {
            return _named.ReadAsPropertyName(ref reader, typeToConvert, options);
        }
        catch (JsonException)
        {
            return ReadLost(reader.GetString()!);
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (UnnamedText(value) is { } text) writer.WriteStringValue(text);
        else _named.Write(writer, value, options);
    }

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (UnnamedText(value) is { } text) writer.WritePropertyName(text);
        else _named.WriteAsPropertyName(writer, value, options);
    }

    private static ulong BitsOf(T value) => Unsafe.SizeOf<T>() switch
    {
        1 => Unsafe.As<T, byte>(ref value),
        2 => Unsafe.As<T, ushort>(ref value),
        4 => Unsafe.As<T, uint>(ref value),
        _ => Unsafe.As<T, ulong>(ref value),
    };

    private static T ValueOf(ulong bits) => (T)Enum.ToObject(typeof(T), bits);

    /// <summary>The text for a value that is not composed of members; null if it is.</summary>
    private string? UnnamedText(T value)
    {
        var bits = BitsOf(value);
        if (!IsFlags) return Enum.IsDefined(value) ? null : _lostNames.TryGetValue(bits, out var name) ? name : value.ToString("D");
        if (bits == 0) return IsZeroNamed ? null : "0";
        if ((bits & ~AllBits) == 0) return null;
        var names = _lostNames.Where(lost => (bits & lost.Key) != 0).ToArray();
        var known = names.Aggregate(bits, (rest, lost) => rest & ~lost.Key);
        if (names.Length == 0 || (known & ~AllBits) != 0) return value.ToString("D");
        return string.Join(Separator, (known == 0 ? [] : NamesOf(known)).Concat(names.Select(lost => lost.Value)));
    }

    private string[] NamesOf(ulong bits) => [JsonSerializer.SerializeToElement(ValueOf(bits), _names).GetString()!];

    private T ReadLost(string text)
    {
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return (T)Enum.ToObject(typeof(T), number);
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var large)) return ValueOf(large);
        lock (_gate)
        {
            if (_lost.TryGetValue(text, out var known)) return known;
            return _lost[text] = IsFlags
                ? ValueOf(text.Split(Separator).Aggregate(0ul, (bits, name) => bits | FlagOf(name)))
                : ValueOf(Reserve(text, FreeValue(text)));
        }
    }

    private ulong Reserve(string name, ulong bits)
    {
        _lostNames[bits] = name;
        return bits;
    }

    /// <summary>Maps a name to the same value in every silo, as far as the members' values allow.</summary>
    private ulong FreeValue(string name)
    {
        var most = (1ul << ((8 * Unsafe.SizeOf<T>()) - 1)) - 1;
        var first = name.Aggregate(14695981039346656037ul, (hash, c) => (hash ^ c) * 1099511628211ul) & most; // FNV-1a
        for (var i = 0ul; i < 256; i++)
        {
            var bits = (first + i) & most;
            if (!Enum.IsDefined(ValueOf(bits)) && !_lostNames.ContainsKey(bits)) return bits;
        }

        throw TooMany(name);
    }

    private ulong FlagOf(string name)
    {
        try
        {
            return BitsOf(JsonSerializer.Deserialize<T>(JsonSerializer.SerializeToUtf8Bytes(name), _names));
        }
        catch (JsonException)
        {
            foreach (var lost in _lostNames)
                if (lost.Value == name) return lost.Key;
            for (var bit = (8 * Unsafe.SizeOf<T>()) - 1; bit >= 0; bit--)
                if ((AllBits & (1ul << bit)) == 0 && !_lostNames.ContainsKey(1ul << bit)) return Reserve(name, 1ul << bit);
            throw TooMany(name);
        }
    }

    private static JsonException TooMany(string name) => new(
        $"{typeof(T).Name} has no member '{name}' any more, and no value left that could stand for it: put "
        + $"[JsonStringEnumMemberName(\"{name}\")] on the one that took its place.");
}
