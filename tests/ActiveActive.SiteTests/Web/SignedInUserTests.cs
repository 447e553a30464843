using System.Security.Claims;
using ActiveActive.Operations;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Mvc;

namespace ActiveActive.Tests.Web;

/// <summary>T7, T8: any server of an ordinary web application can take any request of a user.</summary>
public sealed class SignedInUserTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task User_TheirServerAndTheOwningSiteAreLost_KeepsSignInSessionAndForm()
    {
        var folder = TestFolder.Create();
        OperationsKeyFile.ReadOrCreate(Path.Combine(folder, "secret"));
        await using var sites = await ScriptedSites.StartAsync(1, ("Silo:ResponseTimeout", $"{LastResort.Limit}"));
        await using var first = await FrontEnds.StartAsync(sites, add: builder => Add(builder, folder), map: Map);
        await using var second = await FrontEnds.StartAsync(sites, add: builder => Add(builder, folder), map: Map);
        using var browser = new HttpClient { Timeout = LastResort.Limit };
        await browser.GetStringAsync($"{first.Urls.Single()}/sign-in", Stop);
        var token = await browser.GetStringAsync($"{first.Urls.Single()}/form", Stop);

        await first.StopAsync(Stop);
        await sites.LoseAAsync();
        var client = second.Services.GetRequiredService<IMultiClusterClient>();
        await Until.TrueAsync("the front end to know that site a is down", () => client.Traffic.Sites[0].Health == SiteHealth.Down);

        using var form = new FormUrlEncodedContent([new("__RequestVerificationToken", token), new("count", "2")]);
        using var answer = await browser.PostAsync($"{second.Urls.Single()}/form", form, Stop);
        Assert.Equal("ann orders 2 tea", await answer.Content.ReadAsStringAsync(Stop));
    }

    private static void Add(WebApplicationBuilder builder, string folder)
    {
        builder.Configuration["WebKeys:SecretFile"] = Path.Combine(folder, "secret");
        // Servers on one machine would otherwise share ASP.NET's own folder.
        builder.Configuration["WebKeys:ImportFolder"] = folder;
        builder.Services.AddAuthentication().AddCookie();
        builder.Services.AddAuthorization().AddAntiforgery().AddSession().AddActiveActiveCache();
    }

    private static void Map(WebApplication app)
    {
        app.UseSession().UseAuthentication().UseAuthorization().UseAntiforgery();
        app.MapGet("/sign-in", async context =>
        {
            context.Session.SetString("basket", "tea");
            await context.Session.CommitAsync();
            await context.SignInAsync(new(new ClaimsIdentity([new(ClaimTypes.Name, "ann")], "test")));
        });
        app.MapGet("/form", (HttpContext context, IAntiforgery forms) => forms.GetAndStoreTokens(context).RequestToken);
        app.MapPost("/form", (HttpContext context, [FromForm] int count) =>
            $"{context.User.Identity!.Name} orders {count} {context.Session.GetString("basket")}").RequireAuthorization();
    }
}
