using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Serialization;
using ActiveActive.Store;
using Newtonsoft.Json;
using Orleans.Serialization;
using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>
/// Finds the classes for which the application tells Orleans' JSON what to store. It may encrypt or withhold a member that way, so no
/// other format may take the serializer's place. Thread-safe.
/// </summary>
internal sealed class ApplicationConverters(JsonGrainStorageSerializer serializer)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>A generic class can have members of ever longer types.</summary>
    private const int LongestName = 1000;

    private static readonly ConcurrentDictionary<(Type State, bool SkipsShaped), HashSet<Type>> Reaches = new();

    private readonly ConcurrentDictionary<Type, bool> _known = new();
    private readonly JsonSerializerSettings? _settings = SettingsOf(serializer);

    /// <returns>Null if they cannot be seen.</returns>
    public static JsonSerializerSettings? SettingsOf(JsonGrainStorageSerializer serializer) =>
        FieldOf<JsonSerializerSettings>(FieldOf<OrleansJsonSerializer>(serializer));

    /// <summary>The application's converters and resolver that Json.NET would use for a class, and a state class does not.</summary>
    public static IEnumerable<Type> IgnoredIn(Type state, JsonSerializerSettings settings) => MembersIn(state)
        .Where(member => member.CustomAttributes.Any() && !IsShapedInStateClass(member))
        .SelectMany(member => Attribute.GetCustomAttributes(member).Select(ConverterOf))
        .Concat(ConvertersOf(settings, ReachOf(state, skipsShaped: true).Where(type => !IsShapedInStateClass(type))))
        .Append(settings.ContractResolver?.GetType())
        .OfType<Type>().Where(IsOfApplication);

    /// <summary>Whether they apply to a class or to anything that it can hold; true if the settings cannot be seen.</summary>
    public bool ApplyTo(Type state) => _known.GetOrAdd(
        state,
        static (type, settings) => settings is null || IsOfApplication(settings.ContractResolver?.GetType())
            || ConvertersOf(settings, ReachOf(type)).Any() || MembersIn(type).Any(IsShaped),
        _settings);

    private static T? FieldOf<T>(object? holder) where T : class =>
        OrleansRegistrations.FieldsOf(holder?.GetType()).Select(field => field.GetValue(holder)).OfType<T>().FirstOrDefault();

    public static bool IsOfApplication([NotNullWhen(true)] Type? type) =>
        type is not null && $"{type.Namespace}".Split('.')[0] is not ("System" or "Microsoft" or "Newtonsoft")
        && !OrleansRegistrations.IsOrleans(type.Assembly);

    private static Type? ConverterOf(Attribute attribute) => attribute switch
    {
        JsonConverterAttribute whole => whole.ConverterType,
        JsonPropertyAttribute property => property.ItemConverterType,
        JsonContainerAttribute container => container.ItemConverterType,
        _ => null,
    };

    private static bool IsShaped(MemberInfo member) => Attribute.GetCustomAttributes(member).Any(attribute => attribute switch
    {
        IdAttribute => member.DeclaringType is { } owner && OrleansAttributes.LeaveOut(member, owner),
        _ => attribute is OnSerializingAttribute || IsOfApplication(ConverterOf(attribute)),
    });

    /// <summary>Whether the application has also said what a state class stores of a member or type.</summary>
    private static bool IsShapedInStateClass(MemberInfo member) => Attribute.GetCustomAttributes(member).Any(attribute => attribute
        is System.Text.Json.Serialization.JsonConverterAttribute or JsonIgnoreAttribute
        or System.Text.Json.Serialization.JsonIgnoreAttribute { Condition: System.Text.Json.Serialization.JsonIgnoreCondition.Always });

    private static IEnumerable<MemberInfo> MembersIn(Type state) => ReachOf(state).Where(IsOfApplication)
        .SelectMany(type => type.GetMembers(Declared).Where(member => member is not Type).Prepend(type));

    /// <summary>The application's converters among the settings that take any of these types.</summary>
    private static IEnumerable<Type> ConvertersOf(JsonSerializerSettings settings, IEnumerable<Type> types) =>
        from converter in settings.Converters
        where IsOfApplication(converter.GetType()) && types.Any(type => !type.ContainsGenericParameters && converter.CanConvert(type))
        select converter.GetType();

    private static Type?[] TypesIn(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            return partly.Types;
        }
    }

    /// <summary>The types of its members, its base class, and the derived classes that may stand in its place.</summary>
    private static IEnumerable<Type?> PartsOf(Type type, Assembly ofState, Func<MemberInfo, bool> counts) =>
    [
        type.BaseType,
        .. type.GetFields(Declared).Where(field => !field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal) && counts(field))
            .Select(field => field.FieldType),
        .. type.GetProperties(Declared).Where(property => counts(property)).Select(property => property.PropertyType),
        .. type.IsSealed ? [] : TypesIn(type.Assembly).Union(TypesIn(ofState)).Where(type.IsAssignableFrom),
    ];

    /// <summary>A class, and the types of all that it can hold.</summary>
    /// <param name="state">The class.</param>
    /// <param name="skipsShaped">Whether to leave out the members of which the application has said what a state class stores.</param>
    private static HashSet<Type> ReachOf(Type state, bool skipsShaped = false) => Reaches.GetOrAdd((state, skipsShaped), _ =>
    {
        var seen = new HashSet<Type>();
        var open = new Stack<Type?>([state]);
        while (open.TryPop(out var type))
        {
            if (type is null || type.IsGenericParameter || type.ToString().Length > LongestName || !seen.Add(type)) continue;
            if (type.IsAssignableTo(typeof(IAddressable))) continue;
            foreach (var part in type.GenericTypeArguments.Append(type.GetElementType())) open.Push(part);
            if (!IsOfApplication(type)) continue;
            foreach (var part in PartsOf(type, state.Assembly, member => !skipsShaped || !IsShapedInStateClass(member))) open.Push(part);
        }

        return seen;
    });
}
