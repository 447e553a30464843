using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Orleans;
using Orleans.Serialization;

namespace ActiveActive.Store;

/// <summary>The JSON contract of state classes.</summary>
internal static class StateContract
{
    /// <summary>Options for writing computed members, which older readers may still treat as settable. Nothing reads them here.</summary>
    public static JsonSerializerOptions Plain { get; } = Base(
        new DefaultJsonTypeInfoResolver(), new JsonStringEnumConverter(JsonNamingPolicy.CamelCase));

    /// <summary>Creates the contract.</summary>
    public static JsonSerializerOptions Create(Func<IGrainFactory>? grains, Func<Serializer>? handles, bool writesComputed) => Base(
        new DefaultJsonTypeInfoResolver
        {
            Modifiers =
            {
                RefusedTypes.Or(ClosedTypes.Complete), RefusedTypes.Or(info => StateMembers.Complete(info, writesComputed)),
                RefusedTypes.Or(StateCollections.Complete),
            }
        },
        new EnumConverters(), new GrainReferenceConverters(grains), new HandleConverters(handles), new TextConverters(),
        new RebuiltConverters(), new UnionConverters());

    private static JsonSerializerOptions Base(IJsonTypeInfoResolver resolver, params JsonConverter[] converters)
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            MaxDepth = StateCodec.MaxDepth,
            // Text as it is: escapes would make a name up to three times as long, and no HTML page ever holds these bytes.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            NumberHandling = JsonNumberHandling.Strict,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            TypeInfoResolver = resolver,
        };
        foreach (var converter in converters) options.Converters.Add(converter);
        return options;
    }
}

/// <summary>
/// Extends the serializer's default, public properties, until every field of an object round-trips: adds fields, properties without a
/// public setter, and private members.
/// </summary>
internal static class StateMembers
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>A contract modifier.</summary>
    /// <exception cref="NotSupportedException">The type cannot round-trip; the message says why and what to do.</exception>
    public static void Complete(JsonTypeInfo info, bool writesComputed)
    {
        if (info.Kind != JsonTypeInfoKind.Object || info.Type == typeof(object) || info.Type.IsInterface) return;
        // The struct inside has a contract of its own.
        if (Nullable.GetUnderlyingType(info.Type) is not null) return;
        // Its properties touch all its fields, but hold none of its text.
        if (info.Type == typeof(StringBuilder)) throw new NotSupportedException("a StringBuilder's text would be lost. Keep a string.");
        var members = new StateObject(info);
        for (var level = info.Type; level is not null && level != typeof(object) && level != typeof(ValueType); level = level.BaseType)
            foreach (var field in level.GetFields(Declared)) members.Cover(field);
        members.Finish(writesComputed);
        OrleansAttributes.Follow(info);
        OrleansAttributes.RefuseOtherNames(info);
        UnknownMembers.Keep(info);
        RequireDeclaredType(info);
    }

    /// <summary>An instance of a derived class would be read back as the declared class.</summary>
    private static void RequireDeclaredType(JsonTypeInfo info)
    {
        var type = info.Type;
        if (type.IsSealed || info.PolymorphismOptions is not null) return;
        info.OnSerializing += value =>
        {
            if (value.GetType() != type)
                throw new NotSupportedException(
                    $"a {value.GetType().Name} would come back as a {type.Name}. Put [JsonDerivedType(typeof({value.GetType().Name}), "
                    + $"\"a name\")] on {type.Name}.");
        };
    }
}

/// <summary>
/// Stored members that the class lacks: removed ones, or ones from newer code. They stay with the object and are written back, so neither a
/// rollback nor removing a member loses data.
/// </summary>
/// <remarks>Structs have no identity to attach them to, so theirs are dropped on the next write.</remarks>
internal static class UnknownMembers
{
    private static readonly ConditionalWeakTable<object, IDictionary<string, JsonElement>> Kept = [];

    /// <summary>Almost always false, which skips the lookup.</summary>
    private static volatile bool _isAny;

    /// <summary>Makes a class's objects keep them, unless the class specifies otherwise.</summary>
    public static void Keep(JsonTypeInfo info)
    {
        if (info.Type.IsValueType || info.UnmappedMemberHandling is not null || info.Properties.Any(p => p.IsExtensionData)) return;
        var rest = info.CreateJsonPropertyInfo(typeof(IDictionary<string, JsonElement>), "\0rest");
        rest.IsExtensionData = true;
        rest.Get = static of => _isAny && Kept.TryGetValue(of, out var kept) ? kept : null;
        rest.Set = static (of, kept) =>
        {
            if (kept is null) return;
            _isAny = true;
            Kept.AddOrUpdate(of, (IDictionary<string, JsonElement>)kept);
        };
        info.Properties.Add(rest);
    }

    /// <summary>Carries unknown members over to a replacement object and the objects it contains.</summary>
    public static void Follow(object? before, object? after, JsonSerializerOptions json, int depth = 0)
    {
        if (!_isAny || before is null || after is null || ReferenceEquals(before, after) || before.GetType() != after.GetType()
            || depth == StateCodec.MaxDepth) return;
        if (Kept.TryGetValue(before, out var kept)) Kept.TryAdd(after, kept);
        if (StateTypeCheck.IsLeaf(after.GetType()) || json.GetTypeInfo(after.GetType()) is not { Kind: JsonTypeInfoKind.Object } info)
            return;
        foreach (var member in info.Properties)
            if (member is { IsExtensionData: false, Get: { } get, PropertyType.IsValueType: false })
                Follow(get(before), get(after), json, depth + 1);
    }
}
