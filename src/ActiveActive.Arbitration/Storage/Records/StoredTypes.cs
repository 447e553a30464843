using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>
/// Lets Orleans' JSON be read into the state classes that the application's code asks for. The JSON names its types, and since 10.4 Orleans
/// accepts only known ones: those with [GenerateSerializer], which such a class may lack. Thread-safe.
/// </summary>
internal sealed class StoredTypes : ITypeFilter
{
    /// <summary>A generic class can have members of ever longer types.</summary>
    private const int LongestName = 1000;

    private readonly ConcurrentDictionary<Type, bool> _states = new();
    private readonly ConcurrentDictionary<Type, bool> _parts = new();

    public StoredTypes(IEnumerable<Type> states)
    {
        foreach (var state in states) Allow(state);
    }

    /// <summary>Allows a state's class, and those of its members.</summary>
    public void Allow(Type state)
    {
        if (_states.ContainsKey(state)) return;
        var parts = new HashSet<Type>();
        Add(parts, state);
        foreach (var part in parts) _parts[part] = true;
        _states[state] = true;
    }

    /// <inheritdoc/>
    public bool? IsTypeAllowed(Type type) => _parts.ContainsKey(type) ? true : null;

    private static void Add(HashSet<Type> types, Type type)
    {
        foreach (var part in type.IsArray ? [type.GetElementType()!] : type.GetGenericArguments()) Add(types, part);
        if (type.IsArray || type.Assembly == typeof(object).Assembly || type.ToString().Length > LongestName || !types.Add(type)) return;
        const BindingFlags Members = BindingFlags.Public | BindingFlags.Instance;
        foreach (var member in type.GetFields(Members)) Add(types, member.FieldType);
        foreach (var member in type.GetProperties(Members)) Add(types, member.PropertyType);
        for (var above = type.BaseType; above is not null; above = above.BaseType) Add(types, above);
    }
}
