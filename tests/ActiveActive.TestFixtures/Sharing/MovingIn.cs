using ActiveActive.Silo.Import;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Journals;
using Orleans.Streams;

namespace ActiveActive.Tests.Sharing;

/// <summary>An application that has moved in with its states, journals and subscriptions in a <see cref="MemoryDatabase"/>.</summary>
internal static class MovingIn
{
    public static readonly GrainType Pages = GrainType.Create("test.Declared");

    public static IAsyncStream<int> News(Scripted grain) => grain.GetStreamProvider("news").GetStream<int>("of", "today");

    public static void Put(MemoryDatabase database, string key, int count) =>
        database.Put("page", new(Pages, IdSpan.Create(key)), $$"""{"Count":{{count}}}""");

    public static IEnumerable<ImportSource> NeededByB(ScriptedSites sites) =>
        sites.B.Services.GetRequiredService<ImportNeeds>().Of(sites.A.Id);

    public static void Add(ISiloBuilder silo, Func<IServiceProvider, MemoryDatabase> database)
    {
        foreach (var name in (string[])[Paged.Provider, "db", "PubSubStore"]) MemoryDatabase.Add(silo, name, database);
        silo.UseTransactions().AddJournals().AddMemoryStreams("news", streams => streams.ConfigurePartitioning(1));
    }

    public static Task<ScriptedSites> StartAsync(MemoryDatabase ofA, MemoryDatabase ofB, params (string, string)[] settings) =>
        ScriptedSites.StartSharedAsync(
            silo => Add(silo, services => services.GetRequiredService<ISiteIdentity>().Site.Value == "a" ? ofA : ofB), settings);
}
