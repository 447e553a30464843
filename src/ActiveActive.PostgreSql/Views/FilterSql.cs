using System.Diagnostics;
using System.Linq.Expressions;
using System.Text.Json.Nodes;
using ActiveActive.Store;
using static ActiveActive.Store.ViewFilter;

namespace ActiveActive.PostgreSql;

/// <summary>Turns a filter into SQL that users' indexes can serve. Values and the names of members are all parameters. Pure.</summary>
internal sealed class FilterSql
{
    private readonly List<object> _arguments = [];
    private int _items;

    public static (string Text, object[] Arguments) Page(string table, ViewFilter filter, Guid after, int most)
    {
        var sql = new FilterSql();
        return ($"SELECT id, name FROM {table} WHERE id > {sql.Add(after)} AND {sql.Of(filter, "state")} ORDER BY id LIMIT {sql.Add(most)}",
            [.. sql._arguments]);
    }

    /// <summary>What a match must contain, which is what a GIN index finds.</summary>
    private static IEnumerable<JsonNode> Patterns(ViewFilter filter) => filter switch
    {
        Equal(var path, { } value) => [Under(path, value.DeepClone())],
        Both(var left, var right) => [.. Patterns(left), .. Patterns(right)],
        Any(var path, var item) => Patterns(item).Select(pattern => Under(path, new JsonArray(pattern))),
        _ => [],
    };

    private static JsonNode Under(string[] path, JsonNode value) =>
        Enumerable.Reverse(path).Aggregate(value, (inner, name) => new JsonObject { [name] = inner });

    private static string SignOf(ExpressionType order) => order switch
    {
        ExpressionType.LessThan => "<",
        ExpressionType.LessThanOrEqual => "<=",
        ExpressionType.GreaterThan => ">",
        _ => ">=",
    };

    /// <remarks>SQL's null stands for false, so only a negation has to mind it.</remarks>
    private string Of(ViewFilter filter, string json) => filter switch
    {
        Always(var holds) => Add(holds),
        Both(var left, var right) => $"({Of(left, json)} AND {Of(right, json)})",
        Either(var left, var right) => $"({Of(left, json)} OR {Of(right, json)})",
        Not(var inner) => $"(({Of(inner, json)}) IS NOT TRUE)",
        Equal(var path, null) => $"coalesce({At(json, path)}, 'null') = 'null'",
        Equal => $"{json} @> {Json(Patterns(filter).Single())}",
        Ordered(var path, var order, var value) =>
            $"({At(json, path)} {SignOf(order)} {Json(value)} AND jsonb_typeof({At(json, path)}) = jsonb_typeof({Json(value)}))",
        HasKey(var path, var key) => $"{At(json, path)} ? {Add(key)}",
        Any any => OfItems(any, json, $"item{++_items}"),
        _ => throw new UnreachableException(),
    };

    private string OfItems(Any any, string json, string item) =>
        $"({string.Concat(Patterns(any).Select(pattern => $"{json} @> {Json(pattern)} AND "))}"
        + $"EXISTS (SELECT FROM jsonb_array_elements(nullif({At(json, any.Path)}, 'null')) {item} WHERE {Of(any.Item, item)}))";

    private string At(string json, string[] path) => $"({json}{string.Concat(path.Select(name => $" -> {Add(name)}"))})";

    private string Json(JsonNode value) => $"{Add(value.ToJsonString())}::jsonb";

    private string Add(object argument)
    {
        _arguments.Add(argument);
        return $"${_arguments.Count}";
    }
}
