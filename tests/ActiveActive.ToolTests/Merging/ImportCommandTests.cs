using ActiveActive.Operator;
using ActiveActive.Replication;
using ActiveActive.Tests.Silo;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.Configuration;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Tests.Merging;

/// <summary><c>operator import</c> with what a plain Orleans silo has left in each of Orleans' storages.</summary>
public sealed class ImportCommandTests(PrivateRedis redis, PrivatePostgreSql postgres, PrivateAzureStorage azure)
    : IClassFixture<PrivateRedis>, IClassFixture<PrivatePostgreSql>, IClassFixture<PrivateAzureStorage>
{
    private static readonly Guid Badge = Guid.Parse("f81d4fae-7dec-11d0-a765-00a0c91e6bf6");

    private static int _storages;
    private static int _redisDatabases;

    private readonly string _folder = TestFolder.Create();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("redis", "ann", "a/b*c", "12")]
    [InlineData("postgres", "ann", "a/b*c", "o'neil", "12!")]
    [InlineData("blob", "ann", "a.json/b*c", "12")]
    [InlineData("table", "ann", "o'neil*", "12!")]
    public async Task Import_OfAType_TakesOverEachOfItsGrainsAndNoOther(string kind, params string[] keys)
    {
        var storage = await StorageAsync(kind);
        await FillAsync(storage, async (former, grains) =>
        {
            foreach (var key in keys) await WriteAsync(former, "Cart", grains.GetGrain<IMovedGrain>(key), new Basket { Visits = 3 });
            await WriteAsync(former, "Tally", grains.GetGrain<IMovedTallyGrain>(-31), new Seats { Free = 7 });
            await WriteAsync(former, "Badge", grains.GetGrain<IMovedBadgeGrain>(Badge, "x", null), new Seats { Free = 8 });
            await WriteAsync(former, "Badge", grains.GetGrain<IMovedBadgeGrain>(Guid.Empty, "x", null), new Seats { Free = 9 });
        });
        await using var app = await StartAsync(storage);
        var grains = app.Services.GetRequiredService<IGrainFactory>();

        var carts = await RunAsync(app, "moved");
        var tallies = await RunAsync(app, "moved-tally");
        var badges = await RunAsync(app, "movedBadgeGrain");
        var again = await RunAsync(app, "moved");

        Assert.Equal((0, $"{keys.Length} have their state here, 0 had none, 0 failed"), (carts.Code, Result(carts)));
        Assert.Equal((0, "1 have their state here, 0 had none, 0 failed"), (tallies.Code, Result(tallies)));
        Assert.Equal((0, "2 have their state here, 0 had none, 0 failed"), (badges.Code, Result(badges)));
        Assert.Equal((0, Result(carts)), (again.Code, Result(again)));
        // What the old storage has no longer matters.
        await FillAsync(storage, async (former, plain) =>
        {
            foreach (var key in keys) await ClearAsync(former, "Cart", plain.GetGrain<IMovedGrain>(key));
        });
        foreach (var key in keys) Assert.Equal("3: ", await grains.GetGrain<IMovedGrain>(key).Visit(0));
        Assert.Equal(6, await grains.GetGrain<IMovedTallyGrain>(-31).Take());
        Assert.Equal(7, await grains.GetGrain<IMovedBadgeGrain>(Badge, "x", null).Take());
    }

    [Theory, InlineData("postgres", "12"), InlineData("table", "a_b")]
    public async Task Key_ThatTheStorageDoesNotKeepExactly_IsLeftOutUntilTheUserNamesIt(string kind, string key)
    {
        var storage = await StorageAsync(kind);
        await FillAsync(
            storage, (former, grains) => WriteAsync(former, "Cart", grains.GetGrain<IMovedGrain>(key), new Basket { Visits = 3 }));
        await using var app = await StartAsync(storage);
        var rest = Path.Combine(_folder, "rest");

        var unsure = await RunAsync(app, "moved", "--rest", rest);
        var taken = await RunAsync(app, "moved", "--keys", rest);

        Assert.Equal((1, "0 have their state here, 0 had none, 0 failed"), (unsure.Code, Result(unsure)));
        Assert.Contains($"1 were left out: ", unsure.Output, StringComparison.Ordinal);
        Assert.Equal((0, "1 have their state here, 0 had none, 0 failed"), (taken.Code, Result(taken)));
    }

    [Fact]
    public async Task OneState_CannotBeRead_IsNamedAndTheRestGoesOn()
    {
        var storage = await StorageAsync("redis");
        await FillAsync(storage, async (former, grains) =>
        {
            await WriteAsync(former, "Cart", grains.GetGrain<IMovedGrain>("good"), new Basket { Visits = 3 });
            await WriteAsync(former, "Cart", grains.GetGrain<IMovedGrain>("bad"), "this is no cart");
        });
        await using var app = await StartAsync(storage);
        var (keys, rest) = (Path.Combine(_folder, "keys"), Path.Combine(_folder, "rest"));
        await File.WriteAllLinesAsync(keys, ["good", "", "bad", "nobody", "good"], Cancelled);

        var (code, output, _) = await RunAsync(app, "moved", "--keys", keys, "--rest", rest);

        Assert.Equal((1, "1 have their state here, 1 had none, 1 failed"), (code, Result((code, output, ""))));
        Assert.Matches("bad: the state 'Cart' of moved/bad cannot be read from the storage 'former': ", output);
        Assert.Equal(["bad", "nobody"], await File.ReadAllLinesAsync(rest, Cancelled));
    }

    [Theory]
    [InlineData("utf-8", "Müller \r\n", 0, "The import of moved is complete.")]
    [InlineData("utf-8", "\"Müller \"\n", 1, "'\"Müller \"'")]
    [InlineData("utf-8", "Müller\n", 1, "no state was found for some listed keys")]
    [InlineData("latin1", "Müller \n", 2, "is not valid text")]
    [InlineData("utf-16", "Miller\n", 2, "is not valid text")]
    public async Task Keys_AsTheyWereSaved_AreCompleteOnlyIfEachHasARow(string encoding, string text, int code, string said)
    {
        var storage = await StorageAsync("redis");
        await FillAsync(
            storage, (former, grains) => WriteAsync(former, "Cart", grains.GetGrain<IMovedGrain>("Müller "), new Basket { Visits = 3 }));
        await using var app = await StartAsync(storage);
        var keys = Path.Combine(_folder, "keys");
        await File.WriteAllBytesAsync(keys, System.Text.Encoding.GetEncoding(encoding).GetBytes(text), Cancelled);

        var run = await RunAsync(app, "moved", "--keys", keys, "--complete");

        Assert.Equal(code, run.Code);
        Assert.Contains(said, run.Output + run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mistakes_AreToldWithTheRemedy()
    {
        await using var app = await StartAsync(silo => silo.AddMemoryGrainStorage("former"));

        var list = await RunAsync(app);
        var unknown = await RunAsync(app, "cart");
        var silent = await RunAsync(app, "moved");

        Assert.Matches(@"moved-tally +│ tally +│ former +│ Tally +│ has the storage", list.Output);
        Assert.Contains("there is no grain 'cart' with ImportFrom; there are ", unknown.Error, StringComparison.Ordinal);
        Assert.Contains("cannot list its grains: list them with --keys FILE", silent.Error, StringComparison.Ordinal);
        Assert.Equal((0, 1, 1), (list.Code, unknown.Code, silent.Code));
    }

    /// <summary>A site that is not queried would otherwise count as empty.</summary>
    [Fact]
    public async Task Site_WithoutTheStorage_HasToBeLeftOutByName()
    {
        await using var app = await StartAsync(_ => { });

        var refused = await RunAsync(app, "moved");
        var without = await RunAsync(app, "moved", "--without", "a");

        Assert.Equal((2, 0), (refused.Code, without.Code));
        Assert.Contains("the silos of site a do not have the storage 'former': add it as before.", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Activation_InUse_StaysWhenItsGrainIsImported()
    {
        await using var app = await StartAsync(silo => silo.AddMemoryGrainStorage("former"));
        var keys = Path.Combine(_folder, "keys");
        await File.WriteAllTextAsync(keys, "5", Cancelled);
        var tally = app.Services.GetRequiredService<IGrainFactory>().GetGrain<IMovedTallyGrain>(5);
        await tally.Take();
        var before = await tally.Activation();

        await RunAsync(app, "moved-tally", "--keys", keys);

        Assert.Equal(before, await tally.Activation());
    }

    private static string Result((int, string Output, string) run) =>
        run.Output.Split(", after")[0].Split('\n')[^1];

    private async Task<Action<ISiloBuilder>> StorageAsync(string kind)
    {
        var name = $"test{Interlocked.Increment(ref _storages)}";
        switch (kind)
        {
            case "redis":
                var server = $"{redis.ConnectionString()},defaultDatabase={Interlocked.Increment(ref _redisDatabases)}";
                return silo => silo.AddRedisGrainStorage(
                    "former", options => options.ConfigurationOptions = ConfigurationOptions.Parse(server));
            case "postgres":
                var database = await postgres.NewDatabaseAsync();
                await OrleansTables.MakeAsync(database, Cancelled);
                return silo => silo.AddAdoNetGrainStorage(
                    "former", options => (options.Invariant, options.ConnectionString) = ("Npgsql", database));
            case "blob":
                var blobs = new BlobServiceClient(azure.ConnectionString());
                return silo => silo.AddAzureBlobGrainStorage(
                    "former", options => (options.BlobServiceClient, options.ContainerName) = (blobs, name));
            default:
                var tables = new TableServiceClient(azure.ConnectionString());
                return silo => silo.AddAzureTableGrainStorage(
                    "former", options => (options.TableServiceClient, options.TableName) = (tables, name));
        }
    }

    private static Task WriteAsync<T>(IGrainStorage storage, string state, IAddressable grain, T value) =>
        storage.WriteStateAsync(state, grain.GetGrainId(), new GrainState<T>(value));

    private static async Task ClearAsync(IGrainStorage storage, string state, IAddressable grain)
    {
        var held = new GrainState<Basket>();
        await storage.ReadStateAsync(state, grain.GetGrainId(), held);
        await storage.ClearStateAsync(state, grain.GetGrainId(), held);
    }

    /// <summary>Runs the application as it was before its migration.</summary>
    private static async Task FillAsync(Action<ISiloBuilder> storage, Func<IGrainStorage, IGrainFactory, Task> write)
    {
        var ports = FreePorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        // As it was before Orleans 10.4, which reads only classes that it has code for.
        builder.Services.Configure<TypeManifestOptions>(types => types.AllowAllTypes = true);
        builder.UseOrleans(silo => storage(silo.UseLocalhostClustering(ports[0], ports[1], serviceId: "store", clusterId: "old")));
        using var old = builder.Build();
        await old.StartAsync(Cancelled);
        await write(old.Services.GetRequiredKeyedService<IGrainStorage>("former"), old.Services.GetRequiredService<IGrainFactory>());
        await old.StopAsync(Cancelled);
    }

    private async Task<WebApplication> StartAsync(Action<ISiloBuilder> storage)
    {
        var ports = FreePorts.Take(2);
        var builder = WebApplication.CreateBuilder(
        [
            $"--urls=http://127.0.0.1:{ports[0]}", $"--Silo:OperationsUrl=http://127.0.0.1:{ports[1]}",
            $"--Silo:OperationsKeyFile={Path.Combine(_folder, "key")}", "--Silo:ServiceId=store",
        ]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveSilo(storage);
        var app = builder.Build();
        await app.StartAsync(Cancelled);
        return app;
    }

    private async Task<(int Code, string Output, string Error)> RunAsync(WebApplication app, params string[] arguments)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await OperatorProgram.RunAsync(
            ["import", .. arguments, "--silo", app.Configuration["Silo:OperationsUrl"]!, "--key-file", Path.Combine(_folder, "key")],
            output, error, _ => null, Cancelled);
        TestContext.Current.TestOutputHelper?.WriteLine($"{output}{error}");
        return (code, output.ToString(), error.ToString());
    }
}

[Alias("test.IMovedTally")]
public interface IMovedTallyGrain : IGrainWithIntegerKey
{
    [Alias("Activation")]
    Task<string> Activation();

    [Alias("Take")]
    Task<int> Take();
}

[Alias("test.IMovedBadge")]
public interface IMovedBadgeGrain : IGrainWithGuidCompoundKey
{
    [Alias("Take")]
    Task<int> Take();
}

[GrainType("moved-tally")]
internal sealed class MovedTallyGrain([StrongState("tally", ImportFrom = "former", ImportState = "Tally")] IStrongState<Seats> seats)
    : Grain, IMovedTallyGrain
{
    private readonly string _activation = Guid.NewGuid().ToString("N");

    public Task<string> Activation() => Task.FromResult(_activation);

    public Task<int> Take() => seats.UpdateAsync(now => --now.Free);
}

[GrainType("moved-badge")]
internal sealed class MovedBadgeGrain([StrongState("badge", ImportFrom = "former", ImportState = "Badge")] IStrongState<Seats> seats)
    : Grain, IMovedBadgeGrain
{
    public Task<int> Take() => seats.UpdateAsync(now => --now.Free);
}
