using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Store;
using static ActiveActive.Store.ViewFilter;

namespace ActiveActive.Silo.Views;

/// <summary>Turns a condition in C# into a filter with the same answers, or refuses it. For one condition.</summary>
internal sealed class ConditionReader(ViewJson json)
{
    private const int MostNodes = 2_000;

    /// <summary>The words of the view's shape that the filter relies on.</summary>
    public HashSet<string> Needs { get; } = [];

    /// <exception cref="InvalidRequestException">A part of it is not supported.</exception>
    public ViewFilter Read(LambdaExpression condition) => Read(condition.Body, condition.Parameters[0]);

    private static InvalidRequestException Refusal(Expression part, string why) =>
        new("condition", $"a view cannot answer '{part}': {why}. See docs/reference/views.md, or use SQL.");

    private static bool IsValue(Expression part)
    {
        var search = new FreeParameters();
        search.Visit(part);
        return search.Found.Count == 0;
    }

    private static object? ValueOf(Expression part) =>
        Expression.Lambda<Func<object?>>(Expression.Convert(part, typeof(object))).Compile(preferInterpretation: !HasCalls(part))();

    /// <summary>The interpreter is far quicker to start, but cannot pass a span.</summary>
    private static bool HasCalls(Expression? part) => part switch
    {
        null or ConstantExpression => false,
        MemberExpression member => HasCalls(member.Expression),
        UnaryExpression unary => HasCalls(unary.Operand),
        _ => true,
    };

    private static ExpressionType Mirrored(ExpressionType order) => order switch
    {
        ExpressionType.LessThan => ExpressionType.GreaterThan,
        ExpressionType.LessThanOrEqual => ExpressionType.GreaterThanOrEqual,
        ExpressionType.GreaterThan => ExpressionType.LessThan,
        ExpressionType.GreaterThanOrEqual => ExpressionType.LessThanOrEqual,
        _ => order,
    };

    private static bool IsOfFramework(MemberInfo member) => StateTypeCheck.IsFramework(member.DeclaringType!);

    /// <summary>Whether a conversion leaves every value as it is.</summary>
    private static bool Keeps(Type from, Type to) => from == to || (from.IsArray && to.IsAssignableFrom(from))
        || (Type.GetTypeCode(from), to.IsEnum ? TypeCode.Empty : Type.GetTypeCode(to)) switch
        {
            ( >= TypeCode.SByte and <= TypeCode.UInt64 and var narrow, var wide) => wide == narrow || wide == TypeCode.Decimal
                || (wide is TypeCode.Int32 or TypeCode.Int64 && wide > narrow) || (wide == TypeCode.Double && narrow <= TypeCode.UInt32),
            var both => both == (TypeCode.Single, TypeCode.Double),
        };

    // And, Or and Negate keep a constant result constant, so that a guard decides wherever it stands in a chain.
    private static ViewFilter And(ViewFilter left, ViewFilter right) =>
        right is Always(false) || left is Always(true) ? right : new Both(left, right);

    private static ViewFilter Or(ViewFilter left, ViewFilter right) =>
        right is Always(true) || left is Always(false) ? right : new Either(left, right);

    private static ViewFilter Negate(ViewFilter filter) => filter is Always(var holds) ? new Always(!holds) : new Not(filter);

