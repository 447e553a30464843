using ActiveActive.Client.Admin;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActiveActive.Tests.Client;

/// <summary>A command that may have been carried out goes to another listener only if its caller says that is safe.</summary>
public sealed class AdminClientTests
{
    [Theory]
    [InlineData(false, "504", CallOutcome.Unknown, 0)]
    [InlineData(false, "503", CallOutcome.NotApplied, 0)]
    [InlineData(false, "broken", CallOutcome.Unknown, 0)]
    [InlineData(true, "504", null, 1)]
    [InlineData(true, "broken", null, 1)]
    public async Task Drain_FirstListenerFails_GoesOnOnlyIfAskedTo(bool triesAll, string answer, CallOutcome? outcome, int sentOn)
    {
        await using var first = await FailingAsync(answer);
        await using var second = await StubAdmin.StartAsync();
        using var admin = new AdminClient([new Uri(first.Urls.Single()), new Uri(second.Url)], StubAdmin.Key, LastResort.Limit)
        {
            TriesEveryListener = triesAll,
        };

        var failure = await Record.ExceptionAsync(() => admin.DrainAsync("a", true, TestContext.Current.CancellationToken));

        Assert.Equal((outcome, sentOn), (((AdminException?)failure)?.Outcome, second.Drains.Count));
    }

    [Fact]
    public async Task Drain_EveryListenerFails_StaysUnknownAndNamesEachFailure()
    {
        await using var first = await FailingAsync("broken");
        await using var second = await FailingAsync("503");
        using var admin = new AdminClient([new Uri(first.Urls.Single()), new Uri(second.Urls.Single())], StubAdmin.Key, LastResort.Limit)
        {
            TriesEveryListener = true,
        };

        var failure = await Assert.ThrowsAsync<AdminException>(() => admin.DrainAsync("a", true, TestContext.Current.CancellationToken));

        Assert.Equal(CallOutcome.Unknown, failure.Outcome);
        Assert.Matches("broke the connection.*stub says", failure.Message);
    }

    private static async Task<WebApplication> FailingAsync(string answer)
    {
        var app = StubServer.Create();
        app.Run(async (HttpContext http) =>
        {
            if (int.TryParse(answer, out var status)) await StubShop.ProblemAsync(http, status, ErrorSlugs.SiteUnavailable, "unknown");
            else http.Abort();
        });
        await app.StartAsync();
        return app;
    }
}
