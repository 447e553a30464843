using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Finds <see cref="AddsUpAttribute"/> wherever C# lets it be written, so that none is without effect.</summary>
internal static class AddsUpMarks
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Whether a member is written and read.</summary>
    public static bool IsStored(JsonPropertyInfo member) =>
        member is { IsExtensionData: false, Get: not null } && (member.Set is not null || member.AssociatedParameter is not null);

    public static bool Has<TAttribute>(ICustomAttributeProvider place) => place.IsDefined(typeof(TAttribute), inherit: false);

    /// <summary>Where a member's attributes may stand: on it, its fields, what it overrides or implements, and its parameter.</summary>
    public static IEnumerable<ICustomAttributeProvider> PlacesOf(JsonPropertyInfo member)
    {
        var (fields, name) = (StateObject.FieldsOf(member), BareName(StateTypeCheck.NameOf(member)));
        return PlacesIn(member.AttributeProvider is MemberInfo { ReflectedType: { } owner } ? owner : member.DeclaringType)
            .Where(place => place switch
            {
                FieldInfo field => fields.Any(own => own.HasSameMetadataDefinitionAs(field)),
                PropertyInfo property => member.AttributeProvider is PropertyInfo own && own.Name == property.Name,
                _ => string.Equals(BareName(((ParameterInfo)place).Name ?? ""), name, StringComparison.OrdinalIgnoreCase),
            });
    }

    /// <summary>The names of a class's marks that belong to no stored member.</summary>
    public static IEnumerable<string> Idle(JsonTypeInfo info)
    {
        var used = info.Properties.Where(IsStored).SelectMany(PlacesOf).Where(Has<AddsUpAttribute>).Select(NameOf).ToHashSet();
        return PlacesIn(info.Type).Where(Has<AddsUpAttribute>).Select(NameOf).Where(name => !used.Contains(name)).Distinct();
    }

    /// <summary>A counter anywhere in a type, other than within <see cref="OneValueAttribute"/>; null if there is none.</summary>
    public static string? FindIn(Type type, JsonSerializerOptions json, HashSet<Type>? seen = null)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (StateTypeCheck.IsLeaf(type) || type.IsDefined(typeof(OneValueAttribute), inherit: true) || !(seen ??= []).Add(type))
            return null;
        if (PlacesIn(type).FirstOrDefault(Has<AddsUpAttribute>) is { } mark) return $"{StateTypeCheck.NameOf(type)}.{NameOf(mark)}";
        JsonTypeInfo info;
        try
        {
            info = json.GetTypeInfo(type);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return null; // only a converter can store it
        }

        IEnumerable<Type?> parts =
        [
            info.ElementType, (info.Converter as IRebuilt)?.Stored,
            .. (info.Converter as IUnionCases)?.Cases ?? [],
            .. info.PolymorphismOptions?.DerivedTypes.Select(d => d.DerivedType) ?? [],
            .. info.Properties.Where(p => IsStored(p) && !PlacesOf(p).Any(Has<OneValueAttribute>)).Select(p => p.PropertyType),
        ];
        return parts.OfType<Type>().Select(part => FindIn(part, json, seen)).FirstOrDefault(found => found is not null);
    }

    private static IEnumerable<ICustomAttributeProvider> PlacesIn(Type type)
    {
        for (var level = type; level is not null && !StateTypeCheck.IsFramework(level); level = level.BaseType)
        {
            foreach (var field in level.GetFields(Declared)) yield return field;
            foreach (var property in level.GetProperties(Declared)) yield return property;
            foreach (var parameter in level.GetConstructors(Declared).SelectMany(c => c.GetParameters())) yield return parameter;
        }

        foreach (var property in type.GetInterfaces().SelectMany(i => i.GetProperties())) yield return property;
    }

    private static string NameOf(ICustomAttributeProvider place) =>
        place is MemberInfo { Name: var name } ? name.StartsWith('<') ? BareName(name) : name : ((ParameterInfo)place).Name ?? "";

    /// <summary><c>count</c> for <c>_count</c>, and for the fields that the compiler names after it.</summary>
    private static string BareName(string name) =>
        (name.StartsWith('<') ? name[1..name.IndexOf('>', StringComparison.Ordinal)] : name).TrimStart('_');
}
