using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Derives how state classes merge from their storage contract. Thread-safe.</summary>
/// <param name="json">The contract.</param>
/// <param name="isFormatOne">Whether to keep whole what format 1 cannot merge.</param>
internal sealed class MergeShapes(JsonSerializerOptions json, bool isFormatOne = false)
{
    private static readonly string[] Unordered = ["Sorted", "Immutable", "IImmutable", "Concurrent", "Frozen"];

    private readonly ConcurrentDictionary<Type, MergeShape> _known = new();
    private readonly ConcurrentDictionary<Type, MergeShape> _counters = new();

    /// <summary>How a class merges.</summary>
    public MergeShape Of(Type type) => _known.GetOrAdd(Nullable.GetUnderlyingType(type) ?? type, Find);

    /// <summary>How a state merges whose parameter may have <see cref="AddsUpAttribute"/>.</summary>
    public MergeShape Of(Type type, bool addsUp) => addsUp ? _counters.GetOrAdd(type, of => AddingUp(of, null)) : Of(type);

    /// <summary>A new object, which no callback has taken for a stored one; null if it cannot be made.</summary>
    public static object? NewOf(JsonTypeInfo info)
    {
        try
        {
            return info.Kind == JsonTypeInfoKind.Object && info.CreateObject is { } create
                ? create() : JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Enumerable ? "[]" : "{}", info);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null; // then it says so to whoever reads one
        }
    }

    /// <summary>The range of a type that can add up; null for any other.</summary>
    public static (decimal Least, decimal Most)? RangeOf(Type type) => Type.GetTypeCode(type) switch
    {
        _ when type.IsEnum => null,
        TypeCode.SByte => (sbyte.MinValue, sbyte.MaxValue),
        TypeCode.Byte => (byte.MinValue, byte.MaxValue),
        TypeCode.Int16 => (short.MinValue, short.MaxValue),
        TypeCode.UInt16 => (ushort.MinValue, ushort.MaxValue),
        TypeCode.Int32 => (int.MinValue, int.MaxValue),
        TypeCode.UInt32 => (uint.MinValue, uint.MaxValue),
        TypeCode.Int64 => (long.MinValue, long.MaxValue),
        TypeCode.UInt64 => (ulong.MinValue, ulong.MaxValue),
        TypeCode.Decimal => (decimal.MinValue, decimal.MaxValue),
        _ => null,
    };

    private static MergeShape Refused(string reason) => new(MergeKind.Refused) { Reason = reason };

    private static bool IsSet(Type type) => type.GetInterfaces().Append(type).Any(
        i => i.IsGenericType && i.GetGenericTypeDefinition() is var known
            && (known == typeof(ISet<>) || known == typeof(IReadOnlySet<>) || known == typeof(IImmutableSet<>)));

    private static bool IsKeyed(Type? type) =>
        type is not null
            && ((type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyedCollection<,>)) || IsKeyed(type.BaseType));

    private static bool KeepsOrder(Type? type) => type is null
        || (!(StateTypeCheck.IsFramework(type) && Unordered.Any(kind => type.Name.StartsWith(kind, StringComparison.Ordinal)))
            && KeepsOrder(type.BaseType));

    private static IEqualityComparer<string>? ComparerOf(object? initial) =>
        initial is null ? null : StateCollections.ComparerOf(initial) as IEqualityComparer<string>;

    private MergeShape Whole(Func<MergeShape> inside) =>
        new(MergeKind.Value) { FindInside = new(() => inside().Inside), InsideOf = type => Of(type).Inside };

    private MergeShape Find(Type type)
    {
        // It may have been a counter, whose sum has to fit.
        if (RangeOf(type) is var (least, most)) return new(MergeKind.Value) { Least = least, Most = most };
        if (StateTypeCheck.IsLeaf(type)) return MergeShape.Value;
        if (type.IsDefined(typeof(OneValueAttribute), inherit: true)) return Whole(() => PartsOf(type, null));
        var info = json.GetTypeInfo(type);
        if (info.PolymorphismOptions is not null)
            return RefusedInside(type, "is closed or has [JsonDerivedType],") ?? Whole(() => PartsOf(type, null));
        if (info is { Kind: JsonTypeInfoKind.None, Converter: not IRebuilt })
            return RefusedInside(type, info.Converter is IUnionCases ? "is a union" : "has a [JsonConverter]") ?? MergeShape.Value;
        return info.Kind == JsonTypeInfoKind.Object && type.IsValueType && (isFormatOne || AddsUpMarks.FindIn(type, json) is null)
            ? Whole(() => PartsOf(type, null)) : PartsOf(type, null);
    }

    /// <summary>How a type merges part by part.</summary>
    /// <param name="type">The type.</param>
    /// <param name="comparer">Of a dictionary.</param>
    /// <param name="entry">How a dictionary's values merge; null for as their type does.</param>
    private MergeShape PartsOf(Type type, IEqualityComparer<string>? comparer, MergeShape? entry = null)
    {
        var info = json.GetTypeInfo(type);
        if (info.Kind == JsonTypeInfoKind.Object)
            return new(MergeKind.Members) { Contract = info, FindMembers = new(() => MembersOf(info)) };
        if (info.Converter is IRebuilt rebuilt) info = json.GetTypeInfo(rebuilt.Stored);
        if (info.ElementType is not { } element || CollectionAccess.To(type, info.KeyType, element) is not { } access)
            return MergeShape.Value;
        var kind = info.Kind == JsonTypeInfoKind.Dictionary ? MergeKind.Entries
            : IsSet(type) && (isFormatOne || !KeepsOrder(type) || !HasIdentity(element)) ? MergeKind.Items : MergeKind.List;
        var keys = kind == MergeKind.List ? KeysOf(element) : [];
        if (keys is [] && IsKeyed(type) && !isFormatOne)
            return Refused(
                $"two sites may add one key to a {StateTypeCheck.NameOf(type)}. Put [Key] on the member of "
                + $"{StateTypeCheck.NameOf(element)} that is its key, or [OneValue] on the collection.");
        if (kind == MergeKind.Items && RefusedInside(element, "is an item of a set") is { } refused) return refused;
        var shape = new MergeShape(kind)
        {
            Contract = json.GetTypeInfo(element), Collection = access, Keys = keys, Comparer = comparer,
            KeepsOrder = kind == MergeKind.List || KeepsOrder(type),
            FindEntry = new(() => entry ?? (kind == MergeKind.Items ? Whole(() => Of(element)) : Of(element))),
        };
        var isOld = kind == MergeKind.List
            ? keys is [_, ..] && shape.Entry.Kind == MergeKind.Members
            : !type.IsGenericType || type.GetGenericTypeDefinition() != typeof(OrderedDictionary<,>);
        return isOld || !isFormatOne ? shape : MergeShape.Value;
    }

    /// <summary>Whether a set's items are told apart by something other than their content, as the entries of a list are.</summary>
    private bool HasIdentity(Type item) => KeysOf(item) is [_, ..] || (!item.IsValueType && !StateTypeCheck.IsLeaf(item)
        && json.GetTypeInfo(item) is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && item.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType == typeof(object)
        && !typeof(IEquatable<>).MakeGenericType(item).IsAssignableFrom(item));

    private string[] KeysOf(Type element) =>
        StateTypeCheck.IsLeaf(element) || json.GetTypeInfo(element) is not { Kind: JsonTypeInfoKind.Object } entry ? []
        : [.. entry.Properties.Where(p => p.Get is not null && Marked<KeyAttribute>(p)).Select(p => p.Name)
            .Take(isFormatOne ? 1 : int.MaxValue)];

    private bool Marked<TAttribute>(JsonPropertyInfo member) => isFormatOne
        ? member.AttributeProvider?.IsDefined(typeof(TAttribute), inherit: true) == true
        : AddsUpMarks.PlacesOf(member).Any(AddsUpMarks.Has<TAttribute>);

    private MergeShape? RefusedInside(Type type, string why) => !isFormatOne && AddsUpMarks.FindIn(type, json) is { } counter
        ? Refused(
            $"{counter} cannot add up, because {StateTypeCheck.NameOf(type)} {why} and merges as a whole. Use a dictionary or a list "
            + "of one class, or put [OneValue] on the member to keep the later value.")
        : null;

    private List<MergeMember> MembersOf(JsonTypeInfo info)
    {
        var initial = new Lazy<object?>(() => NewOf(info));
        var members = new List<MergeMember>();
        foreach (var member in info.Properties)
        {
            if (member is { IsExtensionData: true, AttributeProvider: not null })
                members.Add(new(member, Refused(
                    "[JsonExtensionData] has no declared members to merge by. Make it a dictionary without the attribute."), 0, default));
            if (!AddsUpMarks.IsStored(member)) continue;
            var value = initial.Value is { } of ? member.Get!(of) : null;
            members.Add(new(member, OfMember(member, value), members.Count, Omitted(member, info.Type, value)));
        }

        return members;
    }

    /// <summary>What a member is read as after it was left out, unless that is null.</summary>
    private JsonElement Omitted(JsonPropertyInfo member, Type owner, object? initial)
    {
        var type = member.PropertyType;
        var isStruct = type.IsValueType && Nullable.GetUnderlyingType(type) is null;
        var mayBeLeftOut = OrleansAttributes.ConditionOf(member, owner) is not null
            || (isStruct && member.AttributeProvider?.IsDefined(typeof(JsonIgnoreAttribute), inherit: true) == true);
        return mayBeLeftOut && (initial ?? (isStruct ? RuntimeHelpers.GetUninitializedObject(type) : null)) is { } value
            ? JsonSerializer.SerializeToElement(value, OptionsOf(member).GetTypeInfo(type)) : default;
    }

    private JsonSerializerOptions OptionsOf(JsonPropertyInfo member)
    {
        if (member.CustomConverter is null) return json;
        var options = new JsonSerializerOptions(json);
        options.Converters.Insert(0, member.CustomConverter);
        return options;
    }

    private MergeShape OfMember(JsonPropertyInfo member, object? initial)
    {
        var type = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        var (isWhole, isConverted) = (Marked<OneValueAttribute>(member), member.CustomConverter is not null);
        if (isFormatOne && initial is System.Collections.IEnumerable entries and not string && entries.Cast<object>().Any())
            return MergeShape.Value;
        if (Marked<AddsUpAttribute>(member))
        {
            var other = isWhole ? "OneValue" : isConverted ? "JsonConverter" : Marked<LatestWinsAttribute>(member) ? "LatestWins" : null;
            return other is null ? AddingUp(member.PropertyType, initial) : Refused($"[AddsUp] contradicts [{other}]. Remove one of them.");
        }

        if (isConverted) return (isWhole ? null : RefusedInside(type, "has a [JsonConverter] here")) ?? MergeShape.Value;
        if (!isFormatOne && StateCollections.HidesKind(type, initial)) type = initial.GetType();
        if (isWhole) return StateTypeCheck.IsLeaf(type) ? Of(type) : Whole(() => PartsOf(type, null));
        return ComparerOf(initial) is { } comparer && Of(type).Kind == MergeKind.Entries ? PartsOf(type, comparer) : Of(type);
    }

    private MergeShape AddingUp(Type type, object? initial, int depth = 0)
    {
        if (RangeOf(type) is var (least, most))
            return new(MergeKind.Sum) { Least = least, Most = most, Initial = Convert.ToDecimal(initial, CultureInfo.InvariantCulture) };
        if (depth < StateCodec.MaxDepth && Of(type) is { Kind: MergeKind.Entries, Contract.Type: var element }
            && AddingUp(element, null, depth + 1) is { Kind: not MergeKind.Refused } entry)
            return PartsOf(type, ComparerOf(initial), entry);
        return isFormatOne ? MergeShape.Value : Refused(
            $"a {StateTypeCheck.NameOf(type)} does not add up. [AddsUp] is for whole numbers and decimal, which are not null, and for "
            + "dictionaries of them.");
    }
}
