using System.Text.Json.Nodes;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>One product written in each site, that a world must still have once it was stopped.</summary>
internal static class KeptProducts
{
    public static async Task WriteAsync(WorldAccess access)
    {
        foreach (var site in access.Addresses.Sites)
        {
            var body = new JsonObject { ["name"] = $"Kept in {site}", ["priceCents"] = 700 };
            var answer = await access.CallAtAsync(
                site, GatewayCall.Write(HttpMethod.Put, $"/shop/products/kept-{site}", body, $"kept-{site}"));
            Assert.True(answer.IsSuccess, $"the write to site {site} answers {answer.Status}: {answer.Body}");
        }
    }

    public static async Task RequireAsync(WorldAccess access)
    {
        foreach (var site in access.Addresses.Sites)
        {
            var answer = await access.CallAtAsync(site, GatewayCall.Get($"/shop/products/kept-{site}"));
            Assert.Equal((site, $"Kept in {site}"), (answer.Site, (string?)answer.Body?["name"]));
        }
    }
}
