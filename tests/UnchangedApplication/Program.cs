using System.Net;
using System.Text.Json;
using ActiveActive;
using ActiveActive.Benchmarks.Application;
using Microsoft.Extensions.Logging.Console;
using Orleans.Configuration;
using StackExchange.Redis;

// It would watch the current folder, and with it the stores' files.
var builder = WebApplication.CreateSlimBuilder([.. args, "hostBuilder:reloadConfigOnChange=false"]);
builder.Logging.ClearProviders().AddConsole(log => log.LogToStandardErrorThreshold = LogLevel.Trace)
    .AddFilter<ConsoleLoggerProvider>(level => level >= LogLevel.Error);
var settings = builder.Configuration;
if (settings["Silo:Site"] is not null) builder.AddActiveActiveSilo(orleans => Configure(orleans));
else
    builder.UseOrleans(orleans => Configure(orleans)
        // The default goes by the silos' load, and on one machine sends anything from one to seven of eight calls to the other.
        .ConfigureServices(services => services.AddSingleton<PlacementStrategy, RandomPlacement>())
        .Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = "plain")
        .ConfigureEndpoints(IPAddress.Loopback, settings.GetValue<int>("Silo:SiloPort"), settings.GetValue<int>("Silo:GatewayPort")));

if (settings.GetValue<bool>("HasCache") && settings["Silo:Site"] is not null) builder.Services.AddActiveActiveCache();
else builder.Services.AddStackExchangeRedisCache(redis => redis.ConfigurationOptions = Database());

// Never stopped: its data is thrown away, and deactivating all its grains would take long.
var app = builder.Build();
await app.StartAsync();
var callers = ActivatorUtilities.CreateInstance<Callers>(app.Services);
Console.WriteLine("ready ");

// Reading the console blocks, and the pool needs all its threads for what is measured.
while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
    Console.WriteLine(JsonSerializer.Serialize(await callers.CarryOutAsync(JsonSerializer.Deserialize<SiloOrder>(line)!)));

ISiloBuilder Configure(ISiloBuilder orleans) => orleans
    .UseRedisClustering(redis => redis.ConfigurationOptions = Database())
    .AddRedisGrainStorageAsDefault(redis => redis.ConfigurationOptions = Database())
    .UseRedisReminderService(redis => redis.ConfigurationOptions = Database())
    .AddMemoryGrainStorage("PubSubStore").AddMemoryStreams(Callers.Streams);

ConfigurationOptions Database() => ConfigurationOptions.Parse(settings["Database"]!);
