using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>The tutorial's application and the gateway of docs/reference/callers.md in two sites. They know nothing of the shop.</summary>
public sealed class OwnGatewayTests(OwnGatewayTests.World world) : IClassFixture<OwnGatewayTests.World>
{
    [Fact]
    public async Task Call_ThroughIt_IsServedByTheSiteItPrefers()
    {
        using var http = new HttpClient { Timeout = LastResort.Limit };
        using var call = new HttpRequestMessage(HttpMethod.Post, $"{world.Access.Addresses.Gateways["a"]}/votes/coffee/ann")
        {
            Headers = { { "Prefer-Site", "b" } }
        };

        using var answer = await http.SendAsync(call, TestContext.Current.CancellationToken);

        Assert.Equal("1", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        Assert.Equal("b", Assert.Single(answer.Headers.GetValues("Site")));
    }

    /// <summary>Its world.</summary>
    public sealed class World() : SmallWorld("Tutorial")
    {
        /// <inheritdoc/>
        protected override string Gateway => "TutorialGateway";
    }
}
