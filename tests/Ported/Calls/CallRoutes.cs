using System.Collections.Concurrent;
using ActiveActive;

namespace Ported;

internal static class CallRoutes
{
    /// <summary>Maps grains that are called in every way that Orleans has.</summary>
    public static void MapCalls(this RouteGroupBuilder routes)
    {
        MapDesks(routes.MapGroup("/desks/{key}"));
        MapCredits(routes.MapGroup("/credits/{key}"));
        routes.MapPost("/fans/{key}", (string key, string desk, IGrainFactory grains) => grains.GetGrain<IFanGrain>(key).Join(desk));
        routes.MapGet("/fans/{key}", (string key, IGrainFactory grains) => grains.GetGrain<IFanGrain>(key).Get());
        routes.MapPost("/references/plain/{key}", (string key, IGrainFactory grains) =>
            grains.GetGrain<IReferencesGrain>(key, typeof(PlainReferencesGrain).FullName).Try());
        routes.MapPost("/references/strong/{key}", (string key, IGrainFactory grains) =>
            grains.GetGrain<IReferencesGrain>(key, typeof(StrongReferencesGrain).FullName).Try());
    }

    private static void MapDesks(RouteGroupBuilder desks)
    {
        desks.MapGet("", (string key, IGrainFactory grains) => grains.GetGrain<IDeskGrain>(key).Get());
        desks.MapPost("/payments/{id}", (string key, string id, double seconds, IGrainFactory grains) =>
            grains.GetGrain<IDeskGrain>(key).Pay(seconds, OperationId.Parse(id)));
        desks.MapPost("/seats/{id}", (string key, string id, int count, IGrainFactory grains) =>
            grains.GetGrain<IDeskGrain>(key).Take(count, OperationId.Parse(id)));
        desks.MapGet("/feed", async (string key, int count, IGrainFactory grains) =>
        {
            var numbers = new List<int>();
            await foreach (var number in grains.GetGrain<IDeskGrain>(key).Feed(count)) numbers.Add(number);
            return numbers;
        });
        desks.MapPost("/announcements", (string key, string text, IGrainFactory grains) =>
            grains.GetGrain<IDeskGrain>(key).Announce(text));
        // An observer in this process joins the desk, has something announced and waits until it hears it.
        // Orleans holds observers weakly, and never answers a call to one that was collected. A desk goes on calling all that joined.
        var ears = new ConcurrentBag<Ear>();
        desks.MapPost("/ear", async (string key, string text, IGrainFactory grains, CancellationToken aborted) =>
        {
            var ear = new Ear();
            ears.Add(ear);
            var reference = grains.CreateObjectReference<IListener>(ear);
            var desk = grains.GetGrain<IDeskGrain>(key);
            await desk.Join(reference);
            await desk.Announce(text);
            return await ear.Heard.WaitAsync(aborted);
        });
    }

    private static void MapCredits(RouteGroupBuilder credits)
    {
        credits.MapGet("", (string key, IGrainFactory grains) => grains.GetGrain<ICreditGrain>(key).Get());
        credits.MapPost("", (string key, IGrainFactory grains) => grains.GetGrain<ICreditGrain>(key).Add());
        credits.MapPost("/spend", (string key, int points, IGrainFactory grains) => grains.GetGrain<ICreditGrain>(key).Spend(points));
        // A caller that gives up after so many seconds.
        credits.MapPost("/wait", async (string key, double seconds, IGrainFactory grains) =>
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
            await grains.GetGrain<ICreditGrain>(key).Wait(patience.Token);
        });
        credits.MapGet("/cancelled", (string key, IGrainFactory grains) => grains.GetGrain<ICreditGrain>(key).Cancelled());
    }
}
