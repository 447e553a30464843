using System.Collections;
using System.Reflection;

namespace ActiveActive.Arbitration;

/// <summary>Compares two object graphs field by field, without asking a serializer or the application's <c>Equals</c>.</summary>
internal static class ObjectGraphs
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The member in which they differ, in value or in which objects are one; null if there is none.</summary>
    public static string? FindDifference(object original, object copy)
    {
        var open = new Stack<Pair>([new(original, copy, original.GetType())]);
        var (copies, fields) = (new Dictionary<object, object>(ReferenceEqualityComparer.Instance), new Dictionary<Type, FieldInfo[]>());
        while (open.TryPop(out var pair))
            if (!AreAlike(pair.One, pair.Other, pair.In)) return $"{pair.In.DeclaringType?.Name}.{pair.In.Name}".TrimStart('.');
        return null;

        bool AreAlike(object? one, object? other, MemberInfo member)
        {
            if (ReferenceEquals(one, other)) return true;
            if (one?.GetType() is not { } type || other?.GetType() != type) return false;
            if (type.IsPrimitive || one is string or Enum or Uri or GrainReference or MemberInfo) return one.Equals(other);
            if (one is Delegate or Pointer) return false;
            if (one is Array { Length: 0 }) return other is Array { Length: 0 };
            if (one is ValueType and IEnumerable && one.Equals(other)) return true; // a default ImmutableArray cannot be enumerated
            if (!type.IsValueType && !copies.TryAdd(one, other)) return ReferenceEquals(copies[one], other);
            if (!fields.TryGetValue(type, out var known))
                fields[type] = known = [.. BasesOf(type).TakeWhile(part => !IsCollection(part)).SelectMany(part => part.GetFields(Own))];
            foreach (var field in known) open.Push(new(field.GetValue(one), field.GetValue(other), field));
            if (one is not IEnumerable items || !BasesOf(type).Any(IsCollection)) return true;
            if ((type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer")) is { } comparer)
                open.Push(new(comparer.GetValue(one), comparer.GetValue(other), member));
            var (these, those) = (items.Cast<object?>().ToList(), ((IEnumerable)other).Cast<object?>().ToList());
            foreach (var (left, right) in these.Zip(those)) open.Push(new(left, right, member));
            return these.Count == those.Count;
        }
    }

    /// <summary>The fields of .NET's collections also hold spare room and counters.</summary>
    private static bool IsCollection(Type type) => type.IsArray
        || (typeof(IEnumerable).IsAssignableFrom(type) && $"{type.Namespace}".StartsWith("System.Collections", StringComparison.Ordinal));

    private static IEnumerable<Type> BasesOf(Type? type)
    {
        for (; type is not null; type = type.BaseType) yield return type;
    }

    private readonly record struct Pair(object? One, object? Other, MemberInfo In);
}
