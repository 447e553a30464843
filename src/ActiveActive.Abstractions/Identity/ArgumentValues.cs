using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Writes an operation's arguments so that equal values, and only those, give the same bytes.</summary>
/// <remarks>Digests of these bytes are stored: do not change the form. Every part has a tag and a length.</remarks>
internal sealed class ArgumentValues(string change)
{
    private const int MostDepth = 64;
    private const int MostValues = 1_000_000;
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    private int _values;

    /// <summary>The bytes. The first is not valid in UTF-8, so they equal none of <see cref="ArgumentText"/>.</summary>
    /// <exception cref="InvalidRequestException">An argument has no value to compare.</exception>
    public static byte[] Write(string change, ReadOnlySpan<object?> values)
    {
        var text = new ArgumentValues(change).Of(new object?[] { change, values.ToArray() }, 0);
        // UTF-16 as it is: an encoder would replace half a surrogate pair.
        return [0xff, .. MemoryMarshal.AsBytes(text.AsSpan())];
    }

    /// <summary>Whether a value is what its text says: numbers, times, ids and the like.</summary>
    public static bool IsScalar(object value) =>
        value is string or Enum or decimal or OperationId or SiteId or GrainId or GrainType or IdSpan or GrainReference
        || value.GetType() is var type && (type.IsPrimitive
            || (value is not (IEnumerable or ITuple or Delegate or Exception) && IsOfFramework(type) && !type.IsGenericType
                && OwnToString(type) is not null));

    /// <summary>Whether a value that is no scalar is the sum of its fields.</summary>
    public static bool IsComposite(object value) => value is not (IEnumerable or Delegate or Stream or Task or Exception or IAddressable)
        && (value is ITuple or DictionaryEntry || !IsOfFramework(value.GetType()) || Is(value.GetType(), typeof(KeyValuePair<,>)));

    /// <summary>Whether a type is .NET's own, whose private fields may change with any update.</summary>
    public static bool IsOfFramework(Type type) =>
        type.Namespace is { } name && (name == "System" || name.StartsWith("System.", StringComparison.Ordinal));

    /// <summary>A type's <c>ToString</c>; null if that only names the type.</summary>
    public static MethodInfo? OwnToString(Type type) => type.GetMethod(nameof(ToString), Type.EmptyTypes) is { } method
        && method.DeclaringType != typeof(object) && method.DeclaringType != typeof(ValueType) ? method : null;

    /// <summary>All instance fields, in an order that is the same in every process.</summary>
    public static FieldInfo[] FieldsOf(Type type) => Fields.GetOrAdd(type, static type =>
    [
        .. type.BaseType is { } above && !IsOfFramework(above) ? FieldsOf(above) : [],
        .. type.GetFields(Declared).OrderBy(field => field.Name, StringComparer.Ordinal),
    ]);

    private static bool Is(Type type, Type generic) => type.IsGenericType && type.GetGenericTypeDefinition() == generic;

    private static string Tagged(char tag, string text) => string.Create(CultureInfo.InvariantCulture, $"{tag}{text.Length}:{text}");

    private string Of(object? value, int depth)
    {
        if (depth > MostDepth) throw Refusal($"is nested more than {MostDepth} deep, or contains itself");
        if (++_values > MostValues) throw Refusal($"has more than {MostValues} values");
        return value switch
        {
            null => "n",
            string text => Tagged('s', text),
            byte[] bytes => Tagged('b', Convert.ToBase64String(bytes)),
            DateTime time => Tagged('w', time.Ticks.ToString(CultureInfo.InvariantCulture)),
            DateTimeOffset time => Tagged('u', time.UtcTicks.ToString(CultureInfo.InvariantCulture)),
            TimeOnly time => Tagged('h', time.Ticks.ToString(CultureInfo.InvariantCulture)),
            // Dividing drops trailing zeros.
            decimal number => Tagged('v', (number / 1.0000000000000000000000000000m).ToString(CultureInfo.InvariantCulture)),
            _ when IsScalar(value) => Tagged('v', Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""),
            System.Text.Json.Nodes.JsonNode json => Tagged('j', json.ToJsonString()),
            IEnumerable items => Collection(items, depth + 1),
            _ when Is(value.GetType(), typeof(Memory<>)) || Is(value.GetType(), typeof(ReadOnlyMemory<>)) =>
                Of(value.GetType().GetMethod(nameof(Memory<>.ToArray))!.Invoke(value, null), depth),
            _ when IsComposite(value) => Members(value, FieldsOf(value.GetType()), depth + 1),
            _ => throw Refusal($"is or contains a {value.GetType().Name}, which has no value to compare"),
        };
    }

    private string Collection(IEnumerable items, int depth)
    {
        var (type, parts) = (items.GetType(), items.Cast<object?>().Select(item => Of(item, depth)).ToList());
        if (items is IDictionary || type.GetInterfaces().Any(face => Is(face, typeof(ISet<>)) || Is(face, typeof(IReadOnlySet<>))
            || Is(face, typeof(IDictionary<,>)) || Is(face, typeof(IReadOnlyDictionary<,>))))
            parts.Sort(StringComparer.Ordinal);
        if (items is Array { Rank: > 1 } grid)
            parts.Add(Tagged('d', string.Join(',', Enumerable.Range(0, grid.Rank).Select(grid.GetLength))));
        // An application's collection may have properties too. Its other fields are how it holds the items.
        FieldInfo[] properties =
            IsOfFramework(type) ? [] : [.. FieldsOf(type).Where(field => field.Name.EndsWith("__BackingField", StringComparison.Ordinal))];
        if (properties.Length > 0) parts.Add(Members(items, properties, depth));
        return Tagged('c', string.Concat(parts));
    }

    private string Members(object value, FieldInfo[] fields, int depth)
    {
        // The name tells Circle(1) from Square(1). That of an anonymous type changes with each build.
        var type = value.GetType();
        var text = new StringBuilder(Tagged('t', type.IsDefined(typeof(CompilerGeneratedAttribute), false) ? "" : type.Name));
        foreach (var field in fields) text.Append(Of(field.GetValue(value), depth));
        return Tagged('o', text.ToString());
    }

    private InvalidRequestException Refusal(string why) => new(
        "values", $"an argument of the operation '{change}' {why}. Pass Operation.Of the numbers and strings that identify the change.");
}
