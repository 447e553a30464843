using System.Text;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Shop;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Shop.Contracts;

namespace ActiveActive.Gateway.OpenApi;

/// <summary>The OpenAPI document of the public listener.</summary>
internal static class ContractDocument
{
    private const string Name = "v1";

    /// <summary>Registers the document.</summary>
    public static void AddContractDocument(this IServiceCollection services)
    {
        services.ConfigureHttpJsonOptions(
            json => json.SerializerOptions.NumberHandling = System.Text.Json.Serialization.JsonNumberHandling.Strict);
        services.AddOpenApi(Name, options =>
        {
            // Callers generate their clients from the document, with tools that may not read the newest version.
            options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
            options.ShouldInclude = description => description.RelativePath is { } path
                && (path.StartsWith("shop/", StringComparison.Ordinal) || path.StartsWith("test/", StringComparison.Ordinal));
            options.AddDocumentTransformer<ContractDocumentTransformer>();
            options.AddOperationTransformer<ContractOperationTransformer>();
            options.AddSchemaTransformer<ContractSchemaTransformer>();
        });
    }

    /// <summary>Serves the document at <c>/openapi/v1.json</c>. It is built once: that is expensive, and the route is public.</summary>
    public static void MapContractDocument(this IEndpointRouteBuilder endpoints)
    {
        var text = new Lazy<Task<byte[]>>(async () =>
        {
            var document = await endpoints.ServiceProvider.GetRequiredKeyedService<IOpenApiDocumentProvider>(Name)
                .GetOpenApiDocumentAsync();
            return Encoding.UTF8.GetBytes(await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1));
        });
        endpoints.MapGet($"/openapi/{Name}.json", async () => Results.Bytes(await text.Value, "application/json;charset=utf-8"));
    }
}

/// <summary>Describes the contract as a whole, and the problem document.</summary>
internal sealed class ContractDocumentTransformer : IOpenApiDocumentTransformer
{
    /// <summary>Name of the problem document among the schemas.</summary>
    public const string ProblemSchema = "Problem";

    public Task TransformAsync(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken cancellationToken)
    {
        document.Info = new OpenApiInfo
        {
            Title = "Shop",
            Version = "v1",
            Description =
            "The shop as every gateway serves it. Errors are problem documents (RFC 9457) whose type is a relative reference "
            + "equal to a stable slug. "
                + $"Bodies are strict: unknown or repeated members, other media types and more than "
                + $"{Requests.JsonBody.MaxBytes / 1024} KiB get a 400. "
                + "HEAD works wherever GET does. Headers are UTF-8. "
                + "Keys are 1 to 200 bytes of UTF-8 without control characters; in a path they are percent-encoded, a slash as %2F.",
        };
        // The address by which a caller reached the document is not part of the contract.
        document.Servers = [];
        document.Components ??= new OpenApiComponents();
        document.Components.Schemas ??= new Dictionary<string, IOpenApiSchema>();
        document.Components.Schemas[ProblemSchema] = Schema();
        return Task.CompletedTask;
    }

    private static OpenApiSchema Schema() => new()
    {
        Type = JsonSchemaType.Object,
        Description = "What went wrong, and the outcome of the call.",
        Required = new HashSet<string> { "type", "title", "status", "outcome" },
        Properties = new Dictionary<string, IOpenApiSchema>
        {
            ["type"] = Text("Stable identifier of the problem type.", [.. GatewayProblems.Types.Select(k => k.Slug)]),
            ["title"] = Text("Short summary of the problem type."),
            ["status"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32", Description = "HTTP status." },
            ["detail"] = Text("Human-readable explanation of this occurrence."),
            ["field"] = Text("The offending member, parameter or header of an invalid request."),
            ["outcome"] = Text(
                "Outcome of the call: not-applied is safe to retry, unknown only with "
                + "the same Idempotency-Key.", "not-applied", "unknown", "applied"),
        },
    };

    private static OpenApiSchema Text(string description, params string[] values) => new()
    {
        Type = JsonSchemaType.String,
        Description = description,
        Enum = values.Length == 0 ? null : [.. values.Select(v => (System.Text.Json.Nodes.JsonNode)v)],
    };
}

/// <summary>Writes the legal ranges of what callers send into the schemas.</summary>
internal sealed class ContractSchemaTransformer : IOpenApiSchemaTransformer
{
    private static readonly Type[] Bodies =
        [typeof(ProductDetails), typeof(CartLine), typeof(StockQuantity), typeof(ReservationRequest), typeof(OrderRequest),
            typeof(CreditAmount), typeof(TransferRequest)];

    /// <summary>Those of the library's <c>/test</c> routes, by the names of their schemas.</summary>
    private static readonly string[] TestBodies = ["SetChange", "CounterChange", "RegisterValue", "RegisterChange"];

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = context.JsonTypeInfo.Type;
        if (context.JsonPropertyInfo is not null || !(Bodies.Contains(type) || TestBodies.Contains(type.Name))) return Task.CompletedTask;
        schema.AdditionalPropertiesAllowed = false;
        foreach (var (name, property) in schema.Properties ?? new Dictionary<string, IOpenApiSchema>())
        {
            if (property is not OpenApiSchema concrete) continue;
            switch (name)
            {
                case "quantity":
                    (concrete.Minimum, concrete.Maximum) = ("1", $"{ShopLimits.Quantity}");
                    break;
                case "seconds":
                    (concrete.Minimum, concrete.Maximum) = ("1", $"{ReservationLife.MostSeconds}");
                    break;
                case "delta":
                    (concrete.Minimum, concrete.Maximum) = ($"{-ShopLimits.Delta}", $"{ShopLimits.Delta}");
                    break;
                case "onHand":
                    (concrete.Minimum, concrete.Maximum) = ("0", $"{ShopLimits.Quantity}");
                    break;
                case "priceCents":
                    (concrete.Minimum, concrete.Maximum) = ("0", $"{ShopLimits.PriceCents}");
                    break;
                case "cents":
                    concrete.Minimum = context.JsonTypeInfo.Type == typeof(TransferRequest) ? "1" : "0";
                    concrete.Maximum = $"{ShopLimits.CreditCents}";
                    break;
                case "name":
                    (concrete.MinLength, concrete.MaxLength) = (1, ShopLimits.NameLength);
                    break;
                default:
                    (concrete.MinLength, concrete.MaxLength) = (1, ShopLimits.KeyBytes);
                    break;
            }
        }

        return Task.CompletedTask;
    }
}
