using Orders;

var builder = WebApplication.CreateBuilder(args);
var database = builder.Configuration["Store:ConnectionString"]!;
builder.Services.AddSingleton<Prices>();
builder.UseOrleans(silo => silo
    .UseLocalhostClustering(serviceId: "orders-eu")
    .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", database))
    .UseAdoNetReminderService(options => (options.Invariant, options.ConnectionString) = ("Npgsql", database))
    .AddLogStorageBasedLogConsistencyProviderAsDefault()
    .AddStartupTask((services, _) => services.GetRequiredService<Prices>().LoadAsync(builder.Configuration["Store:Currency"])));
builder.Build().Run();
