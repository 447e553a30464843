using System.Text;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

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
            options.ShouldInclude = description => description.RelativePath is { } path
                && (path.StartsWith("shop/", StringComparison.Ordinal) || path.StartsWith("test/", StringComparison.Ordinal));
            options.AddDocumentTransformer<ContractDocumentTransformer>();
            options.AddOperationTransformer<ContractOperationTransformer>();
            options.AddSchemaTransformer<ContractSchemaTransformer>();
        });
    }

    /// <summary>Serves the document at <c>/openapi/v1.json</c>. It is made once: that is dear, and anybody may ask.</summary>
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
