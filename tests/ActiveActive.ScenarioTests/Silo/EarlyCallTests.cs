using System.Collections.Concurrent;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using Orleans.Services;
using Orleans.Streams;

namespace ActiveActive.Tests.Silo;

/// <summary>Whatever may call grains during a silo's start in Orleans may here, also when both sites start for the first time.</summary>
public sealed class EarlyCallTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task ParticipantOrGrainService_WaitsForGrainsInBothSites_Starts(bool isService)
    {
        var calls = new FirstCalls();
        var options = new TwoSitesOptions { Settings = { ["Sharing:Default"] = "Strong" } };

        await using var sites = await TwoSites.StartAsync(
            silo =>
            {
                silo.AddMemoryGrainStorage(Paged.Provider).AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news");
                silo.Services.AddSingleton(calls);
                if (isService) silo.AddGrainService<Announcing>();
                else silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, Announcer>();
            },
            options, TestContext.Current.CancellationToken);

        Assert.Equal(["a", "b"], calls.Done.Order(StringComparer.Ordinal));
        Assert.Equal("2", await sites.A.Grains.Script<Declared>("7").ReadAsync(g => g.Page.State.Count));
        Assert.Equal(97, await sites.A.Grains.GetGrain<ISeats>("7").Take(1, OperationId.Parse("later")));
    }

    [Alias("test.IAnnouncing")]
    public interface IAnnouncing : IGrainService;

    private sealed class FirstCalls
    {
        public ConcurrentQueue<string> Done { get; } = [];

        public async Task MakeAsync(IServiceProvider services)
        {
            var (grains, site) = (services.GetRequiredService<IClusterClient>(), services.GetRequiredService<ISiteIdentity>().Site.Value);
            await Task.WhenAll(Enumerable.Range(0, 10).SelectMany(key => new[]
            {
                grains.Script<Declared>($"{key}").DoAsync(g => g.IncrementAsync()),
                grains.GetGrain<ISeats>($"{key}").Take(1, OperationId.Parse(site)),
                grains.GetGrain<IVotes>($"{key}").Cast(OperationId.Parse(site)),
                grains.GetStreamProvider("news").GetStream<int>("started", $"{key}").OnNextAsync(key),
            }));
            Done.Enqueue(site);
        }
    }

    private sealed class Announcer(FirstCalls calls, IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(Announcer), ServiceLifecycleStage.Active, _ => calls.MakeAsync(services));
    }

    private sealed class Announcing(
        GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, FirstCalls calls, IServiceProvider services)
        : GrainService(id, silo, loggers), IAnnouncing
    {
        public override async Task Start()
        {
            await base.Start();
            await calls.MakeAsync(services);
        }
    }
}
