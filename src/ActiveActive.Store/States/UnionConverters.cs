using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Orleans;

namespace ActiveActive.Store;

/// <summary>Stores a union as <c>{"$type": "Cat", "value": …}</c>, and one without a value as <c>{}</c>.</summary>
/// <remarks>The serializer's own form names no case, so it cannot tell two classes or two kinds of number apart.</remarks>
internal sealed class UnionConverters : JsonConverterFactory
{
    /// <summary>The member that names the case, as it names a derived class.</summary>
    public const string Kind = "$type";

    public const string Value = "value";

    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsDefined(typeof(UnionAttribute), inherit: false)
        && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        var union = new DefaultJsonTypeInfoResolver().GetTypeInfo(typeToConvert, StateContract.Plain);
        if (union.UnionCases.CountBy(one => NameOf(one.CaseType)).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            return RefusedTypes.Converter(typeToConvert, $"two of its cases are named {twice}. Rename one of them.");
        return (JsonConverter)Activator.CreateInstance(typeof(UnionConverter<>).MakeGenericType(typeToConvert), union)!;
    }

    /// <summary>The stored name of a case.</summary>
    public static string NameOf(Type type) => StateTypeCheck.NameOf(Nullable.GetUnderlyingType(type) ?? type);
}

/// <summary>Exposes what a union is made of.</summary>
internal interface IUnionCases
{
    IEnumerable<Type> Cases { get; }

    /// <summary>The case that a union has, and its value; nulls if it has none.</summary>
    (Type? Case, object? Value) Open(object union);
}

/// <summary>One union.</summary>
/// <param name="contract">The serializer's own contract, which makes it and takes it apart.</param>
internal sealed class UnionConverter<T>(JsonTypeInfo contract) : JsonConverter<T>, IUnionCases
{
    /// <inheritdoc/>
    public IEnumerable<Type> Cases { get; } = [.. contract.UnionCases.Select(one => one.CaseType)];

    /// <inheritdoc/>
    public (Type? Case, object? Value) Open(object union) => contract.UnionDeconstructor!(union);

    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var stored = JsonElement.ParseValue(ref reader);
        if (stored.ValueKind == JsonValueKind.Null || stored.GetPropertyCount() == 0) return default;
        if (!stored.TryGetProperty(UnionConverters.Kind, out var kind) || !stored.TryGetProperty(UnionConverters.Value, out var value))
            throw new JsonException($"what is stored for {StateTypeCheck.NameOf(typeof(T))} is no union.");
        var name = kind.GetString();
        var type = Cases.FirstOrDefault(one => UnionConverters.NameOf(one) == name)
            ?? Cases.FirstOrDefault(one => one.GetCustomAttributes<AliasAttribute>(inherit: false).Any(former => former.Alias == name))
            ?? throw new JsonException($"{StateTypeCheck.NameOf(typeof(T))} has no case {name}. A renamed one needs [Alias(\"{name}\")].");
        return (T)contract.UnionConstructor!(type, value.Deserialize(type, options));
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        if (Open(value!) is ({ } type, var held))
        {
            writer.WriteString(UnionConverters.Kind, UnionConverters.NameOf(type));
            writer.WritePropertyName(UnionConverters.Value);
            JsonSerializer.Serialize(writer, held, type, options);
        }

        writer.WriteEndObject();
    }
}
