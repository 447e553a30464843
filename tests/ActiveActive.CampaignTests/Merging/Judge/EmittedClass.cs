using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;

namespace ActiveActive.Tests.Merging.Judge;

/// <summary>The real types of a shape, as the compiler would make them, and the way between their objects and nodes.</summary>
internal sealed class EmittedClass
{
    private const MethodAttributes Accessor = MethodAttributes.Public | MethodAttributes.SpecialName | MethodAttributes.HideBySig;

    private readonly ModuleBuilder _module =
        AssemblyBuilder.DefineDynamicAssembly(new("Judged"), AssemblyBuilderAccess.Run).DefineDynamicModule("Judged");

    private readonly Dictionary<Shape, Type> _types = new(ReferenceEqualityComparer.Instance);

    public static Node Parse(Shape shape, object? value)
    {
        if (value is null) return new();
        if (shape.Form == Form.Text) return new() { Value = (string)value };
        if (shape.Form == Form.Number) return Node.Of(Convert.ToDecimal(value, CultureInfo.InvariantCulture));
        var parts = value switch
        {
            IDictionary entries => entries.Keys.Cast<string>().Select(key => Parse(shape.Item!, entries[key]).Named(key)),
            IEnumerable items => items.Cast<object?>().Select(item => Parse(shape.Item!, item)),
            _ => shape.Members.Select(m => Parse(m.Shape, Property(value, m).GetValue(value)).Named(m.Name))
        };
        return new() { Source = value, Parts = [.. parts] };
    }

    /// <summary>Changes the objects that the node was read from, and makes the others.</summary>
    public object? Build(Shape shape, Node node)
    {
        if (shape.Form == Form.Number) return Convert.ChangeType(node.Amount, shape.Number, CultureInfo.InvariantCulture);
        if (node.Parts is not { } parts) return node.Value == Node.Null ? null : node.Value;
        var value = node.Source ?? Activator.CreateInstance(TypeOf(shape), shape.Form == Form.Array ? [parts.Count] : [])!;
        (value as IDictionary)?.Clear();
        (value as HashSet<string>)?.Clear();
        if (shape.Form == Form.List) ((IList)value).Clear();
        foreach (var (i, part) in parts.Index())
        {
            var built = Build(shape.Item ?? shape.Members[i].Shape, part);
            if (value is IDictionary entries) entries.Add(part.Name, built);
            else if (value is HashSet<string> set) set.Add((string)built!);
            else if (value is Array array) array.SetValue(built, i);
            else if (value is IList list) list.Add(built);
            else Property(value, shape.Members[i]).SetValue(value, built);
        }

        return value;
    }

    public Type TypeOf(Shape shape) => _types.TryGetValue(shape, out var known) ? known : _types[shape] = shape.Form switch
    {
        Form.Text => typeof(string),
        Form.Number => shape.Number,
        Form.Dictionary => typeof(Dictionary<,>).MakeGenericType(typeof(string), TypeOf(shape.Item!)),
        Form.Set => typeof(HashSet<string>),
        Form.List => typeof(List<>).MakeGenericType(TypeOf(shape.Item!)),
        Form.Array => TypeOf(shape.Item!).MakeArrayType(),
        _ => Emit(shape)
    };

    private static PropertyInfo Property(object owner, Member member) => owner.GetType().GetProperty(Declared(member))!;

    private static string Declared(Member member) => char.ToUpperInvariant(member.Name[0]) + member.Name[1..];

    private static CustomAttributeBuilder Mark<T>() => new(typeof(T).GetConstructor(Type.EmptyTypes)!, []);

    private Type Emit(Shape shape)
    {
        var types = shape.Members.Select(m => TypeOf(m.Shape)).ToList();
        var type = _module.DefineType($"State{_types.Count}", TypeAttributes.Public | TypeAttributes.Sealed);
        if (shape.OneValue) type.SetCustomAttribute(Mark<OneValueAttribute>());
        var initial = type.DefineField("Initial", typeof(Func<int, object?>), FieldAttributes.Public | FieldAttributes.Static);
        var code = type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, []).GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Call, typeof(object).GetConstructor(Type.EmptyTypes)!);
        foreach (var (i, member) in shape.Members.Index())
        {
            var (property, field) = AutoProperty(type, Declared(member), types[i]);
            if (i < shape.Keys) property.SetCustomAttribute(Mark<KeyAttribute>());
            if (member.Shape.HasSums) property.SetCustomAttribute(Mark<AddsUpAttribute>());
            if (member.Shape is { OneValue: true, Item: not null }) property.SetCustomAttribute(Mark<OneValueAttribute>());
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldsfld, initial);
            code.Emit(OpCodes.Ldc_I4, i);
            code.Emit(OpCodes.Callvirt, typeof(Func<int, object?>).GetMethod("Invoke")!);
            code.Emit(OpCodes.Unbox_Any, types[i]);
            code.Emit(OpCodes.Stfld, field);
        }

        code.Emit(OpCodes.Ret);
        var (made, values) = (type.CreateType(), shape.New().Parts!);
        made.GetField(initial.Name)!.SetValue(null, (Func<int, object?>)(i => Build(shape.Members[i].Shape, values[i])));
        return made;
    }

    private static (PropertyBuilder, FieldBuilder) AutoProperty(TypeBuilder owner, string name, Type type)
    {
        var field = owner.DefineField($"<{name}>k__BackingField", type, FieldAttributes.Private);
        var (get, set) = (owner.DefineMethod($"get_{name}", Accessor, type, []), owner.DefineMethod($"set_{name}", Accessor, null, [type]));
        var code = get.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Ldfld, field);
        code.Emit(OpCodes.Ret);
        code = set.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Ldarg_1);
        code.Emit(OpCodes.Stfld, field);
        code.Emit(OpCodes.Ret);
        var property = owner.DefineProperty(name, PropertyAttributes.None, type, []);
        property.SetGetMethod(get);
        property.SetSetMethod(set);
        return (property, field);
    }
}
