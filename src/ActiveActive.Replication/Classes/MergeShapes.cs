using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Derives how state classes merge from their storage contract. Thread-safe.</summary>
internal sealed class MergeShapes(JsonSerializerOptions json)
{
    private readonly ConcurrentDictionary<Type, MergeShape> _known = new();

    /// <summary>How a class merges.</summary>
    public MergeShape Of(Type type) => _known.GetOrAdd(type, Find);

    /// <summary>The members of a state class that cannot merge, each with reason and remedy.</summary>
    public IReadOnlyList<string> Problems(Type type)
    {
        var problems = new List<string>();
        var shape = Of(type);
        var name = StateTypeCheck.NameOf(type);
        if (shape.Kind is MergeKind.Value or MergeKind.Sum)
            problems.Add($"{name} is a single value: make it a member of a class, and use that class as the state.");
        else if (ConstructedOf(type) is { } parameter)
            problems.Add(
                $"{name} cannot be constructed without '{parameter}', but a grain starts with an empty state: give the parameter a "
                + "default value, or the class a constructor without parameters.");
        Look(shape, name, [], problems);
        if (problems.Count == 0)
            LookAtBeginning(shape, JsonSerializer.SerializeToElement(Initial(json.GetTypeInfo(type)), type, json), name, problems);
        return problems;
    }

    /// <summary>Each site would add a new object's initial entries again, resurrecting what the other removed.</summary>
    private static void LookAtBeginning(MergeShape shape, JsonElement initial, string at, List<string> problems)
    {
        if (shape.Kind == MergeKind.Members && initial.ValueKind == JsonValueKind.Object)
            foreach (var (name, member) in shape.Members)
                LookAtBeginning(member, initial.TryGetProperty(name, out var of) ? of : default, $"{at}.{name}", problems);
        else if (shape.Kind is MergeKind.Entries or MergeKind.Items or MergeKind.List && MergePart.IsThere(initial)
            && (initial.ValueKind == JsonValueKind.Object ? initial.GetPropertyCount() : initial.GetArrayLength()) > 0)
            problems.Add(
                $"{at} begins with entries, which each site would add by itself. Begin with an empty one and add them in a change, or put "
                + $"[OneValue] on it.");
    }

    private static void Look(MergeShape shape, string at, HashSet<MergeShape> seen, List<string> problems)
    {
        if (shape.Kind == MergeKind.Refused) problems.Add($"{at}: {shape.Reason}");
        if (!seen.Add(shape)) return;
        if (shape.Kind == MergeKind.List && shape.Entry.Kind != MergeKind.Members)
            problems.Add(
                $"{at}: its entries are one value each, and those of a list with [Key] merge member by member. "
                + "Put [OneValue] on the list.");
        foreach (var (name, member) in shape.Members) Look(member, $"{at}.{name}", seen, problems);
        if (shape.Kind is MergeKind.Entries or MergeKind.List) Look(shape.Entry, $"{at}[]", seen, problems);
    }

