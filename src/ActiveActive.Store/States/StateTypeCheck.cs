using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>Checks a state class, recursively, for anything that could be written but not read back.</summary>
internal sealed class StateTypeCheck(JsonSerializerOptions json)
{
    private static readonly HashSet<Type> Leaves =
    [
        typeof(string), typeof(decimal), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
        typeof(Guid), typeof(Uri), typeof(Version), typeof(Half),
        typeof(Int128), typeof(UInt128), typeof(byte[]), typeof(Memory<byte>), typeof(ReadOnlyMemory<byte>), typeof(JsonElement),
        typeof(JsonDocument),
    ];

    private readonly HashSet<Type> _seen = [];
    private readonly List<string> _problems = [];

    /// <summary>Each with member, reason and remedy.</summary>
    public IReadOnlyList<string> Problems(Type type)
    {
        Look(type, NameOf(type));
        return _problems;
    }

    /// <summary>Whether the serializer alone preserves every value of a type.</summary>
    public static bool IsLeaf(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsEnum || (type.IsPrimitive && type != typeof(IntPtr) && type != typeof(UIntPtr)) || Leaves.Contains(type)
            || typeof(JsonNode).IsAssignableFrom(type);
    }

    /// <summary>Whether a type belongs to .NET: its private parts are not ours to store.</summary>
    public static bool IsFramework(Type type) =>
        type.Assembly.GetName().Name is { } name
        && (name.StartsWith("System.", StringComparison.Ordinal) || name is "System" or "mscorlib" or "netstandard");

    /// <summary>A member's name in code.</summary>
    public static string NameOf(JsonPropertyInfo member) => member.AttributeProvider is MemberInfo { Name: var name } ? name : member.Name;

    /// <summary>A type's name in code.</summary>
    public static string NameOf(Type type) =>
        !type.IsGenericType ? type.Name : $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>";

    private void Look(Type type, string at)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (IsLeaf(type) || !_seen.Add(type)) return;
        try
        {
            var info = json.GetTypeInfo(type);
            if (RefusedTypes.ReasonOf(info) is { } reason) throw new NotSupportedException(reason);
            switch (info.Kind)
            {
                case JsonTypeInfoKind.Object:
                    LookAtObject(info, at);
                    break;
                case JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary:
                    RequireFillable(info);
                    if (info.KeyType is { } key) LookAtKey(key, at);
                    Look(info.ElementType!, $"{at}[]");
                    break;
                default:
                    if (info.Converter is IRebuilt rebuilt) Look(rebuilt.Stored, at);
                    else if (info.Converter is IUnionCases union)
                        foreach (var one in union.Cases) Look(one, $"{at}({one.Name})");
                    else if (info.Converter.GetType().Assembly == typeof(JsonConverter).Assembly)
                        throw new NotSupportedException(Remedy(type));
                    break;
            }
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            _problems.Add(
                $"{at} cannot be stored: {error.Message}" + (error.Message.Contains("collides", StringComparison.Ordinal)
                    ? " Upper and lower case count as one: put [JsonPropertyName(\"…\")] on one of them." : ""));
        }
    }

    private void LookAtObject(JsonTypeInfo info, string at)
    {
        if (info.PolymorphismOptions is { } options)
        {
            foreach (var derived in options.DerivedTypes)
            {
                var name = derived.DerivedType.Name;
                if (derived.TypeDiscriminator is null)
                    throw new NotSupportedException(
                        $"[JsonDerivedType(typeof({name}))] has no name to read it by. Give it one: "
                        + $"[JsonDerivedType(typeof({name}), \"a name\")].");
                Look(derived.DerivedType, $"{at}({derived.DerivedType.Name})");
            }
        }
        else if (info.Type.IsAbstract)
        {
            throw new NotSupportedException(
                $"{NameOf(info.Type)} is {(info.Type.IsInterface ? "an interface" : "abstract")}, and what is stored does not name types. "
                + "Put [JsonDerivedType(typeof(…), \"a name\")] on it for each class it may be, make it closed, or declare the class "
                + "itself.");
        }

        foreach (var member in info.Properties)
            if (member is { Get: not null, IsExtensionData: false, CustomConverter: null })
                Look(member.PropertyType, $"{at}.{NameOf(member)}");
    }

    /// <summary>The serializer reports collections it cannot create only when reading.</summary>
    private static void RequireFillable(JsonTypeInfo info)
    {
        try
        {
            JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", info);
        }
        catch (NotSupportedException)
        {
            throw new NotSupportedException(
                $"a {NameOf(info.Type)} cannot be filled again. Declare a list, an array, a set or a dictionary.");
        }
    }

    private void LookAtKey(Type key, string at)
    {
        if (IsLeaf(key) && key != typeof(byte[]) && !typeof(JsonNode).IsAssignableFrom(key)) return;
        var converter = json.GetTypeInfo(key).Converter;
        if (converter.GetType().GetMethod(
            nameof(JsonConverter<int>.WriteAsPropertyName))?.DeclaringType is { IsGenericType: true } declaring
            && declaring.GetGenericTypeDefinition() == typeof(JsonConverter<>))
            throw new NotSupportedException(
                $"a {NameOf(key)} cannot be a key. Use a string, a number or an enum as the key, or keep a list of pairs.");
    }

    private static string Remedy(Type type) =>
        type == typeof(object) ? "an object may be anything, and what is stored does not name types. Declare the type it is."
        : typeof(Delegate).IsAssignableFrom(type)
        ? "code cannot be stored. Put [JsonIgnore] on the member, and set it when the grain is activated."
        : $"a {NameOf(type)} has no value that could be stored. Put [JsonIgnore] on the member, or keep what it is made from.";
}
