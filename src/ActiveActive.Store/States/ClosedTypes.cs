using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>Stores a <c>closed</c> class with the name of its derived class, unless <c>[JsonDerivedType]</c> gives that another.</summary>
/// <remarks>The serializer can infer the same names, but fails on internal classes and on those for one type argument.</remarks>
internal static class ClosedTypes
{
    /// <summary>A contract modifier.</summary>
    /// <exception cref="NotSupportedException">Two derived classes have one name.</exception>
    public static void Complete(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object) return;
        foreach (var type in DerivedFrom(info.Type))
        {
            var known = (info.PolymorphismOptions ??= new()).DerivedTypes;
            if (known.Any(derived => derived.DerivedType == type)) continue;
            var name = type.Name.Split('`')[0];
            if (known.Any(derived => name.Equals(derived.TypeDiscriminator)))
                throw new NotSupportedException(
                    $"two of its classes are named {name}. Put [JsonDerivedType(typeof(…), \"a name\")] on it for one of them.");
            known.Add(new(type, name));
        }
    }

    private static IEnumerable<Type> DerivedFrom(Type type) =>
        (type.GetCustomAttribute<IsClosedTypeAttribute>(inherit: false)?.DerivedTypes ?? [])
        .Select(derived => Close(derived, type)).OfType<Type>()
        .SelectMany(derived => derived.IsAbstract ? DerivedFrom(derived) : [derived]);

    /// <summary>A derived class with the type arguments that its base class gives it; null if it cannot have that base class.</summary>
    private static Type? Close(Type derived, Type parent)
    {
        try
        {
            if (derived.IsGenericTypeDefinition)
                derived = derived.MakeGenericType(
                    [.. derived.GetGenericArguments().Select(of => ArgumentOf(of, derived.BaseType!, parent)!)]);
            return derived.BaseType == parent ? derived : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static Type? ArgumentOf(Type parameter, Type open, Type closed)
    {
        if (open == parameter) return closed;
        if (open.IsArray && closed.IsArray) return ArgumentOf(parameter, open.GetElementType()!, closed.GetElementType()!);
        return open.GetGenericArguments().Zip(closed.GetGenericArguments(), (one, other) => ArgumentOf(parameter, one, other))
            .FirstOrDefault(found => found is not null);
    }
}
