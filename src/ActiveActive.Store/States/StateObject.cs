using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Orleans;

namespace ActiveActive.Store;

/// <summary>The members of one class while its contract is made.</summary>
internal sealed class StateObject
{
    private const string BackingField = ">k__BackingField";
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<JsonPropertyInfo, List<FieldInfo>> Fields = [];

    private readonly JsonTypeInfo _info;
    private readonly Dictionary<JsonPropertyInfo, ParameterInfo> _constructed = [];
    private readonly object? _initial;

    public StateObject(JsonTypeInfo info)
    {
        _info = info;
        var type = info.Type;
        if (type.IsAbstract) return;
        // They are ignored as System.Text.Json's own are, but what is stored for them stays.
        foreach (var member in info.Properties.ToArray())
            if (member is { AttributeProvider: MemberInfo named, AssociatedParameter: null } && OrleansAttributes.LeaveOut(named, type))
                info.Properties.Remove(member);
        if (info.CreateObject is null && !TryBindConstructor())
        {
            var create = type.GetConstructor(Declared, Type.EmptyTypes);
            info.CreateObject = create is null ? () => RuntimeHelpers.GetUninitializedObject(type) : () => create.Invoke(null);
        }

        _initial = Initial(info);
    }

    /// <summary>The fields that a stored member is kept in, as far as they are known.</summary>
    public static IReadOnlyList<FieldInfo> FieldsOf(JsonPropertyInfo member) => Fields.TryGetValue(member, out var fields) ? fields : [];

    /// <summary>Ensures that a field round-trips.</summary>
    public void Cover(FieldInfo field)
    {
        if (field.IsDefined(typeof(NonSerializedAttribute)) || IsIgnored(field) || IsLock(field) || IsEvent(field)) return;
        if (AutoPropertyOf(field) is { } property)
        {
            if (IsIgnored(property) || IsOverridden(property)) return;
            if (Find(property) is not { } member) Add(field, property, CamelCase(property.Name[(property.Name.LastIndexOf('.') + 1)..]));
            else if (!IsRestored(Note(member, field))) member.Set = field.SetValue;
            return;
        }

        if ((Find(field) is { } own && Note(own, field) == own) || IsBehindIgnored(field)) return;
        foreach (var member in _info.Properties.ToArray())
        {
            if (member.AttributeProvider is not PropertyInfo { GetMethod: { } getter } shown) continue;
            if (IsRestored(member)
                ? AccessorBody.Uses(getter, field) || (shown.SetMethod is { } setter && AccessorBody.Uses(setter, field))
                : AccessorBody.Returns(getter, field))
            {
                if (!IsRestored(Note(member, field))) Replace(member, field);
                return;
            }
        }

        Add(field, field, field.IsPublic ? CamelCase(field.Name) : PrivateName(field.Name));
    }

