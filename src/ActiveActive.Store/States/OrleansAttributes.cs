using System.Collections;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>
/// The attributes and callbacks that a class has for Orleans' default storage, which uses Json.NET. Its attributes are matched by name, so
/// that nothing here depends on that library.
/// </summary>
internal static class OrleansAttributes
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The callbacks take one, and nothing has ever been in it.</summary>
    private static readonly object[] Context = [default(StreamingContext)];

    /// <summary>Whether this thread serializes only to compare, which the object must not take for a write.</summary>
    [field: ThreadStatic]
    public static bool IsComparing { get; set; }

    /// <summary>Whether that storage leaves a member out, although it is declared like a stored one.</summary>
    /// <param name="member">A property, or a field that backs none.</param>
    /// <param name="owner">The class that is stored.</param>
    public static bool LeaveOut(MemberInfo member, Type owner) =>
        Find(member, "JsonIgnoreAttribute") is not null
        || (IsOptIn(owner) ? IsPublic(member) && !IsListed(member) : Attribute.IsDefined(member, typeof(IgnoreDataMemberAttribute)));

    /// <summary>Whether a member is marked as one that is stored.</summary>
    public static bool IsListed(MemberInfo member) =>
        Attribute.IsDefined(member, typeof(DataMemberAttribute)) || Find(member, "JsonPropertyAttribute") is not null;

    /// <summary>Makes a contract call the class's callbacks and <c>ShouldSerialize…</c> methods.</summary>
    public static void Follow(JsonTypeInfo info)
    {
        if (CallbacksOf<OnSerializingAttribute>(info.Type) is { } before) info.OnSerializing += OnWrite(before);
        if (CallbacksOf<OnSerializedAttribute>(info.Type) is { } after) info.OnSerialized += OnWrite(after);
        if (CallbacksOf<OnDeserializingAttribute>(info.Type) is { } empty) info.OnDeserializing += empty;
        if (CallbacksOf<OnDeserializedAttribute>(info.Type) is { } filled) info.OnDeserialized += filled;
        foreach (var member in info.Properties)
        {
            if (ConditionOf(member, info.Type) is not { } asks) continue;
            var decide = member.ShouldSerialize;
            member.ShouldSerialize = (of, value) => (bool)asks.Invoke(of, null)! && (decide?.Invoke(of, value) ?? value is not null);
        }

        static Action<object> OnWrite(Action<object> callback) => value =>
        {
            if (!IsComparing) callback(value);
        };
    }

    /// <summary>A member's <c>ShouldSerialize…</c> method; null if it has none.</summary>
    public static MethodInfo? ConditionOf(JsonPropertyInfo member, Type owner) => member.AttributeProvider is MemberInfo named
        && owner.GetMethod($"ShouldSerialize{named.Name}", BindingFlags.Instance | BindingFlags.Public, Type.EmptyTypes) is { } asks
        && asks.ReturnType == typeof(bool) ? asks : null;

    /// <summary>Runs <c>[OnDeserialized]</c> on an object that has changed since it was read.</summary>
    /// <param name="info">Its contract.</param>
    /// <param name="value">The object.</param>
    /// <param name="model">An equal one that has just been read.</param>
    /// <remarks>A callback expects the collections that it fills to be new. Others that are not stored are the grain's business.</remarks>
    public static void Reload(JsonTypeInfo info, object value, object model)
    {
        if (info.OnDeserialized is not { } callback) return;
        var stored = info.Properties.SelectMany(StateObject.FieldsOf).Select(field => field.FieldHandle).ToHashSet();
        var made = info.CreateObject?.Invoke();
        for (var level = info.Type; level is not null && made is not null; level = level.BaseType)
            foreach (var field in level.GetFields(Declared))
                if (!stored.Contains(field.FieldHandle) && field.GetValue(made) is IEnumerable initial and not string
                    && (IsUsedByCallback(level, field) || Count(field.GetValue(model)) != Count(initial)))
                    field.SetValue(value, initial);
        callback(value);

        static int? Count(object? collection) => (collection as IEnumerable)?.Cast<object>().Count();
    }

    /// <summary>
    /// Refuses data under the name that <c>[JsonProperty]</c> or <c>[DataMember]</c> gives a member: it was renamed, and would seem empty.
    /// </summary>
    /// <remarks>The name itself cannot be used: earlier releases have stored such members under their own names.</remarks>
    public static void RefuseOtherNames(JsonTypeInfo info)
    {
        foreach (var member in info.Properties.ToArray())
        {
            if (member.AttributeProvider is not MemberInfo named || NameOf(named) is not { } name
                || info.Properties.Any(other => string.Equals(other.Name, name, StringComparison.OrdinalIgnoreCase))) continue;
            var former = info.CreateJsonPropertyInfo(typeof(JsonElement), name);
            former.Set = (_, _) => throw new StateRenamedException(
                $"{StateTypeCheck.NameOf(info.Type)}.{named.Name} is stored as '{name}'. Put "
                + $"[System.Text.Json.Serialization.JsonPropertyName(\"{JsonNamingPolicy.CamelCase.ConvertName(name)}\")] on it.");
            info.Properties.Add(former);
        }
    }

    private static bool IsUsedByCallback(Type type, FieldInfo field) => type.GetMethods(Declared).Any(
        method => method.IsDefined(typeof(OnDeserializedAttribute), inherit: false) && (AccessorBody.Uses(method, field)
            || type.GetProperties(Declared).Any(property =>
                property.GetMethod is { } getter && AccessorBody.Returns(getter, field) && AccessorBody.Calls(method, getter))));

    private static string? NameOf(MemberInfo member) =>
        Find(member, "JsonPropertyAttribute") is { } attribute
            ? attribute.GetType().GetProperty("PropertyName")?.GetValue(attribute) as string
            : member.GetCustomAttribute<DataMemberAttribute>()?.Name;

    /// <summary>A private field may be what a listed property stores, which cannot always be told; so it stays.</summary>
    private static bool IsPublic(MemberInfo member) => member is PropertyInfo or FieldInfo { IsPublic: true };

    private static bool IsOptIn(Type type)
    {
        if (Find(type, "JsonObjectAttribute") is { } attribute)
            return $"{attribute.GetType().GetProperty("MemberSerialization")?.GetValue(attribute)}" == "OptIn";
        return type.IsDefined(typeof(DataContractAttribute), inherit: false) || (type.BaseType is { } parent && IsOptIn(parent));
    }

    private static Attribute? Find(MemberInfo member, string name) => Array.Find(
        Attribute.GetCustomAttributes(member),
        attribute => attribute.GetType() is { Namespace: "Newtonsoft.Json" } type && type.Name == name);

    /// <summary>Those of the base class run first.</summary>
    private static Action<object>? CallbacksOf<TAttribute>(Type? type)
    {
        if (type is null) return null;
        var callbacks = CallbacksOf<TAttribute>(type.BaseType);
        foreach (var method in type.GetMethods(Declared))
            if (method.IsDefined(typeof(TAttribute), inherit: false) && method.GetParameters() is [var only]
                && only.ParameterType == typeof(StreamingContext))
                callbacks += value => method.Invoke(value, Context);
        return callbacks;
    }
}

/// <summary>A member's data is stored under another name; the message has the remedy.</summary>
internal sealed class StateRenamedException(string message) : FormatException(message);
