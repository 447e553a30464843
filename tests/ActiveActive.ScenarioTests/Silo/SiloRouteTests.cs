using ActiveActive.Tests.Gateway;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Silo;

/// <summary>The routes that an application serves from its silo.</summary>
public sealed class SiloRouteTests
{
    [Fact]
    public async Task Application_WithItsOwnAddressesAndAFailingCheck_ListensAndLosesOnlyItsRoutes()
    {
        string[] urls = [.. Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{FreePorts.Take()}")];
        var builder = WebApplication.CreateSlimBuilder([$"--Kestrel:Endpoints:Gateways:Url={urls[0]}", $"--Silo:OperationsUrl={urls[2]}"]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveSilo().Services.AddHealthChecks().AddCheck("crm", () => HealthCheckResult.Unhealthy());
        await using var app = builder.Build();
        app.MapGet("/", () => 1);
        app.Urls.Add(urls[0]);
        app.Urls.Add(urls[1]);
        await app.StartAsync(TestContext.Current.CancellationToken);
        using var http = new HttpClient { Timeout = LastResort.Limit };

        await Until.AnswerAsync("it to be ready", () => Answer.SendAsync(http, "GET", $"{urls[2]}/readyz"), answer => answer.Status == 200);
        await Until.AnswerAsync(
            "it to decline", () => Answer.SendAsync(http, "GET", urls[0], null, "ActiveActive-Health: decline"), one => one.Status == 503);

        Assert.Equal(200, (await Answer.SendAsync(http, "GET", urls[0])).Status);
        Assert.Equal(200, (await Answer.SendAsync(http, "GET", urls[1])).Status);
        await app.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Route_WhoseLastTransactionIsRefused_SaysNotAppliedOnlyIfNothingElseWas()
    {
        var url = $"http://127.0.0.1:{FreePorts.Take()}";
        var builder = WebApplication.CreateSlimBuilder([$"--urls={url}", "--Silo:OperationsUrl=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveSilo(silo => silo.AddShopGrains());
        await using var app = builder.Build();
        app.MapActiveActive();
        app.MapPost("/{first}", async (string first, IGrainFactory grains, IStrongTransactions transactions) =>
        {
            var credit = grains.GetGrain<ICreditGrain>("ann");
            await (first == "write" ? credit.Set(1) : (Task)credit.Get());
            if (first == "commit") await transactions.RunAsync(() => grains.GetGrain<ICreditAccount>("ann").Add(1));
            await transactions.RunAsync(async () =>
            {
                await grains.GetGrain<ICreditAccount>("bob").Add(1);
                return await grains.GetGrain<ICreditAccount>("zed").Add(-1);
            });
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        using var http = new HttpClient { BaseAddress = new Uri(url), Timeout = LastResort.Limit };

        string[] told = [await PostAsync("/read"), await PostAsync("/write"), await PostAsync("/commit")];

        await app.StopAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["409 not-applied", "409 unknown", "409 unknown"], told);

        async Task<string> PostAsync(string path) =>
            await Answer.SendAsync(http, "POST", path) is var answer ? $"{answer.Status} {answer.Text("outcome")}" : "";
    }
}
