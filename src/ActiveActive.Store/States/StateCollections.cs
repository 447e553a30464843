using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>
/// Preserves the comparers of sets and dictionaries. They are not in the JSON but come from the collection the class initializes the member
/// with. Any other comparer is refused.
/// </summary>
internal static class StateCollections
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<Type, Access?> Known = new();

    private static readonly MethodInfo MakeUnsorted =
        typeof(StateCollections).GetMethod(nameof(Unsorted), BindingFlags.Static | BindingFlags.NonPublic)!;

    /// <summary>What the member being written has already checked.</summary>
    [ThreadStatic]
    private static object? _looked;

    /// <summary>Contract modifier for collections that are nested in another, not members.</summary>
    public static void Complete(JsonTypeInfo info)
    {
        if (info.Kind is not (JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)) return;
        if (MayCompare(info.Type)) info.OnSerializing += Require;
        if (info.Type.IsGenericType && info.Type.GetGenericTypeDefinition() == typeof(SortedSet<>) && !IsComparable(info.ElementType!))
            info.CreateObject = MakeUnsorted.MakeGenericMethod(info.ElementType!).CreateDelegate<Func<object>>();
        if (info.Type.BaseType is { IsGenericType: true } collection && StateTypeCheck.IsFramework(collection)
            && !StateTypeCheck.IsFramework(info.Type)
            && info.Type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Any(f => !f.IsDefined(typeof(NonSerializedAttribute))))
            throw new NotSupportedException(
                $"{StateTypeCheck.NameOf(info.Type)} is a collection and has members of its own, which would be lost. Hold the "
                + $"collection in a member instead.");
    }

    /// <summary>Refuses a collection that has a custom comparer and is not a member's value.</summary>
    public static void Require(object collection)
    {
        if (ReferenceEquals(collection, _looked)) _looked = null;
        else if (ComparerOf(collection) is { } comparer) throw Lost(comparer);
    }

    /// <summary>Makes a member deserialize with its initial comparer.</summary>
    /// <param name="member">The member.</param>
    /// <param name="initial">Its value in a new object.</param>
    /// <returns>A check that refuses values with another comparer; null if the member has none.</returns>
    public static Action<object?>? Follow(JsonPropertyInfo member, object? initial)
    {
        var kept = KeepKind(member, initial);
        if (!MayCompare(member.PropertyType)) return kept;
        var own = initial is null ? null : ComparerOf(initial);
        if (own is not null && kept is null && member.Set is { } set)
            member.Set = (of, value) => set(of, value is null ? null : With(value, own));
        return value =>
        {
            _looked = value;
            kept?.Invoke(value);
            if (value is not null && ComparerOf(value) is { } comparer && !AreAlike(comparer, own)) throw Lost(comparer);
        };
    }

    /// <summary>
    /// Whether a member that is declared as an interface begins with a set or a sorted collection, which that does not say.
    /// </summary>
    public static bool HidesKind(Type declared, [NotNullWhen(true)] object? initial) =>
        declared.IsInterface && initial?.GetType() is { IsGenericType: true } type && type.GetGenericTypeDefinition() is var kind
        && (kind == typeof(SortedSet<>) || kind == typeof(SortedDictionary<,>) || kind == typeof(SortedList<,>)
            || (kind == typeof(HashSet<>) && !declared.Name.Contains("Set", StringComparison.Ordinal)));

    /// <summary>Makes such a member come back as the collection that it begins with.</summary>
    /// <returns>A check that refuses any other; null for any other member.</returns>
    private static Action<object?>? KeepKind(JsonPropertyInfo member, object? initial)
    {
        if (!HidesKind(member.PropertyType, initial) || member.Set is not { } set) return null;
        var (type, comparer) = (initial.GetType(), AccessTo(initial.GetType())!.Comparer.GetValue(initial));
        member.Set = (of, value) => set(of, value is null ? null : Activator.CreateInstance(type, value, comparer));
        return value =>
        {
            if (value is not null && value.GetType() != type)
                throw new NotSupportedException(
                    $"a {StateTypeCheck.NameOf(value.GetType())} would come back as the {StateTypeCheck.NameOf(type)} that the member "
                    + "begins with. Assign one of those, or declare the member as the class that it is.");
        };
    }

    /// <summary>Each object may make its own comparer, if that has nothing to differ in.</summary>
    private static bool AreAlike(object comparer, object? other) => comparer.Equals(other)
        || (comparer.GetType() is var type && type == other?.GetType() && (type.BaseType == typeof(object) || type.BaseType!.IsAbstract)
            && new[] { type, type.BaseType! }.All(level => level.GetFields(Instance).Length == 0));

    private static bool IsComparable(Type item) => (item = Nullable.GetUnderlyingType(item) ?? item).IsAssignableTo(typeof(IComparable))
        || item.IsAssignableTo(typeof(IComparable<>).MakeGenericType(item));

    /// <summary>Holds the items as they are read, until their member gives them its comparer.</summary>
    private static SortedSet<T> Unsorted<T>() => new(Comparer<T>.Create(static (_, _) => 1));

    private static NotSupportedException Lost(object comparer) =>
        new($"its comparer, a {StateTypeCheck.NameOf(comparer.GetType())}, would be lost. Have the member begin with it in the class: {{ "
        + $"get; set; }} = new(comparer). The comparer must be static, and the class must have a constructor without parameters.");

    private static bool MayCompare(Type type) => type.IsInterface
        ? type.IsGenericType
        && (type.Name.Contains("Dictionary", StringComparison.Ordinal) || type.Name.Contains("Set", StringComparison.Ordinal))
        : AccessTo(type) is not null;

    /// <summary>A collection's comparer; null if it is the default.</summary>
    public static object? ComparerOf(object collection)
    {
        if (AccessTo(collection.GetType()) is not { } access || access.Comparer.GetValue(collection) is not { } comparer) return null;
        return comparer.Equals(access.Usual) || (access.IsText && comparer.Equals(StringComparer.Ordinal)) ? null : comparer;
    }

    private static Access? AccessTo(Type type) => Known.GetOrAdd(type, static type =>
    {
        if ((type.GetProperty("KeyComparer")
            ?? type.GetProperty("Comparer")) is not { PropertyType: { IsGenericType: true } compares } comparer) return null;
        var (key, equality) = (compares.GetGenericArguments()[0], compares.GetGenericTypeDefinition() == typeof(IEqualityComparer<>));
        var usual = (equality ? typeof(EqualityComparer<>) : typeof(Comparer<>)).MakeGenericType(key)
            .GetProperty("Default")!.GetValue(null);
        return new Access(comparer, usual, equality && key == typeof(string));
    });

    private static object With(object collection, object comparer)
    {
        var type = collection.GetType();
        foreach (var method in type.GetMethods(BindingFlags.Instance | BindingFlags.Public))
            if (method.Name is "WithComparer" or "WithComparers" && method.GetParameters() is [{ ParameterType: var wanted }]
                && wanted.IsInstanceOfType(comparer))
            {
                if (collection is not IDictionary pairs || type.GetMethod("SetItem") is not { } set)
                    return method.Invoke(collection, [comparer])!;
                var made = method.Invoke(type.GetMethod("Clear", Type.EmptyTypes)!.Invoke(collection, null), [comparer])!;
                foreach (DictionaryEntry pair in pairs) made = set.Invoke(made, [pair.Key, pair.Value])!;
                return made;
            }

        if (collection is IDictionary { IsReadOnly: false } entries)
            foreach (var create in type.GetConstructors())
                if (create.GetParameters() is [{ ParameterType: var by }] && by.IsInstanceOfType(comparer))
                {
                    // Entries of two sites may be equal under this comparer: the last one counts.
                    var made = (IDictionary)create.Invoke([comparer]);
                    foreach (DictionaryEntry entry in entries) made[entry.Key] = entry.Value;
                    return made;
                }

        foreach (var create in type.GetConstructors())
            if (create.GetParameters() is [{ ParameterType: var from }, { ParameterType: var by }] && from.IsInstanceOfType(collection)
                && by.IsInstanceOfType(comparer))
                return create.Invoke([collection, comparer]);
        foreach (var (frozen, make) in new[] { (typeof(FrozenDictionary<,>), (typeof(FrozenDictionary), "ToFrozenDictionary")),
            (typeof(FrozenSet<>), (typeof(FrozenSet), "ToFrozenSet")) })
            if (BaseOf(type, frozen) is { } made)
                return make.Item1.GetMethods().Single(
                    m => m.Name == make.Item2 && m.GetParameters().Length == 2
                    && m.GetGenericArguments().Length == made.GetGenericArguments().Length)
                    .MakeGenericMethod(made.GetGenericArguments()).Invoke(null, [collection, comparer])!;
        return collection;
    }

    private static Type? BaseOf(Type? type, Type definition)
    {
        while (type is not null && !(type.IsGenericType && type.GetGenericTypeDefinition() == definition)) type = type.BaseType;
        return type;
    }

    private sealed record Access(PropertyInfo Comparer, object? Usual, bool IsText);
}
