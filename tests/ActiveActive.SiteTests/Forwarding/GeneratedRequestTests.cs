using System.Globalization;
using System.Net;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using Microsoft.AspNetCore.Http.Features;

namespace ActiveActive.Tests.Forwarding;

/// <summary>T9: the server by itself is the judge of what a request becomes, and of its answer.</summary>
[Collection<OnShopGateway>]
public sealed class GeneratedRequestTests(ShopGateway shop)
{
    private const int Requests = 500;

    private static readonly string[] Methods = ["GET", "GET", "HEAD", "POST", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"];
    private static readonly string[] Segments = ["a", "", ".", "..", "%2F", "%25", "%zz", "%C3%A9", "a;b=c", "a+b", "x.css", "negotiate"];
    private static readonly string[] Queries = ["", "", "?", "?a=1&a=2", "?q=%26%3D+", "?id=1.via.a.0", "?%ff", "?a[]=1&&"];
    private static readonly int[] Sizes = [0, 1, 100, 5000, 65_536, 65_537, 300_000];
    private static readonly int[] Statuses = [200, 200, 200, 201, 204, 301, 304, 307, 400, 401, 404, 409, 418, 429, 500, 502, 503, 504];

    private static readonly (string Name, string Value)[] RequestHeaders =
    [
        ("Accept", "text/html, */*;q=0.8"), ("Accept", "text/event-stream"), ("Accept-Encoding", "gzip, br"), ("Accept-Language", "de,en"),
        ("Authorization", "Bearer a.b.c"), ("Cookie", "a=1; b=\"2\"; c"), ("Origin", "null"), ("Referer", "https://app.example/a%20b"),
        ("Range", "bytes=1-10"), ("Range", "bytes=0-0,-1"), ("Range", "bytes=999999-"), ("If-None-Match", "\"tag\""),
        ("If-Match", "\"x\""), ("Idempotency-Key", "not ours"), ("Session", "not ours"), ("Cache-Control", "no-cache"), ("X-Empty", ""),
        ("X-Long", new('x', 7000)),
        ("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"), ("User-Agent", "a/1 (b; c) d"),
    ];

    private static readonly (string Name, string Value)[] ResponseHeaders =
    [
        ("Location", "/a b?c=%2F"), ("Location", "https://app.example/"), ("Set-Cookie", "a=1; expires=Wed, 21 Oct 2037 07:28:00 GMT"),
        ("Set-Cookie", "b=2; secure"), ("Cache-Control", "public,max-age=60"), ("Vary", "Origin"), ("Retry-After", "7"),
        ("WWW-Authenticate", "Bearer realm=\"a, b\""), ("Content-Language", "de"), ("Content-Encoding", "identity"), ("X-Empty", ""),
        ("Strict-Transport-Security", "max-age=1"), ("Access-Control-Allow-Origin", "*"), ("Session", "the application's"),
        ("Content-Type", "application/problem+json"), ("Content-Security-Policy", "default-src 'self'"), ("Expires", "-1"),
    ];

    /// <summary>Those of one hop, and those that the manual says a gateway adds.</summary>
    private static readonly HashSet<string> NotCompared = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Transfer-Encoding", "Date", "Site", "Site-Reason", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto",
        ApplicationHealth.Header,
    };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    public async Task Requests_WithAndWithoutTheGateway_HaveTheSameAnswers(bool isTls, int version)
    {
        using var secrets = new TestSecrets();
        await using var server = await new ApplicationStub("a1", isTls ? secrets.Issue("silo") : null)
        {
            Routes = app => app.Run(ServeAsync),
        }.StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [$"Gateway:Application:a={server.Url}", .. ApplicationStub.Tls(secrets), "Gateway:PublicUrl=https://127.0.0.1:0"]);
        using var http = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = secrets.Trusting(), UseProxy = false, UseCookies = false, AllowAutoRedirect = false,
        });

        for (var seed = 0; seed < Requests; seed++)
        {
            var direct = await SendAsync(http, server.Url, seed, isTls ? version : 1);
            var forwarded = await SendAsync(http, gateway.Public.BaseAddress!.GetLeftPart(UriPartial.Authority), seed, version);
            Assert.True(
                direct.SequenceEqual(forwarded),
                $"seed {seed}: lost [{string.Join('|', direct.Except(forwarded))}], got [{string.Join('|', forwarded.Except(direct))}]");
        }
    }

    private static T One<T>(T[] all, Random random) => all[random.Next(all.Length)];

    private static T[] Some<T>(T[] all, Random random) => [.. all.Where(_ => random.Next(5) == 0)];

    private static byte[] Body(Random random)
    {
        var bytes = new byte[One(Sizes, random)];
        random.NextBytes(bytes);
        return bytes;
    }

    private static async Task<string[]> SendAsync(HttpClient http, string origin, int seed, int version)
    {
        var random = new Random(seed);
        var target = $"/{string.Join('/', random.GetItems(Segments, random.Next(4)))}{One(Queries, random)}";
        var address = new Uri(origin + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new(One(Methods, random)), address);
        request.Version = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11;
        request.Headers.Host = address.Host;
        request.Headers.Add("X-Seed", $"{seed}");
        foreach (var (name, value) in Some(RequestHeaders, random)) request.Headers.TryAddWithoutValidation(name, value);
        if (random.Next(2) == 0)
        {
            request.Content = new ByteArrayContent(Body(random)) { Headers = { ContentType = new("application/x-test") } };
            if (random.Next(2) == 0) request.Content.Headers.ContentLength = null;
        }

        using var response = await http.SendAsync(request, Stop);
        var headers =
            from header in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
            from value in header.Value
            where !NotCompared.Contains(header.Key) && !value.StartsWith("ActiveActive.Server=", StringComparison.Ordinal)
            select $"{header.Key.ToLowerInvariant()}: {value}";
        var body = ApplicationStub.Digest(await response.Content.ReadAsByteArrayAsync(Stop));
        return [$"{response.StatusCode}", .. headers.Order(StringComparer.Ordinal), body];
    }

    /// <summary>Tells in headers what has arrived, and answers as the request's seed has it.</summary>
    private static async Task ServeAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var random = new Random(-int.Parse(request.Headers["X-Seed"]!, CultureInfo.InvariantCulture) - Requests);
        using var sent = new MemoryStream();
        await request.Body.CopyToAsync(sent, context.RequestAborted);
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        response.Headers["Seen"] = $"{request.Method} {target} {ApplicationStub.Digest(sent.ToArray())}";
        // The gateway has to read what may open a SignalR connection.
        if (Negotiation.MayBe(request)) request.Headers.Remove("Accept-Encoding");
        // A body that has arrived whole is sent on with its length.
        foreach (var (name, value) in request.Headers.Where(one => !NotCompared.Contains(one.Key) && one.Key != "Content-Length"))
            response.Headers[$"Seen-{name}"] = $"<{value}>";
        foreach (var (name, value) in Some(ResponseHeaders, random)) response.Headers.Append(name, value);
        var body = Body(random);
        if (random.Next(4) == 0)
        {
            await Results.Bytes(body, "text/css", entityTag: new("\"tag\""), enableRangeProcessing: true).ExecuteAsync(context);
            return;
        }

        response.StatusCode = One(Statuses, random);
        if (response.StatusCode is 204 or 304) return;
        if (random.Next(2) == 0) response.ContentLength = body.Length;
        foreach (var part in body.Chunk(40_000)) await response.Body.WriteAsync(part, context.RequestAborted);
    }
}