    private ViewFilter Read(Expression part, ParameterExpression state) => part switch
    {
        _ when IsValue(part) => new Always((bool)ValueOf(part)!),
        // As in C#, the right side is not evaluated if the left one decides.
        BinaryExpression { NodeType: ExpressionType.AndAlso } both =>
            Read(both.Left, state) is var left && left is Always(false) ? left : And(left, Read(both.Right, state)),
        BinaryExpression { NodeType: ExpressionType.OrElse } either =>
            Read(either.Left, state) is var left && left is Always(true) ? left : Or(left, Read(either.Right, state)),
        UnaryExpression { NodeType: ExpressionType.Not, Method: null } not => Negate(Read(not.Operand, state)),
        BinaryExpression { Method: { } own } when !IsOfFramework(own) && !own.IsDefined(typeof(CompilerGeneratedAttribute)) =>
            throw Refusal(part, "it cannot run your operators"),
        BinaryExpression pair when IsValue(pair.Right) => Compare(pair, Locate(pair.Left, state), pair.NodeType, ValueOf(pair.Right)),
        BinaryExpression pair when IsValue(pair.Left) =>
            Compare(pair, Locate(pair.Right, state), Mirrored(pair.NodeType), ValueOf(pair.Left)),
        MemberExpression { Member.Name: "HasValue", Expression: { } inner } when ViewJson.Plain(inner.Type) != inner.Type =>
            Compare(part, Locate(inner, state), ExpressionType.NotEqual, null),
        MethodCallExpression { Method.IsSpecialName: false } call => ReadCall(call, state),
        _ => Compare(part, Locate(part, state), ExpressionType.Equal, true),
    };

    private ViewFilter ReadCall(MethodCallExpression call, ParameterExpression state)
    {
        Expression[] arguments = call.Object is null ? [.. call.Arguments] : [call.Object, .. call.Arguments];
        if (!IsOfFramework(call.Method)) throw Refusal(call, "it cannot run your methods");
        var of = Locate(arguments[0], state);
        return (call.Method.Name, json.FormOf(of.Type), arguments) switch
        {
            ("Any", JsonForm.Array, [_]) => new Any(of.Path, new Always(true)),
            ("Any", JsonForm.Array, [_, LambdaExpression item]) when IsOfItems(item) => new Any(of.Path, Read(item)),
            ("All", JsonForm.Array, [_, LambdaExpression item]) when IsOfItems(item) => new Not(new Any(of.Path, new Not(Read(item)))),
            ("Contains", JsonForm.Array, [_, _] or [_, _, ConstantExpression { Value: null }]) =>
                new Any(of.Path, Compare(call, new([], ItemsOf(of)), ExpressionType.Equal, Sought(call, of, arguments[1]))),
            ("ContainsKey", JsonForm.Dictionary, [_, var key]) => new HasKey(of.Path, KeyOf(call, of, key)),
            _ => throw Refusal(call, "it knows Any, All and Contains of lists and sets, and ContainsKey of dictionaries"),
        };

        bool IsOfItems(LambdaExpression item) => ViewJson.Plain(item.Parameters[0].Type) == ItemsOf(of);
    }

    private ViewFilter Compare(Expression part, Place member, ExpressionType how, object? value)
    {
        var form = json.FormOf(member.Type);
        if (form != JsonForm.Scalar && (value is not null || form is JsonForm.AsStored or JsonForm.Union))
            throw Refusal(part, $"it does not compare a {StateTypeCheck.NameOf(member.Type)}");
        var known = value is null ? null : Scalar(part, member.Type, value);
        if (how == ExpressionType.Equal) return new Equal(member.Path, known);
        if (how == ExpressionType.NotEqual) return new Not(new Equal(member.Path, known));
        if (Mirrored(how) == how) throw Refusal(part, "it knows the six comparisons, &&, || and !");
        if (!ViewJson.IsOrdered(member.Type)) throw Refusal(part, "only numbers and times have an order");
        return known is null ? new Always(false) : new Ordered(member.Path, how, known);
    }

    private JsonValue Scalar(Expression part, Type type, object value)
    {
        if (value is double.NaN or float.NaN) throw Refusal(part, "NaN equals nothing");
        if (!type.IsEnum) return json.Scalar(value);
        // The compiler compares enums as numbers.
        if (value is decimal or double || Enum.ToObject(type, value) is not Enum named || $"{named:d}" != $"{value:d}")
            throw Refusal(part, $"{value} is no {type.Name}");
        Needs.UnionWith(Enum.GetValues(type).Cast<Enum>()
            .Where(known => type.IsDefined(typeof(FlagsAttribute)) ? named.HasFlag(known) : named.Equals(known)).Select(json.WordOf));
        return json.Scalar(named);
    }

