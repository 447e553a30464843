using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Shop.Contracts;

namespace ActiveActive.Gateway.OpenApi;

/// <summary>Adds the contract's common parts to every operation: request headers, response headers, problems.</summary>
internal sealed class ContractOperationTransformer : IOpenApiOperationTransformer
{
    private static readonly string[] Everywhere =
        [ErrorSlugs.InvalidRequest, ErrorSlugs.Overloaded, ErrorSlugs.Internal, ErrorSlugs.SiteUnavailable];

    public Task TransformAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var method = context.Description.HttpMethod ?? "GET";
        var isRead = HttpMethods.IsGet(method);
        foreach (var parameter in operation.Parameters ?? []) Describe(parameter);
        AddHeaders(operation, isRead);
        if (operation.RequestBody is OpenApiRequestBody body) body.Required = true;
        AddScopes(operation, context);
        AddProblems(operation, context, isRead);
        foreach (var (status, response) in operation.Responses ?? [])
            if (response is OpenApiResponse concrete) AddResponseHeaders(concrete, status, operation.OperationId);
        return Task.CompletedTask;
    }

    private static void Describe(IOpenApiParameter parameter)
    {
        if (parameter is not OpenApiParameter { Schema: OpenApiSchema schema } concrete) return;
        if (concrete.Name == "limit")
        {
            concrete.Description = "Maximum number of items to return.";
            schema.Type = JsonSchemaType.Integer;
            (schema.Minimum, schema.Maximum) = ("1", "1000");
            schema.Default = 1000;
            return;
        }

        concrete.Description = concrete.Name == "after" ? "Where the page begins: the previous page's next." : "A key.";
        (schema.MinLength, schema.MaxLength) = (1, ShopLimits.KeyBytes);
    }

    private static void AddHeaders(OpenApiOperation operation, bool isRead)
    {
        operation.Parameters ??= [];
        Add(ContractHeaders.Session, "Session token from an earlier response. An invalid one is replaced.", Text());
        Add(CallHeaders.PreferSiteHeader, "Preferred site, honoured while it is healthy and not drained.",
            Text(SiteId.MaxLength));
        Add(CallHeaders.WhenBehindHeader,
            "What to do if the site may lack the session's writes: wait (briefly, then forward), "
            + "forward, or answer anyway "
            + "(Session-Behind says how stale the response may be).",
            new OpenApiSchema { Type = JsonSchemaType.String, Enum = ["wait", "forward", "answer"] });
        if (isRead)
        {
            Add(CallHeaders.MaxStalenessHeader, "Maximum staleness of replicated state, in milliseconds; 503 if no site can meet it.",
                new OpenApiSchema { Type = JsonSchemaType.Integer, Minimum = "0", Maximum = $"{CallHeaders.MaxStalenessMilliseconds}" });
            return;
        }

        Add(CallHeaders.IdempotencyKeyHeader,
            "Identifies the change: the same key with the same body takes effect once "
            + "within a site, for 24 h.", Text(OperationId.MaxBytes));
        Add(CallHeaders.AllowDuplicateHeader,
            "For replicated state. true: any site may take the write, and a retry may count twice. "
            + "false: only the site of Prefer-Site takes it. Omitted: a retry goes to the site that Session remembers for it.",
            new OpenApiSchema { Type = JsonSchemaType.Boolean });

        void Add(string name, string description, OpenApiSchema schema) => operation.Parameters.Add(new OpenApiParameter
        {
            Name = name, In = ParameterLocation.Header, Description = description, Schema = schema,
        });
    }

    private static void AddScopes(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        const string Scheme = "bearer";
        var needed = context.Description.ActionDescriptor.EndpointMetadata.OfType<CallerScopes>().FirstOrDefault();
        if (needed is null) return;
        context.Document!.AddComponent<IOpenApiSecurityScheme>(
            Scheme, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = Scheme });
        operation.Security =
            [.. needed.AnyOf.Select(scope => new OpenApiSecurityRequirement { [new(Scheme, context.Document)] = [scope] })];
    }

    private static void AddProblems(OpenApiOperation operation, OpenApiOperationTransformerContext context, bool isRead)
    {
        IEnumerable<string> slugs = Everywhere;
        if (!isRead) slugs = slugs.Concat([ErrorSlugs.WritesForbidden, ErrorSlugs.Conflict, ErrorSlugs.OutcomeUnknown]);
        if (operation.OperationId is "TransferCredit" or "RunTestTransaction" or "PublishTestEvent")
            slugs = slugs.Append(ErrorSlugs.TransactionAborted);
        if (MayBeMissing(operation.OperationId)) slugs = slugs.Append(ErrorSlugs.NotFound);
        if (operation.Security is { Count: > 0 }) slugs = slugs.Concat([ErrorSlugs.Unauthorized, ErrorSlugs.Forbidden]);
        operation.Responses ??= [];
        foreach (var kinds in GatewayProblems.Types.Where(k => slugs.Contains(k.Slug)).GroupBy(k => k.Status))
        {
            var schema = new OpenApiSchemaReference(ContractDocumentTransformer.ProblemSchema, context.Document);
            operation.Responses[$"{kinds.Key}"] = new OpenApiResponse
            {
                Description = string.Join("; ", kinds.Select(k => $"{k.Title} (`{k.Slug}`)")),
                Content = new Dictionary<string, IOpenApiMediaType>
                {
                    [GatewayProblems.MediaType] = new OpenApiMediaType { Schema = schema },
                },
            };
        }
    }

    private static bool MayBeMissing(string? operation) =>
        operation is "GetProduct" or "RemoveProduct" or "GetBestSellers" or "GetStock" or "Reserve" or "Release" or "GetOrder"
            or "GetCredit" or "GetTransfer" or "PublishTestEvent" or "FindOrders";

    private static void AddResponseHeaders(OpenApiResponse response, string status, string? operation)
    {
        response.Headers ??= new Dictionary<string, IOpenApiHeader>();
        Add(ContractHeaders.Site, "Id of the site whose cluster executed the call; the gateway's own when none did.");
        Add(ContractHeaders.SiteReason,
            "Why that site: home, policy, owner, session, load, failover, drain, preferred, pinned, or gateway when no cluster was asked.");
        Add(ContractHeaders.Session, "Session token, to send with the next request.");
        if (status[0] == '2')
            Add(ContractHeaders.SessionBehind, "How stale the response may be relative to the session, in ms; absent if it is not stale.");
        if (status is "201" || (status is "200" && operation == "PlaceOrder")) Add("Location", "Path of the resource.");
        if (status is "429" or "503") Add("Retry-After", "Seconds to wait before trying again.");

        void Add(string name, string description) =>
            response.Headers[name] = new OpenApiHeader { Description = description, Schema = Text() };
    }

    private static OpenApiSchema Text(int? maxLength = null) => new() { Type = JsonSchemaType.String, MaxLength = maxLength };
}
