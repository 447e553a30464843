using ActiveActive;
using Orleans.Runtime;

namespace Ported;

internal static class ReminderRoutes
{
    /// <summary>Groups of strong state in a local world.</summary>
    private const int Groups = 64;

    /// <summary>Maps grains with reminders: <c>alarms</c> on strong ones, <c>invoices</c> on Orleans' own.</summary>
    public static void MapReminders(this RouteGroupBuilder routes)
    {
        Map(routes.MapGroup("/alarms"), typeof(AlarmGrain));
        Map(routes.MapGroup("/invoices"), typeof(InvoiceGrain));
        // As many grains of one group as are asked for, each with a daily reminder.
        routes.MapPost("/alarms/of-group/{group:int}", async (int group, int count, IGrainFactory grains) =>
        {
            var keys = Enumerable.Range(0, int.MaxValue).Select(n => $"{n}")
                .Where(key => StrongGroups.Of(GrainId.Create("ported.alarm", key), Groups).Value == group).Take(count);
            await Parallel.ForEachAsync(keys, async (key, _) =>
                await grains.GetGrain<IAlarmGrain>(key, typeof(AlarmGrain).FullName)
                    .Set("daily", TimeSpan.FromDays(1), TimeSpan.FromDays(1)));
        });
    }

    private static void Map(RouteGroupBuilder alarms, Type grain)
    {
        alarms.MapPut("/{key}/{name}", (string key, string name, double due, double period, IGrainFactory grains) =>
            Of(grains, key).Set(name, TimeSpan.FromSeconds(due), TimeSpan.FromSeconds(period)));
        alarms.MapDelete("/{key}/{name}", (string key, string name, IGrainFactory grains) => Of(grains, key).End(name));
        alarms.MapGet("/{key}", (string key, IGrainFactory grains) => Of(grains, key).Get());

        IAlarmGrain Of(IGrainFactory grains, string key) => grains.GetGrain<IAlarmGrain>(key, grain.FullName);
    }
}