    /// <summary>A parameter required to construct the object.</summary>
    private string? ConstructedOf(Type type) =>
        json.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Object } info
            ? info.Properties.Select(p => p.AssociatedParameter)
                .FirstOrDefault(p => p is { HasDefaultValue: false, IsNullable: false })?.Name
            : null;

    private MergeShape Find(Type type)
    {
        if (StateTypeCheck.IsLeaf(type) || type.IsDefined(typeof(OneValueAttribute), inherit: true)) return MergeShape.Value;
        var info = json.GetTypeInfo(type);
        if (info.Kind == JsonTypeInfoKind.None)
            return info.Converter is IRebuilt rebuilt ? Collection(type, json.GetTypeInfo(rebuilt.Stored)) : MergeShape.Value;
        // A polymorphic member or a struct merges as one value, like a number.
        if (info.PolymorphismOptions is not null || (info.Kind == JsonTypeInfoKind.Object && type.IsValueType)) return MergeShape.Value;
        return info.Kind == JsonTypeInfoKind.Object
            ? new MergeShape(new Lazy<IReadOnlyList<KeyValuePair<string, MergeShape>>>(() => MembersOf(info)))
            : Collection(type, info);
    }

    private MergeShape Collection(Type type, JsonTypeInfo info)
    {
        if (info.ElementType is not { } element) return MergeShape.Value;
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(OrderedDictionary<,>))
            return Refused("the order of its entries would be lost. Make it a dictionary or a list with [Key], or put [OneValue] on it.");
        if (info.Kind == JsonTypeInfoKind.Dictionary) return new MergeShape(MergeKind.Entries, new Lazy<MergeShape>(() => Of(element)));
        if (IsSet(type) || IsSet(info.Type)) return new MergeShape(MergeKind.Items);
        var key = StateTypeCheck.IsLeaf(element) || json.GetTypeInfo(element) is not { Kind: JsonTypeInfoKind.Object } entry
            ? null : entry.Properties.FirstOrDefault(p => p.AttributeProvider?.IsDefined(typeof(KeyAttribute), inherit: true) == true);
        return key is not null && !element.IsValueType
            ? new MergeShape(MergeKind.List, new Lazy<MergeShape>(() => Of(element))) { Key = key.Name }
            : Refused(
                $"nothing tells which entries of a {StateTypeCheck.NameOf(type)} are the same in two sites. Make it a set or a "
                + $"dictionary, put [Key] on the member of {StateTypeCheck.NameOf(element)} that identifies it, or put [OneValue] on "
                + "the member that holds it to keep the later one as a whole.");
    }

    private List<KeyValuePair<string, MergeShape>> MembersOf(JsonTypeInfo info)
    {
        var initial = new Lazy<object?>(() => Initial(info));
        var members = new List<KeyValuePair<string, MergeShape>>();
        foreach (var member in info.Properties)
        {
            if (member.IsExtensionData && member.AttributeProvider is not null)
                members.Add(new(StateTypeCheck.NameOf(member), Refused(
                    "[JsonExtensionData] has no declared members to merge by. Make it a dictionary without the attribute.")));
            // Computed members are not read either.
            if (member.IsExtensionData || member.Get is null || (member.Set is null && member.AssociatedParameter is null)) continue;
            members.Add(new(member.Name, OfMember(member, initial)));
        }

        return members;
    }

    private MergeShape OfMember(JsonPropertyInfo member, Lazy<object?> initial)
    {
        var (type, attributes) = (member.PropertyType, member.AttributeProvider);
        if (attributes?.IsDefined(typeof(AddsUpAttribute), inherit: true) == true)
        {
            if (SumOf(type, initial.Value is { } of ? member.Get!(of) : null) is { } sum) return sum;
            var info = StateTypeCheck.IsLeaf(type) ? null : json.GetTypeInfo(type);
            if (info is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } element } && SumOf(element, null) is { } entry)
                return new MergeShape(MergeKind.Entries, new Lazy<MergeShape>(entry));
            return Refused(
                $"a {StateTypeCheck.NameOf(type)} does not add up. [AddsUp] is for whole numbers and decimal, which are not null, and for "
                + $"dictionaries of them.");
        }

        return member.CustomConverter is not null || attributes?.IsDefined(typeof(OneValueAttribute), inherit: true) == true
            ? MergeShape.Value : Of(type);
    }

    private static object? Initial(JsonTypeInfo info)
    {
        try
        {
            return JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Enumerable ? "[]" : "{}", info);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null; // then it says so to whoever reads one
        }
    }

    private static MergeShape? SumOf(Type type, object? initial)
    {
        (decimal Least, decimal Most)? range = Type.GetTypeCode(type) switch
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
        return range is not { } bounds ? null : new MergeShape(MergeKind.Sum)
        {
            Least = bounds.Least, Most = bounds.Most,
            Initial = initial is null ? 0 : Convert.ToDecimal(initial, System.Globalization.CultureInfo.InvariantCulture),
        };
    }

    private static bool IsSet(Type type) => type.GetInterfaces().Append(type).Any(
        i => i.IsGenericType && i.GetGenericTypeDefinition() is var known
            && (known == typeof(ISet<>) || known == typeof(IReadOnlySet<>) || known == typeof(IImmutableSet<>)));

    private static MergeShape Refused(string reason) => new(MergeKind.Refused) { Reason = reason };
}
