using Orders;

var builder = WebApplication.CreateBuilder(args);
builder.UseOrleansClient(client => client.UseLocalhostClustering(serviceId: "orders-eu"));
var app = builder.Build();
// A failed call tells its caller why: an update removes the container that has the log.
app.UseDeveloperExceptionPage();
var grains = app.Services.GetRequiredService<IGrainFactory>();
app.MapGet("/about", () => grains.GetGrain<IAbout>(0).Read());
Map<IBasket>("baskets");
Map<IHistory>("histories");
Map<IDeadlines>("deadlines");
app.Run();

void Map<T>(string kind) where T : IEntries
{
    app.MapGet($"/{kind}/{{key}}", (string key) => grains.GetGrain<T>(key).Read());
    app.MapPut($"/{kind}/{{key}}/{{entry}}", (string key, string entry) => grains.GetGrain<T>(key).Add(entry));
    app.MapDelete($"/{kind}/{{key}}/{{entry}}", (string key, string entry) => grains.GetGrain<T>(key).Remove(entry));
}
