using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>Finds a null in a non-nullable member of a record, which would fail far from the decoder.</summary>
internal static class MissingMembers
{
    private static readonly ConcurrentDictionary<Type, (PropertyInfo Property, bool MayBeNull)[]> Members = new();

    /// <summary>The path of the first; null when the value is whole.</summary>
    public static string? Find(object value)
    {
        if (value is IList list and not byte[])
            return list.Cast<object?>().Select(item => item is null ? "[]" : Find(item)).FirstOrDefault(path => path is not null);
        foreach (var (property, mayBeNull) in Members.GetOrAdd(value.GetType(), Of))
            if ((property.GetValue(value) is { } member ? Find(member) : mayBeNull ? null : "") is { } path)
                return $".{property.Name}{path}";
        return null;
    }

    private static (PropertyInfo, bool)[] Of(Type type) => type.Namespace?.StartsWith("ActiveActive", StringComparison.Ordinal) == true
        ? [.. type.GetProperties().Where(p => p.CanWrite)
            .Select(p => (p, new NullabilityInfoContext().Create(p).ReadState != NullabilityState.NotNull))]
        : [];
}
