using System.Diagnostics;
using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Store;
using static ActiveActive.Store.ViewFilter;

namespace ActiveActive.Silo.InMemory;

/// <summary>Evaluates a view's filter without a database. Pure.</summary>
internal static class FilterMatching
{
    public static bool Matches(this ViewFilter filter, JsonNode? json) => filter switch
    {
        Always(var holds) => holds,
        Both(var left, var right) => left.Matches(json) && right.Matches(json),
        Either(var left, var right) => left.Matches(json) || right.Matches(json),
        Not(var inner) => !inner.Matches(json),
        Equal(var path, var value) => value is null ? At(json, path) is null : Compare(At(json, path), value) == 0,
        Ordered(var path, var order, var value) => (Compare(At(json, path), value), order) is ( < 0, ExpressionType.LessThan)
            or ( <= 0, ExpressionType.LessThanOrEqual) or ( > 0, ExpressionType.GreaterThan) or ( >= 0, ExpressionType.GreaterThanOrEqual),
        HasKey(var path, var key) => At(json, path) is JsonObject entries && entries.ContainsKey(key),
        Any(var path, var item) => At(json, path) is JsonArray items && items.Any(item.Matches),
        _ => throw new UnreachableException(),
    };

    private static JsonNode? At(JsonNode? json, string[] path) => path.Aggregate(json, (owner, name) => (owner as JsonObject)?[name]);

    /// <returns>Null if they are not of one kind.</returns>
    private static int? Compare(JsonNode? member, JsonValue value) => member?.GetValueKind() != value.GetValueKind() ? null
        : value.GetValueKind() == JsonValueKind.Number ? NumberIn(member).CompareTo(NumberIn(value))
        : string.CompareOrdinal(member.ToString(), value.ToString());

    /// <summary>The first has the range, the second the digits.</summary>
    private static (double, decimal) NumberIn(JsonNode number) => (
        double.Parse(number.ToString(), CultureInfo.InvariantCulture),
        decimal.TryParse(number.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var exact) ? exact : 0);
}
