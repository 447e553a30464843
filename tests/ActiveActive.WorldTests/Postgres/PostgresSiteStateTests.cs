using ActiveActive.Silo;
using ActiveActive.Silo.Import;
using ActiveActive.Tests.Stores;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>Orleans' Redis provider judges site-local state on PostgreSQL, and in memory.</summary>
public sealed class PostgresSiteStateTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task Activations_ReadWriteAndClearAtRandom_AreAnsweredAlike()
    {
        await using var redis = new RedisProcess();

        var (expected, actual) = (await WalkAsync(redis), await WalkAsync(postgres.Server));

        Assert.Equal(expected, actual);
        Assert.Equal(expected, await WalkAsync(new InProcessStore()));
        Assert.Contains(actual, step => step.Contains(nameof(InconsistentStateException), StringComparison.Ordinal));
    }

    private static async Task<List<string>> WalkAsync(TestStore server)
    {
        if (server.Missing is { } reason) Assert.Skip(reason);
        await server.RenewAsync();
        var options = new StoreOptions
        {
            ConnectionString = server.ConnectionString, Provider = server.Provider, CommandTimeout = TestStore.Patience,
        };
        using var host = new HostBuilder().UseOrleans(silo => silo
            .UseLocalhostClustering(FreePorts.Take(), FreePorts.Take(), serviceId: "test", clusterId: "test")
            .AddSiteStore(options).AddStateClasses(options).ConfigureServices(services => RedisPackage.AddTo(services, options))).Build();
        await host.StartAsync();
        var (random, steps) = (new Random(1), new List<string>());
        foreach (var grain in Enumerable.Range(0, 40).Select(i => GrainId.Create("t", $"\0'{new string('k', 100 * i)}")))
        {
            GrainState<List<int>>[] activations = [new([]), new([])];
            for (var step = 0; step < 12; step++)
            {
                var (state, kind) = (activations[random.Next(2)], random.Next(5));
                var storage =
                    host.Services.GetRequiredKeyedService<IGrainStorage>(kind == 4 ? DefaultStorage.Deleting : DefaultStorage.SiteStore);
                state.State = [step];
                var error = await Record.ExceptionAsync(() => kind switch
                {
                    < 2 => storage.ReadStateAsync("s", grain, state),
                    2 => storage.WriteStateAsync("s", grain, state),
                    _ => storage.ClearStateAsync("s", grain, state),
                });
                steps.Add($"{kind}: {error?.GetType().Name} [{string.Join(' ', state.State)}] {state.RecordExists} {state.ETag?.Length}");
            }
        }

        steps.AddRange(
            await ActivatorUtilities.CreateInstance<StoredKeys>(host.Services)
                .ListSiteStoreAsync("t/", "/s").Select(key => key.Key).Order().ToListAsync());
        await host.StopAsync();
        return steps;
    }
}
