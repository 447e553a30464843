using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>
/// A state as its view shows it. Unlike the stored form, it leaves out no default, and writes values that are equal in C# alike, so that
/// comparing the JSON gives the same answer as comparing the objects. Thread-safe.
/// </summary>
internal sealed class ViewJson(StateCodec states)
{
    /// <summary>Orleans' serializers store states of any depth, and cycles. JSON is written up to 64 deep.</summary>
    private const int MaxDepth = 62;

    private const string Time = "yyyy-MM-ddTHH:mm:ss.fffffff";

    private static readonly Type[] Times =
        [typeof(DateTimeOffset), typeof(DateTime), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan)];

    /// <summary>The serializer keeps them only once it has been used.</summary>
    private readonly ConcurrentDictionary<Type, JsonTypeInfo> _infos = new();

    public static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    public static bool IsOrdered(Type type) =>
        Times.Contains(type) || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal);

    /// <summary><c>jsonb</c> takes no U+0000. U+FFFF, which is no character, escapes it and itself.</summary>
    public static string Escape(string text) =>
        text.Replace("\uffff", "\uffff\uffff", StringComparison.Ordinal).Replace("\0", "\uffff0", StringComparison.Ordinal);

    /// <summary>The word of a view's shape for a member.</summary>
    public static string WordOf(Type owner, JsonPropertyInfo member) => $"{owner}.{member.Name}: {member.PropertyType}";

    /// <summary>The same for a value of an enum, whose name may change.</summary>
    public string WordOf(Enum value) => $"{value.GetType()}.{Scalar(value)} = {value:d}";

    public JsonTypeInfo InfoOf(Type type) => _infos.GetOrAdd(Plain(type), states.WithoutComputed.Json.GetTypeInfo);

    public JsonForm FormOf(Type type) => InfoOf(type = Plain(type)) switch
    {
        _ when IsOrdered(type) || IsKey(type) || type == typeof(bool) => JsonForm.Scalar,
        { Kind: JsonTypeInfoKind.Object } when type != typeof(object) => JsonForm.Object,
        { Kind: JsonTypeInfoKind.Enumerable } when type.IsAssignableTo(typeof(IEnumerable)) => JsonForm.Array,
        { Kind: JsonTypeInfoKind.Dictionary, KeyType: { } key } when IsKey(key) => JsonForm.Dictionary,
        { Converter: IUnionCases } => JsonForm.Union,
        _ => JsonForm.AsStored,
    };

    /// <summary>Those that are stored, unless they have a converter of their own: that may be there to hide them.</summary>
    public IEnumerable<JsonPropertyInfo> MembersOf(Type type) => InfoOf(type).Properties.Where(member =>
        member is { Get: not null, IsExtensionData: false } && (member.CustomConverter is null || Plain(member.PropertyType).IsEnum));

    /// <summary>See <see cref="ViewDefinition.Shape"/>.</summary>
    public IEnumerable<string> ShapeOf(Type state)
    {
        var (seen, left) = (new HashSet<Type>(), new Stack<Type?>([state]));
        while (left.TryPop(out var type))
        {
            if (type is null || !seen.Add(type = Plain(type))) continue;
            if (type.IsEnum)
                foreach (Enum value in Enum.GetValues(type)) yield return WordOf(value);
            left.Push(InfoOf(type).KeyType);
            left.Push(InfoOf(type).ElementType);
            foreach (var one in (InfoOf(type).Converter as IUnionCases)?.Cases ?? []) left.Push(one);
            if (!type.IsSealed && FormOf(type) == JsonForm.Object) yield return $"{type} names derived classes";
            foreach (var derived in InfoOf(type).PolymorphismOptions?.DerivedTypes ?? [])
            {
                left.Push(derived.DerivedType);
                yield return $"{type}.{KindOf(type)} = {derived.TypeDiscriminator}: {derived.DerivedType}";
            }

            foreach (var member in MembersOf(type))
            {
                left.Push(member.PropertyType);
                yield return WordOf(type, member);
            }
        }
    }

    /// <exception cref="FormatException">It is nested too deeply, or has a cycle.</exception>
    public JsonNode? Render(object? value, Type type, int depth = 0) => value is null ? null : FormOf(type) switch
    {
        JsonForm.Scalar => Scalar(value),
        _ when depth > MaxDepth => throw new FormatException($"it is nested more than {MaxDepth} deep."),
        JsonForm.Object => RenderObject(value, Plain(type), depth),
        JsonForm.Union => RenderUnion(value, (IUnionCases)InfoOf(type).Converter, depth),
        JsonForm.Array => new JsonArray(
            [.. ((IEnumerable)value).Cast<object?>().Select(item => Render(item, InfoOf(type).ElementType!, depth + 1))]),
        JsonForm.Dictionary => new JsonObject(((IDictionary)value).Keys.Cast<object>().Select(
            key => KeyValuePair.Create(Scalar(key).ToString(), Render(((IDictionary)value)[key], InfoOf(type).ElementType!, depth + 1)))),
        _ => Escape(JsonSerializer.SerializeToNode(value, type, states.Json)),
    };

    public JsonValue Scalar(object value) => value switch
    {
        string text => JsonValue.Create(Escape(text)),
        bool holds => JsonValue.Create(holds),
        Guid id => Format(id, "D"),
        Enum => JsonSerializer.SerializeToNode(value, value.GetType(), states.Json)!.AsValue(),
        DateTimeOffset time => Format(time.UtcDateTime, $"{Time}'Z'"),
        DateTime time => Format(time, Time),
        DateOnly or TimeOnly => Format((IFormattable)value, "O"),
        TimeSpan span => JsonValue.Create((decimal)span.Ticks / TimeSpan.TicksPerSecond),
        float number => Scalar((double)number),
        double.NaN => JsonValue.Create("NaN"),
        double number => double.IsFinite(number) ? JsonValue.Create(number) : JsonNode.Parse(number > 0 ? "1e309" : "-1e309")!.AsValue(),
        _ => JsonValue.Create(Convert.ToDecimal(value, CultureInfo.InvariantCulture)),
    };

    private static bool IsKey(Type type) => type == typeof(string) || type == typeof(Guid) || type == typeof(DateOnly)
        || Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64;

    private static JsonValue Format(IFormattable value, string format) =>
        JsonValue.Create(value.ToString(format, CultureInfo.InvariantCulture));

    private static JsonNode? Escape(JsonNode? stored) => stored switch
    {
        JsonObject members => new JsonObject(members.Select(member => KeyValuePair.Create(Escape(member.Key), Escape(member.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Escape)]),
        JsonValue value when value.TryGetValue(out string? text) => Escape(text),
        _ => stored?.DeepClone(),
    };

    /// <summary>The member that names an object's derived class.</summary>
    private string KindOf(Type type) => InfoOf(type).PolymorphismOptions?.TypeDiscriminatorPropertyName ?? UnionConverters.Kind;

    private JsonObject RenderObject(object value, Type declared, int depth)
    {
        var type = value.GetType();
        var shown = new JsonObject(MembersOf(declared).UnionBy(MembersOf(type), member => member.Name)
            .Select(member => KeyValuePair.Create(member.Name, Render(member.Get!(value), member.PropertyType, depth + 1))));
        var name = InfoOf(declared).PolymorphismOptions?.DerivedTypes.FirstOrDefault(one => one.DerivedType == type).TypeDiscriminator;
        // Orleans' serializers also store derived classes that no attribute names.
        if (name is not null || type != declared) shown[KindOf(declared)] = Scalar(name ?? StateTypeCheck.NameOf(type));
        return shown;
    }

    private JsonObject RenderUnion(object value, IUnionCases union, int depth) => union.Open(value) is ({ } type, var held)
        ? new() { [UnionConverters.Kind] = UnionConverters.NameOf(type), [UnionConverters.Value] = Render(held, type, depth + 1) } : [];
}

/// <summary>How a view shows a type.</summary>
internal enum JsonForm
{
    Scalar,
    Object,
    Array,
    Dictionary,
    Union,

    /// <summary>In its stored form, which queries cannot compare.</summary>
    AsStored,
}
