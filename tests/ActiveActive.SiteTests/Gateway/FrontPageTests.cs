using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Gateway;

/// <summary>The public address shows a front page to browsers.</summary>
[Collection<OnShopGateway>]
public sealed partial class FrontPageTests(ShopGateway gateway)
{
    [Fact]
    public async Task FrontPage_NamesWhatIsHere_AndEveryLinkLeadsSomewhere()
    {
        using var response = await gateway.Http.GetAsync("/", TestContext.Current.CancellationToken);
        var page = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

        Assert.Equal((200, "text/html"), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        var links = Link().Matches(page).Select(m => m.Groups[1].Value).ToArray();
        Assert.Contains("openapi/v1.json", links);
        foreach (var link in links)
        {
            // Relative, so that they lead on behind a proxy that serves the shop below a path.
            Assert.False(link.StartsWith('/') || link.Contains(':', StringComparison.Ordinal), link);
            Assert.Equal(200, (await Answer.SendAsync(gateway.Http, "GET", $"/{link}")).Status);
        }
    }

    [GeneratedRegex("href=\"([^\"]+)\"")]
    private static partial Regex Link();
}
