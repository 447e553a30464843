using System.Security.Cryptography;
using ActiveActive.Tests.Reminders;
using ActiveActive.Tests.Stores;
using Orleans.Streams;
using Orleans.Transactions.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.Tests.Silo;

/// <summary>O14: on default settings, an application finds after a restart what it has stored.</summary>
public sealed class OwnDataTests : IAsyncLifetime
{
    private readonly ThrowawayRedis _redis = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _redis.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Fact]
    public async Task Application_InDevelopmentWithoutASite_KeepsStatesRemindersAndSubscriptionsInItsProviders()
    {
        string[] settings =
            ["environment=Development", "Sharing:Default=Strong", "urls=http://127.0.0.1:0", "Silo:OperationsUrl=http://127.0.0.1:0"];
        var reminders = new VolatileReminderTable();

        await RunAsync(settings, AddProviders, grains => grains.GetGrain<IKeepsake>("ann").FillAsync());
        var found = await RunAsync(settings, AddProviders, grains => grains.GetGrain<IKeepsake>("ann").DescribeAsync());

        Assert.Equal("page 1, savings 1, 1 reminder, 1 subscription", found);

        void AddProviders(ISiloBuilder silo) => silo.AddMemoryStreams(Keepsake.Streams)
            .AddRedisGrainStorageAsDefault(redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(_redis.ConnectionString))
            .AddRedisGrainStorage("PubSubStore", redis => redis.ConfigurationOptions = ConfigurationOptions.Parse(_redis.ConnectionString))
            .AddReminders().Services.AddSingleton<IReminderTable>(reminders);
    }

    /// <summary>Up to format 4, an application without <c>Silo:ServiceId</c> had the id <c>shop</c>.</summary>
    /// <param name="cluster">With one, the membership database does not show the service id, and only the store does.</param>
    /// <param name="written">The id under which the site has its data.</param>
    /// <param name="own">The id that the application gives Orleans.</param>
    [Theory]
    [InlineData("", "shop", "default")]
    [InlineData("a", "shop", "billing")]
    [InlineData("a", "billing", "billing")]
    public async Task Site_WithoutAServiceIdInItsSettings_FindsItsData(string cluster, string written, string own)
    {
        using var silo = new TestSilo("a", _redis.ConnectionString).WithPatience();
        silo["Silo:ClusterId"] = cluster;
        silo["Replication:Enabled"] = "true";
        silo["Replication:KeyFile"] = Path.Combine(silo.Folder, "replication.key");
        silo["Replication:Hubs:a:Protocol"] = "Redis";
        silo["Replication:Hubs:a:ConnectionString"] = _redis.ConnectionString;
        await File.WriteAllTextAsync(silo["Replication:KeyFile"], Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), Stop);

        await RunAsync([.. silo.Arguments, $"--Silo:ServiceId={written}"], _ => { }, grains => CastAsync(grains, "ann"));
        var votes = await RunAsync([.. silo.Arguments, $"--Orleans:ServiceId={own}"], _ => { }, grains => CastAsync(grains, "bob"));

        Assert.Equal(2, votes);

        static Task<long> CastAsync(IGrainFactory grains, string voter) => grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse(voter));
    }

    private static async Task<T> RunAsync<T>(string[] settings, Action<ISiloBuilder> configure, Func<IGrainFactory, Task<T>> use)
    {
        var builder = WebApplication.CreateSlimBuilder(settings);
        builder.Logging.ClearProviders();
        await using var app = builder.AddActiveActiveSilo(configure).Build();
        await app.StartAsync(Stop);
        try
        {
            return await use(app.Services.GetRequiredService<IGrainFactory>());
        }
        finally
        {
            await app.StopAsync(Stop);
        }
    }
}

[Alias("test.own-data.IKeepsake")]
public interface IKeepsake : IGrainWithStringKey
{
    [Transaction(TransactionOption.Create), Alias("Fill")]
    Task<int> FillAsync();

    [Transaction(TransactionOption.Create), Alias("Describe")]
    Task<string> DescribeAsync();
}

[GenerateSerializer, Alias("test.own-data.Entry")]
public sealed class KeptEntry
{
    [Id(0)]
    public int Number { get; set; }
}

/// <summary>An ordinary grain that keeps something in each kind of Orleans' providers.</summary>
[Orleans.Concurrency.Reentrant]
internal sealed class Keepsake(
    [PersistentState("page")] IPersistentState<KeptEntry> page, [TransactionalState("savings")] ITransactionalState<KeptEntry> savings)
    : Grain, IKeepsake, IRemindable
{
    public const string Streams = "keepsakes";

    private IAsyncStream<int> News => this.GetStreamProvider(Streams).GetStream<int>("news", this.GetPrimaryKeyString());

    public async Task<int> FillAsync()
    {
        page.State.Number++;
        await page.WriteStateAsync();
        await this.RegisterOrUpdateReminder("daily", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        await News.SubscribeAsync((_, _) => Task.CompletedTask);
        return await savings.PerformUpdate(entry => ++entry.Number);
    }

    public async Task<string> DescribeAsync()
    {
        var saved = await savings.PerformRead(entry => entry.Number);
        var reminders = await this.GetReminders();
        var subscriptions = await News.GetAllSubscriptionHandles();
        return $"page {page.State.Number}, savings {saved}, {reminders.Count} reminder, {subscriptions.Count} subscription";
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
