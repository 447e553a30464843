using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.Chaos;

/// <summary>
/// A history is worth what its outcomes are worth: not applied is what was said to be so, everything else that failed is unknown.
/// </summary>
public sealed class TestCallerTests
{
    [Theory]
    [InlineData(200, """{"value":1}""", RecordedOutcome.Applied)]
    [InlineData(503, """{"outcome":"not-applied"}""", RecordedOutcome.NotApplied)]
    [InlineData(503, """{"outcome":"unknown"}""", RecordedOutcome.Unknown)]
    [InlineData(504, """{"outcome":"unknown"}""", RecordedOutcome.Unknown)]
    [InlineData(500, """{"outcome":"applied"}""", RecordedOutcome.Applied)]
    [InlineData(503, "null", RecordedOutcome.Unknown)]
    [InlineData(502, "\"bad gateway\"", RecordedOutcome.Unknown)]
    public void Reply_AnyStatus_HasTheOutcomeItStates(int status, string body, RecordedOutcome expected) =>
        Assert.Equal(expected, GatewayReply.Of(status, "a", JsonNode.Parse(body)).Outcome);

    [Fact]
    public void Next_AsTimePasses_UsesNewKeysAndSomeOldOnes()
    {
        var window = new KeyWindow("r", 4);
        var random = new Random(1);
        var first = Enumerable.Range(0, 200).Select(_ => window.Next(random, TimeSpan.Zero)).ToHashSet();
        var third = Enumerable.Range(0, 400).Select(_ => window.Next(random, 2 * KeyWindow.Period)).ToArray();

        Assert.Equal(["r0-0", "r0-1", "r0-2", "r0-3"], first.Order());
        Assert.InRange(third.Count(k => k.StartsWith("r2-", StringComparison.Ordinal)), 340, 399);
    }
}

/// <summary>Callers go elsewhere while their gateway is away, and come back.</summary>
public sealed class TestCallerRouteTests
{
    [Fact]
    public async Task Send_OwnGatewayIsAway_GoesToTheNextAndReturns()
    {
        var (handler, time) = (new Gateways(), new Microsoft.Extensions.Time.Testing.FakeTimeProvider());
        var caller = new TestCaller(new HttpClient(handler), ["http://own", "http://next", "http://last"], "a", time);
        async Task<string> AskAsync()
        {
            var answer = await caller.SendAsync(GatewayCall.Get("/x"), default);
            return $"{handler.Last} {answer.Outcome}";
        }

        handler.Away.UnionWith(["own", "next"]);
        Assert.Equal(["own NotApplied", "next NotApplied", "last Applied"], [await AskAsync(), await AskAsync(), await AskAsync()]);
        handler.Away.Clear();
        time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal("own Applied", await AskAsync());
    }

    private sealed class Gateways : HttpMessageHandler
    {
        public HashSet<string> Away { get; } = [];

        public string Last { get; private set; } = "";

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Last = request.RequestUri!.Host;
            return Away.Contains(Last)
                ? throw new HttpRequestException(HttpRequestError.ConnectionError, "refused")
                : Task.FromResult(new HttpResponseMessage { Content = new StringContent("{}") });
        }
    }
}