    /// <summary>Ensures that a member round-trips when it differs from its initial value, e.g. null where the class sets one.</summary>
    /// <param name="writesComputed">Whether members that are never read are written.</param>
    /// <exception cref="NotSupportedException">Two members have one name.</exception>
    public void Finish(bool writesComputed)
    {
        if (_info.Properties.GroupBy(member => member.Name, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new NotSupportedException(
                $"{string.Join(" and ", twice.Select(StateTypeCheck.NameOf))} have the same name in the store, where upper and lower "
                + $"case count as one. Put [JsonPropertyName(\"…\")] on one of them.");
        foreach (var member in _info.Properties)
        {
            member.IsRequired = false; // it may be new, and what is stored is older; or it was null, which is not written
            if (member.Get is null || member.IsExtensionData) continue;
            if (!IsRestored(member))
            {
                if (!StateTypeCheck.IsLeaf(member.PropertyType)) member.CustomConverter ??= ComputedConverter.For(member.PropertyType);
                if (!writesComputed && member.AttributeProvider?.IsDefined(typeof(KeyAttribute), inherit: true) != true) member.Get = null;
                continue;
            }

            // The constructor needs it, so it could not be taken out.
            if (member.AttributeProvider is MemberInfo named && IsIgnored(named))
            {
                member.Get = null;
                continue;
            }

            GuardSetter(member);
            var initial = InitialOf(member);
            var isOther = initial is not null
                && (CanBeNull(member.PropertyType) || !initial.Equals(RuntimeHelpers.GetUninitializedObject(member.PropertyType)));
            var look = StateCollections.Follow(member, initial);
            var decide = member.ShouldSerialize;
            if (look is null && !(isOther && (decide is not null || CanBeNull(member.PropertyType)))) continue;
            member.ShouldSerialize = (of, value) =>
            {
                look?.Invoke(value);
                return isOther || (decide is null ? value is not null : decide(of, value));
            };
        }
    }

    /// <summary>
    /// Keeps a setter with code of its own from changing what was stored. It may count or date its calls in other members, or refuse a
    /// value that a merge has made, such as a sum below 0.
    /// </summary>
    private void GuardSetter(JsonPropertyInfo member)
    {
        if (member is not { AttributeProvider: PropertyInfo { SetMethod: { } setter }, Set: { } set }
            || setter.IsDefined(typeof(CompilerGeneratedAttribute))) return;
        var own = FieldsOf(member) is [var only] && only.FieldType == member.PropertyType ? only : null;
        // One that has its initial value may not have been stored, and then the setter is there to derive it.
        (FieldInfo Field, object? Initial)[] others = _initial is null ? [] : [.. _info.Properties.Where(other => other != member)
            .SelectMany(FieldsOf).Where(field => StateTypeCheck.IsLeaf(field.FieldType))
            .Select(field => (field, field.GetValue(_initial)))];
        member.Set = (of, value) =>
        {
            var read = Array.ConvertAll(others, other => other.Field.GetValue(of));
            try
            {
                set(of, value);
            }
            catch (Exception error) when (own is not null && error is not OutOfMemoryException)
            {
                own.SetValue(of, value);
            }

            for (var i = 0; i < read.Length; i++)
                if (!Equals(read[i], others[i].Initial)) others[i].Field.SetValue(of, read[i]);
        };
    }

    /// <summary>A member's value when nothing is stored for it.</summary>
    private object? InitialOf(JsonPropertyInfo member) =>
        _constructed.TryGetValue(member, out var parameter) ? (parameter.HasDefaultValue ? parameter.DefaultValue : null)
        : _initial is null ? null
        : TryGet(member, _initial);

    private bool IsRestored(JsonPropertyInfo member) => member.Set is not null || _constructed.ContainsKey(member);

    private JsonPropertyInfo? Find(MemberInfo member) =>
        _info.Properties.FirstOrDefault(
            p => p.AttributeProvider is MemberInfo m && m.Name == member.Name && m.DeclaringType == member.DeclaringType);

    private void Add(FieldInfo field, MemberInfo named, string name)
    {
        var declaring = field.DeclaringType!;
        if (!IsPublic(named))
        {
            // Such a class declares which members are state.
            if (declaring.IsDefined(typeof(GenerateSerializerAttribute), inherit: false) && !named.IsDefined(typeof(IdAttribute))
                && !named.IsDefined(typeof(JsonIncludeAttribute)) && !OrleansAttributes.IsListed(named)) return;
            if (StateTypeCheck.IsFramework(declaring))
                throw new NotSupportedException(
                    $"a {StateTypeCheck.NameOf(declaring)} has private parts that cannot be accessed. Keep what it is made from, or give "
                    + "the member a [JsonConverter].");
        }

        name = named.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? name;
        // A base and a derived class may each have a member of that name.
        while (_info.Properties.Any(p => string.Equals(p.Name, name, StringComparison.OrdinalIgnoreCase)) && declaring != _info.Type)
            name = $"base.{name}";
        _info.Properties.Add(MemberFor(field, named, name));
    }

    /// <summary>A property that only exposes a field is stored as that field, with the property's name and the field's type.</summary>
    private void Replace(JsonPropertyInfo member, FieldInfo field)
    {
        if (member.PropertyType == field.FieldType) member.Set = field.SetValue;
        else _info.Properties[_info.Properties.IndexOf(member)] = MemberFor(field, (MemberInfo)member.AttributeProvider!, member.Name);
    }

    private JsonPropertyInfo MemberFor(FieldInfo field, MemberInfo named, string name)
    {
        var member = Note(_info.CreateJsonPropertyInfo(field.FieldType, name), field);
        (member.Get, member.Set, member.AttributeProvider) = (field.GetValue, field.SetValue, named);
        if (named.GetCustomAttribute<JsonConverterAttribute>() is { } converter)
            member.CustomConverter = converter.ConverterType is { } type
                ? (JsonConverter?)Activator.CreateInstance(type) : converter.CreateConverter(field.FieldType);
        return member;
    }

    private bool TryBindConstructor()
    {
        if (_info.ConstructorAttributeProvider is not ConstructorInfo constructor) return false;
        foreach (var parameter in constructor.GetParameters())
        {
            var member = _info.Properties.FirstOrDefault(
                p => p.AttributeProvider is MemberInfo m && p.PropertyType == parameter.ParameterType
                && string.Equals(m.Name, parameter.Name, StringComparison.OrdinalIgnoreCase));
            if (member is null)
            {
                _constructed.Clear();
                return false;
            }

            _constructed[member] = parameter;
        }

        return true;
    }

    private static JsonPropertyInfo Note(JsonPropertyInfo member, FieldInfo field)
    {
        Fields.GetOrCreateValue(member).Add(field);
        return member;
    }

    private static object? Initial(JsonTypeInfo info)
    {
        try
        {
            return info.CreateObject?.Invoke();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null; // then it says so to whoever reads one
        }
    }

    private static object? TryGet(JsonPropertyInfo member, object of)
    {
        try
        {
            return member.Get!(of);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>The auto-property that a field backs.</summary>
    private static PropertyInfo? AutoPropertyOf(FieldInfo field) =>
        field.Name.StartsWith('<') && field.Name.EndsWith(BackingField, StringComparison.Ordinal)
        ? field.DeclaringType!.GetProperty(field.Name[1..^BackingField.Length], Declared) : null;

    private static bool IsPublic(MemberInfo member) => member switch
    {
        FieldInfo field => field.IsPublic,
        PropertyInfo property => property.GetMethod?.IsPublic == true,
        _ => false,
    };

    private bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always }
        || OrleansAttributes.LeaveOut(member, _info.Type);

    /// <summary>Whether a field only backs a property that is excluded from storage.</summary>
    private bool IsBehindIgnored(FieldInfo field) => !OrleansAttributes.IsListed(field) && field.DeclaringType!.GetProperties(Declared).Any(
        p => IsIgnored(p)
        && ((p.GetMethod is { } getter && AccessorBody.Returns(getter, field))
            || (p.SetMethod is { } setter && AccessorBody.Uses(setter, field))));

    /// <summary>Event handlers are not part of an object's state.</summary>
    private static bool IsEvent(FieldInfo field) =>
        typeof(Delegate).IsAssignableFrom(field.FieldType) && field.DeclaringType!.GetEvent(field.Name, Declared) is not null;

    /// <summary>Whether a derived class overrides the property.</summary>
    private bool IsOverridden(PropertyInfo property) => property.GetMethod is { IsVirtual: true } getter && _info.Properties.Any(
        p => p.AttributeProvider is PropertyInfo { GetMethod: { } other } && other != getter
        && other.GetBaseDefinition() == getter.GetBaseDefinition());

    /// <summary>Locks are not state.</summary>
    private static bool IsLock(FieldInfo field) =>
        field.FieldType == typeof(Lock) || (field.FieldType == typeof(object) && field is { IsPrivate: true, IsInitOnly: true });

    private static bool CanBeNull(Type type) => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;

    private static string CamelCase(string name) => JsonNamingPolicy.CamelCase.ConvertName(name);

    /// <summary><c>_count</c> for <c>_count</c>, <c>count</c> and a captured parameter.</summary>
    private static string PrivateName(string name)
    {
        var text = name.StartsWith('<') ? name[1..name.IndexOf('>', StringComparison.Ordinal)] : name;
        return text.StartsWith('_') ? text : $"_{text}";
    }
}

/// <summary>Writes a computed member. It is only for older readers, so it need not round-trip.</summary>
internal sealed class ComputedConverter<T> : JsonConverter<T>
{
    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("it is computed.");

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, StateContract.Plain);
}

/// <summary>Makes them.</summary>
internal static class ComputedConverter
{
    public static JsonConverter For(Type type) =>
        (JsonConverter)Activator.CreateInstance(typeof(ComputedConverter<>).MakeGenericType(type))!;
}
