using ActiveActive.Benchmarks.Hosting;
using Orleans.Concurrency;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>Orleans' own transactions at their best: one silo that answers HTTP itself, one Redis, no gateway and no other site.</summary>
internal static class OrleansBank
{
    public static async Task<int> ServeAsync(string redis, CancellationToken cancellationToken)
    {
        var (siloPort, gatewayPort) = BenchmarkSilo.FreePorts();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        builder.UseOrleans(silo => silo.UseLocalhostClustering(siloPort, gatewayPort, serviceId: "orleans-bank").UseTransactions()
            .AddRedisGrainStorage("accounts", options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis)));
        await using var app = builder.Build();
        app.UseRouting();
        app.MapPost("/{from}/{to}", TransferAsync);
        await app.StartAsync(cancellationToken);
        await BenchmarkProcess.ServeAsync(app.Urls.Single(), cancellationToken);
        await app.StopAsync(cancellationToken);
        return 0;
    }

    private static async Task<IResult> TransferAsync(string from, string to, ITransactionClient transactions, IGrainFactory grains)
    {
        try
        {
            await transactions.RunTransaction(TransactionOption.Create, async () =>
            {
                // In the order of their names, as the shop does.
                foreach (var account in new[] { from, to }.Order(StringComparer.Ordinal))
                    await grains.GetGrain<IOrleansAccount>(account).Add(account == from ? -1 : 1);
            });
            return Results.Ok();
        }
        catch (OrleansTransactionAbortedException)
        {
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }
    }
}

[Alias("bench.IOrleansAccount")]
internal interface IOrleansAccount : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join), Alias("Add")]
    Task Add(long cents);
}

[Reentrant]
internal sealed class OrleansAccount([TransactionalState("credit", "accounts")] ITransactionalState<OrleansCredit> credit)
    : Grain, IOrleansAccount
{
    public Task Add(long cents) => credit.PerformUpdate(state => state.Cents += cents);
}

[GenerateSerializer, Alias("bench.OrleansCredit")]
internal sealed class OrleansCredit
{
    [Id(0)]
    public long Cents { get; set; }
}
