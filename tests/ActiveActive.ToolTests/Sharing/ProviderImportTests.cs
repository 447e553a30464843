using ActiveActive.Silo;
using ActiveActive.Silo.Import;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Merging;
using ActiveActive.Tests.Silo;
using Orleans.Storage;

namespace ActiveActive.Tests.Sharing;

/// <summary>S15: strong state stands in for a real database, wherever the application registers it.</summary>
public sealed class ProviderImportTests(PrivatePostgreSql postgres) : IClassFixture<PrivatePostgreSql>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("before"), InlineData("inside"), InlineData("after")]
    public async Task Providers_NamedAndDefault_AreImportedAndNotWritten(string where)
    {
        var database = await postgres.NewDatabaseAsync();
        await OrleansTables.MakeAsync(database, Token);
        var builder = CreateBuilder();
        if (where == "before") Register(builder.Services);
        builder.AddActiveActiveSilo(silo => silo.ConfigureServices(where == "inside" ? Register : _ => { }));
        if (where == "after") Register(builder.Services);
        await using var app = builder.Build();
        await app.StartAsync(Token);

        await ImportsAsync<InStore>("Default");
        await ImportsAsync<AsPersistent>("db");
        // Rows do not say which class they belong to.
        var refusal = await Assert.ThrowsAsync<InvalidRequestException>(
            () => app.Services.GetRequiredService<ImportDesk>().ListKeysAsync(nameof(InStore), Token).ToListAsync(Token).AsTask());
        Assert.Contains("cannot distinguish", refusal.Message, StringComparison.Ordinal);
        await app.StopAsync(Token);

        void Register(IServiceCollection services)
        {
            foreach (var name in new[] { "Default", "db" })
                services.AddAdoNetGrainStorage(name, options => (options.Invariant, options.ConnectionString) = ("Npgsql", database));
        }

        async Task ImportsAsync<TGrain>(string provider) where TGrain : Counting
        {
            var type = app.Services.GetRequiredService<Orleans.Metadata.GrainTypeResolver>().GetGrainType(typeof(TGrain));
            var (id, row) = (GrainId.Create(type, $"in {provider}"), new GrainState<Sheet>(new() { Count = 5 }));
            var grain = new Script<TGrain>(app.Services.GetRequiredService<IGrainFactory>().GetGrain<IScripted>(id));
            var former = StandInStorage.Behind(app.Services.GetRequiredKeyedService<IGrainStorage>(provider));
            await former.WriteStateAsync("sheet", id, row, Token);

            Assert.Equal("6", await grain.AskAsync(g => g.IncrementAsync()));

            await former.ReadStateAsync("sheet", id, row, Token);
            Assert.Equal(5, row.State!.Count);
        }
    }

    [Fact]
    public async Task Provider_ForAnyName_IsRefused()
    {
        var builder = CreateBuilder();
        builder.AddActiveActiveSilo(silo => silo.Services.AddKeyedSingleton<IGrainStorage, FormerStorage>(KeyedService.AnyKey));
        await using var app = builder.Build();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => app.StartAsync(Token));

        Assert.Contains("KeyedService.AnyKey", refusal.Message, StringComparison.Ordinal);
    }

    private static WebApplicationBuilder CreateBuilder()
    {
        var ports = FreePorts.Take(2);
        var builder = WebApplication.CreateBuilder(
            [$"--urls=http://127.0.0.1:{ports[0]}", $"--Silo:OperationsUrl=http://127.0.0.1:{ports[1]}", "--Sharing:Default=Strong"]);
        builder.Logging.ClearProviders();
        return builder;
    }
}
