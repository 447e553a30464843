using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Orleans.Runtime;
using Orleans.Serialization;
using static ActiveActive.ArgumentValues;

namespace ActiveActive.Traffic;

/// <summary>
/// Finds grain references in what a cluster has sent. They are bound to that cluster's client, and would stop working with its site.
/// Thread-safe.
/// </summary>
internal static class ReceivedReferences
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>A generic type can name ever larger ones in its fields.</summary>
    private const int MostDepth = 8;

    /// <summary>For each class of a value, its fields that may lead to a reference; null if it holds none.</summary>
    private static readonly ConcurrentDictionary<Type, FieldInfo[]?> Leads = new();

    /// <summary>Whether a value of a declared type can be or hold a reference. Other results cost the router nothing.</summary>
    public static bool MayBeIn<T>() => Shape<T>.MayHold;

    /// <summary>A value with routed references in place of a cluster's; the same value if it has none.</summary>
    /// <param name="value">The value.</param>
    /// <param name="routed">The serializer of the container that makes routed references.</param>
    public static T? Route<T>(T? value, Serializer routed) => AreIn(value) ? routed.Deserialize<T>(routed.SerializeToArray(value)) : value;

    /// <summary>Routes an argument as the type that its parameter declares, since a codec may rely on that and write no type.</summary>
    public static object RouteArgument(object argument, MethodInfo method, int parameter, Serializer routed) => AreIn(argument)
        ? typeof(ReceivedReferences).GetMethod(nameof(Route))!.MakeGenericMethod(method.GetParameters()[parameter].ParameterType)
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [argument, routed], null)!
        : argument;

    /// <summary>Routes a stream's batch. It keeps its events serialized, and reads them with the container that read it.</summary>
    public static object RouteBatch(object batch, Serializer routed)
    {
        var events = ((IEnumerable<ITuple>)StreamInternals.Events.Invoke(batch)!).Select(tuple => tuple[0]).ToArray();
        return AreIn(events) ? routed.Deserialize<object>(routed.SerializeToArray(batch))! : batch;
    }

    /// <summary>False if it also holds a stream, which works only with the client that has read it.</summary>
    private static bool AreIn(object? value)
    {
        if (value is GrainReference) return true;
        if (value is null || LeadsOf(value) is null) return false;
        var open = new Stack<object?>([value]);
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var isFound = false;
        while (open.TryPop(out var part))
        {
            isFound |= part is GrainReference;
            if (part is null or GrainReference || LeadsOf(part) is not { } fields || !seen.Add(part)) continue;
            if (IsStream(part.GetType())) return false;
            foreach (var field in fields) open.Push(field.GetValue(part));
            foreach (var item in ItemsOf(part)) open.Push(item);
        }

        return isFound;
    }

    private static FieldInfo[]? LeadsOf(object value) => Leads.GetOrAdd(value.GetType(), static type =>
    {
        FieldInfo[] fields = [.. FieldsOf(type).Where(field => MayHold(field.FieldType, 0))];
        var isCollection = BasesOf(type).Any(part => IsCollection(part) && MayHold(part, 0));
        return fields.Length > 0 || isCollection || IsStream(type) ? fields : null;
    });

    /// <summary>An <c>ImmutableArray</c> may have no array, and is found by its field.</summary>
    private static IEnumerable ItemsOf(object value) => BasesOf(value.GetType()).Any(IsCollection) ? (IEnumerable)value : (object[])[];

    private static bool MayHold(Type declared, int depth) =>
        depth > MostDepth || declared == typeof(object) || IsStream(declared)
        || (declared.GetElementType() is { } element ? MayHold(element, depth + 1)
            : IsOfFramework(declared) ? declared.GenericTypeArguments.Any(argument => MayHold(argument, depth + 1))
            : !declared.IsSealed || typeof(IAddressable).IsAssignableFrom(declared)
                || BasesOf(declared).Any(part => IsCollection(part) && MayHold(part, depth + 1))
                || FieldsOf(declared).Any(field => field.FieldType == declared || MayHold(field.FieldType, depth + 1)));

    /// <summary>Of .NET's own classes, only tuples are opened.</summary>
    private static IEnumerable<FieldInfo> FieldsOf(Type type) => BasesOf(type)
        .Where(part => !IsOfFramework(part) || (part.IsGenericType && !IsCollection(part))).SelectMany(part => part.GetFields(Declared));

    private static bool IsCollection(Type type) =>
        type.IsArray || (type.IsClass && IsOfFramework(type) && typeof(IEnumerable).IsAssignableFrom(type));

    private static bool IsStream(Type type) => type.Namespace == "Orleans.Streams";

    private static IEnumerable<Type> BasesOf(Type? type)
    {
        for (; type is not null && type != typeof(object); type = type.BaseType) yield return type;
    }

    private static class Shape<T>
    {
        public static readonly bool MayHold = ReceivedReferences.MayHold(typeof(T), 0);
    }
}
