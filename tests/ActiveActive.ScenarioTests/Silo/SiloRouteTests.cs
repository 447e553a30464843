using ActiveActive.Tests.Gateway;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Silo;

/// <summary>A route of a silo reports the outcome of the whole request, not of its last call.</summary>
public sealed class SiloRouteTests
{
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