    private Place Locate(Expression part, ParameterExpression state) => part switch
    {
        _ when part == state => new([], ViewJson.Plain(state.Type)),
        ParameterExpression => throw Refusal(part, "within Any and All it sees only the item"),
        UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked, Operand: var inner }
            when Keeps(ViewJson.Plain(inner.Type), ViewJson.Plain(part.Type)) => Locate(inner, state),
        // An array's Contains is that of a span.
        MethodCallExpression { Method.Name: "op_Implicit", Type.IsByRefLike: true, Arguments: [{ Type.IsArray: true } array] } =>
            Locate(array, state),
        MemberExpression { Member.Name: "Value", Expression: { } inner } when ViewJson.Plain(inner.Type) != inner.Type =>
            Locate(inner, state),
        MemberExpression { Expression: { } owner } member when !IsValue(owner) => Step(member, Locate(owner, state)),
        MethodCallExpression { Method.Name: "get_Item", Object: { } owner, Arguments: [var key] } call
            when IsOfFramework(call.Method) && Locate(owner, state) is var of && json.FormOf(of.Type) == JsonForm.Dictionary =>
            new([.. of.Path, KeyOf(call, of, key)], ItemsOf(of)),
        _ => throw Refusal(part, "it compares a member, as it is, with a value"),
    };

    private Place Step(MemberExpression part, Place owner)
    {
        var member = json.MembersOf(owner.Type).FirstOrDefault(stored => StateTypeCheck.NameOf(stored) == part.Member.Name)
            ?? throw Refusal(part, $"{part.Member.Name} is computed or ignored, or has a converter of its own");
        Needs.Add(ViewJson.WordOf(owner.Type, member));
        var isCollection = json.FormOf(member.PropertyType) is JsonForm.Array or JsonForm.Dictionary;
        return new([.. owner.Path, member.Name], ViewJson.Plain(member.PropertyType))
        {
            HasComparer = isCollection && HasComparer(owner.Type, member),
        };
    }

    /// <summary>A collection keeps the comparer that its member begins with. Sorted ones compare text by culture unless told.</summary>
    private bool HasComparer(Type owner, JsonPropertyInfo member) =>
        (json.InfoOf(owner).PolymorphismOptions?.DerivedTypes ?? []).Select(derived => derived.DerivedType).Append(owner)
            .Select(type => json.InfoOf(type).CreateObject is { } create ? member.Get!(create()) : null)
            .Any(initial => initial is not null && StateCollections.ComparerOf(initial) is { } by
                ? by != StringComparer.Ordinal
                : (initial?.GetType() ?? member.PropertyType) is { GenericTypeArguments: [var key, ..] } kind && key == typeof(string)
                    && kind.Name.Contains("Sorted", StringComparison.Ordinal));

    private static object? Sought(Expression part, Place collection, Expression value) =>
        collection.HasComparer ? throw Refusal(part, "it does not know the collection's comparer")
        : IsValue(value) ? ValueOf(value) : throw Refusal(part, "it compares a member with a value, not with another member");

    private string KeyOf(Expression part, Place dictionary, Expression key) =>
        Scalar(part, key.Type, Sought(part, dictionary, key) ?? throw Refusal(part, "a key is never null")).ToString();

    private Type ItemsOf(Place collection) => ViewJson.Plain(json.InfoOf(collection.Type).ElementType!);

    private sealed record Place(string[] Path, Type Type)
    {
        public bool HasComparer { get; init; }
    }

    private sealed class FreeParameters : ExpressionVisitor
    {
        private int _nodes;

        public HashSet<ParameterExpression> Found { get; } = [];

        public override Expression? Visit(Expression? node)
        {
            if (++_nodes > MostNodes) throw new InvalidRequestException("condition", $"a condition has at most {MostNodes} parts.");
            if (node is ParameterExpression parameter) Found.Add(parameter);
            base.Visit(node);
            if (node is LambdaExpression lambda) Found.ExceptWith(lambda.Parameters);
            return node;
        }
    }
}
