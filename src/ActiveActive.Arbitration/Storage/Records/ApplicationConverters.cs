using System.Collections.Concurrent;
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

    private readonly ConcurrentDictionary<Type, bool> _known = new();
    private readonly JsonSerializerSettings? _settings = FieldOf<JsonSerializerSettings>(FieldOf<OrleansJsonSerializer>(serializer));

    /// <summary>Whether they apply to a class or to anything that it can hold; true if the settings cannot be seen.</summary>
    public bool ApplyTo(Type state) => _known.GetOrAdd(
        state,
        static (type, self) => self._settings is null || IsOfApplication(self._settings.ContractResolver?.GetType()) || self.Find(type),
        this);

    private static T? FieldOf<T>(object? holder) where T : class =>
        OrleansRegistrations.FieldsOf(holder?.GetType()).Select(field => field.GetValue(holder)).OfType<T>().FirstOrDefault();

    private static bool IsOfApplication(Type? type) =>
        type is not null && $"{type.Namespace}".Split('.')[0] is not ("System" or "Microsoft" or "Newtonsoft")
        && !OrleansRegistrations.IsOrleans(type.Assembly);

    private static bool HasConverter(MemberInfo member) => Attribute.GetCustomAttributes(member).Any(attribute => attribute switch
    {
        JsonConverterAttribute whole => IsOfApplication(whole.ConverterType),
        JsonPropertyAttribute property => IsOfApplication(property.ItemConverterType),
        JsonContainerAttribute container => IsOfApplication(container.ItemConverterType),
        IdAttribute => member.DeclaringType is { } owner && OrleansAttributes.LeaveOut(member, owner),
        _ => attribute is OnSerializingAttribute,
    });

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
    private static IEnumerable<Type?> PartsOf(Type type, Assembly ofState) =>
    [
        type.BaseType,
        .. type.GetFields(Declared).Select(field => field.FieldType),
        .. type.GetProperties(Declared).Select(property => property.PropertyType),
        .. type.IsSealed ? [] : TypesIn(type.Assembly).Union(TypesIn(ofState)).Where(type.IsAssignableFrom),
    ];

    private bool Find(Type state)
    {
        var converters = _settings!.Converters.Where(converter => IsOfApplication(converter.GetType())).ToArray();
        var seen = new HashSet<Type>();
        var open = new Stack<Type?>([state]);
        while (open.TryPop(out var type))
        {
            if (type is null || type.IsGenericParameter || type.ToString().Length > LongestName || !seen.Add(type)) continue;
            if (!type.ContainsGenericParameters && converters.Any(converter => converter.CanConvert(type))) return true;
            if (type.IsAssignableTo(typeof(IAddressable))) continue;
            foreach (var part in type.GenericTypeArguments.Append(type.GetElementType())) open.Push(part);
            if (!IsOfApplication(type)) continue;
            if (HasConverter(type) || type.GetMembers(Declared).Any(member => member is not Type && HasConverter(member))) return true;
            foreach (var part in PartsOf(type, state.Assembly)) open.Push(part);
        }

        return false;
    }
}
