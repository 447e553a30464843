using System.Reflection;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using ActiveActive.Tests.Gateway;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Http.Metadata;

namespace ActiveActive.Tests.Documentation;

/// <summary><c>docs/reference/http.md</c> lists what a gateway serves, and nothing else.</summary>
[Collection<OnShopGateway>]
public sealed class HttpReferenceTests(ShopGateway shop)
{
    private const string Page = "docs/reference/http.md";

    [Fact]
    public Task PublicRoutes_AllSwitchedOn_AreThoseOfThePage() => WithGatewayAsync(gateway => Manual.AssertRows(
        Page, Manual.Rows(Page, "Public routes"),
        from route in Routes(gateway.Host.Public)
        select new[] { route.Cell, route.Endpoint.Metadata.GetMetadata<IEndpointSummaryMetadata>()?.Summary ?? "WHAT IT DOES" },
        compared: 1));

    [Fact]
    public Task AdminRoutes_WithTheirRoles_AreThoseOfThePage() => WithGatewayAsync(gateway =>
    {
        var access = gateway.Host.Public.Services.GetRequiredService<AdminAccess>();
        var routes = Routes(gateway.Host.Admin);

        // The page lists them once, with the public routes.
        Assert.Equal(ForTests(Routes(gateway.Host.Public)), ForTests(routes));
        Manual.AssertRows(
            Page, Manual.Rows(Page, "Admin routes"),
            from route in routes where !route.IsForTests select new[] { route.Cell, RoleFor(route, access), "WHAT IT DOES" }, compared: 2);

        static string[] ForTests(Route[] all) => [.. all.Where(route => route.IsForTests).Select(route => route.Cell)];
    });

    [Fact]
    public void ErrorTypes_WithStatusAndOutcome_AreThoseOfThePage() => Manual.AssertRows(
        Page, Manual.Rows(Page, "Errors"),
        from type in GatewayProblems.Types
        select new[] { $"`{type.Slug}`", $"{type.Status}", $"`{ProblemMap.Of(type.Slug, null).Outcome}`", type.Title },
        compared: 3);

    /// <summary>The headers that HTTP itself defines are explained in prose.</summary>
    [Fact]
    public void Headers_OfOurOwn_AreThoseOfThePage()
    {
        var ofRequests = typeof(CallHeaders).Assembly.GetTypes().SelectMany(Constants)
            .Where(constant => constant.Name.EndsWith("Header", StringComparison.Ordinal)).Select(RowOf);

        Manual.AssertRows(Page, Manual.Rows(Page, "Request headers"), ofRequests.Append([$"`{ContractHeaders.Session}`", "MEANING"]), 1);
        Manual.AssertRows(Page, Manual.Rows(Page, "Response headers"), Constants(typeof(ContractHeaders)).Select(RowOf), 1);

        static IEnumerable<FieldInfo> Constants(Type type) =>
            type.GetFields(BindingFlags.Public | BindingFlags.Static).Where(field => field.IsLiteral && field.FieldType == typeof(string));

        static string[] RowOf(FieldInfo constant) => [$"`{constant.GetRawConstantValue()}`", "MEANING"];
    }

    [Fact]
    public void SiteReasons_OfTheRouter_AreThoseOfThePage() => Manual.AssertRows(
        Page, Manual.Rows(Page, "Site reasons"),
        Enum.GetValues<RouteReason>().Where(reason => reason != RouteReason.None).Select(reason => reason.Text())
            .Append(RouteNote.ByGateway).Select(reason => new[] { $"`{reason}`", "MEANING" }),
        compared: 1);

    private async Task WithGatewayAsync(Action<RunningGateway> check)
    {
        var folder = TestFolder.Create();
        var keyFile = Path.Combine(folder, "control.key");
        OperationsKeyFile.ReadOrCreate(keyFile);
        await using var control = StubServer.Create();
        await control.StartAsync();
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, folder, "Testing:Enabled=true", "Gateway:PublicMetrics=true", $"World:ControlUrl={control.Urls.Single()}",
            $"World:ControlKeyFile={keyFile}");
        check(gateway);
    }

    /// <summary>An endpoint for any method is listed as <c>GET</c>. <c>HEAD</c> goes with <c>GET</c> everywhere.</summary>
    private static Route[] Routes(IEndpointRouteBuilder listener) =>
    [
        .. from endpoint in listener.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
           from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [HttpMethods.Get]
           where !HttpMethods.IsHead(method)
           select new Route(method, $"/{endpoint.RoutePattern.RawText!.Trim('/')}", endpoint),
    ];

    private static string RoleFor(Route route, AdminAccess access)
    {
        if (route.Endpoint.Metadata.GetMetadata<OpenEndpointMetadata>() is not null) return "none";
        var context = new DefaultHttpContext { Request = { Method = route.Method } };
        context.SetEndpoint(route.Endpoint);
        return access.Needed(context).ToString().ToLowerInvariant();
    }

    private sealed record Route(string Method, string Pattern, RouteEndpoint Endpoint)
    {
        public string Cell => $"`{Method} {Pattern}`";

        public bool IsForTests => Pattern.StartsWith("/test/", StringComparison.Ordinal);
    }
}
