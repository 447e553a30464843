using ActiveActive;
using ActiveActive.Operations;
using ActiveActive.Silo;
using Ballots;

await using var silo = SiloHost.Build(args);
var calls = silo.App.MapGroup("").AllowWithoutKey();
calls.MapPost("/votes/{name}/{id}", (string name, string id, IGrainFactory grains) =>
    grains.GetGrain<IVotes>(name).Cast(OperationId.Parse(id)));
calls.MapPost("/seats/{hall}/{id}", (string hall, string id, int count, IGrainFactory grains) =>
    grains.GetGrain<ISeats>(hall).Take(count, OperationId.Parse(id)));
calls.MapPost("/notes/{name}/{id}", async (string name, string id, int letters, IGrainFactory grains) =>
{
    try
    {
        return Results.Text(await grains.GetGrain<INotes>(name).Write(letters, OperationId.Parse(id)));
    }
    catch (ActiveActiveException error)
    {
        return Results.Text(error.Message, statusCode: 503);
    }
});
await silo.RunAsync(CancellationToken.None);
