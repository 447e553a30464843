using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Tests.Placement;

/// <summary>S30: silos and sites with different classes and versions.</summary>
public sealed class DeployTests
{
    [Theory]
    [InlineData("a-2")]
    [InlineData("b-1")]
    public async Task NewVersion_InOneSilo_RunsOnlyThere(string updated)
    {
        await using var sites = await GuestSites.StartAsync(silo => Release.AddTo(silo, updated, lacksClasses: false));
        var (old, next) = (sites.Get<IGrainFactory>(0), updated == "b-1" ? sites.Grains : sites.Get<IGrainFactory>(1));
        await Task.WhenAll(
            old.Script<Declared>("x").AskAsync(g => g.IncrementAsync()), old.Script<Owned>("x").AskAsync(g => g.IncrementAsync()));

        Assert.Equal($"2 {updated}", await next.Script<Declared>("x").AskAsync(async g => $"{await g.IncrementAsync()} {SiloOf(g)}"));
        Assert.Equal($"2 {updated}", await next.Script<Owned>("x").AskAsync(async g => $"{await g.IncrementAsync()} {SiloOf(g)}"));
        Assert.Equal("3", await old.Script<Owned>("x").AskAsync(g => g.IncrementAsync()));
    }

    [Theory]
    [InlineData("a-2")]
    [InlineData("b-1")]
    public async Task NewClass_InOneSilo_IsServedThereForAll(string updated)
    {
        await using var sites = await GuestSites.StartAsync(silo => Release.AddTo(silo, updated, lacksClasses: true));
        var told = new TaskCompletionSource<string>();
        foreach (var silo in new[] { sites.Sites.A.Services, sites.Sites.A.ServicesOf(1), sites.Sites.B.Services })
            await UntilKnownAsync(silo);

        await sites.Grains.Script<Declared>("told").SendAsync(g => Task.FromResult(told.TrySetResult(SiloOf(g))));

        foreach (var grains in new[] { sites.Get<IGrainFactory>(0), sites.Grains, sites.Get<IGrainFactory>(1) })
            Assert.Equal([updated, updated],
                [await grains.Script<Declared>("x").ReadAsync(SiloOf), await grains.Script<Owned>("x").ReadAsync(SiloOf)]);
        Assert.Equal(updated, await told.Task.WaitAsync(LastResort.Limit));
    }

    [Fact]
    public async Task NewVersion_FromAFrontEndAtHomeInTheOldSite_IsServedInTheOther()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo => Release.AddTo(silo, "b-1", lacksClasses: false));
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddMultiClusterClient(options =>
        {
            (options.HomeSite, options.BusyLimit, options.Health.ProbeTimeout) = (sites.A.Id, 1, TimeSpan.FromMinutes(1));
            (options.AttemptTimeout, options.CallTimeout) = (TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(2));
            foreach (var site in new[] { sites.A, sites.B })
                options.AddCluster(site.Id, client =>
                {
                    var silo = site.Services.GetRequiredService<ILocalSiloDetails>();
                    client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint)
                        .Services.AddSingleton<IGrainInterfacePropertiesProvider>(new Release(2));
                });
        });
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var front = host.Services.GetRequiredService<IMultiClusterClient>();
        await Task.WhenAll(front.WaitForSiteAsync(sites.A.Id, LastResort.Limit), front.WaitForSiteAsync(sites.B.Id, LastResort.Limit));

        Assert.Equal("b-1", await front.Script<MovedIn>("x").ReadAsync(SiloOf));
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(3, "site a does not have grain class 'test.MovedIn' for version 3 of")]
    [InlineData(0, "If its method or a type is new, raise the [Version] of")]
    public async Task Call_OfAMethodThatNoSiloKnows_IsRefusedByName(ushort version, string expected)
    {
        byte[] bytes = [];
        SiteLinkCalls link = null!;
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddOutgoingGrainCallFilter(call =>
        {
            if (call.Grain is IScripted) bytes = link.Encode(call.SourceId, new(call.TargetId, call.InterfaceType, version), call.Request);
            return call.Invoke();
        }));
        link = sites.B.Services.GetRequiredService<SiteLinkCalls>();
        await sites.B.Grains.Script<MovedIn>("x").ReadAsync(SiloOf);

        // The name of a request's type has several parts, and Orleans throws if it does not know them together.
        "\"new\""u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("\"inv\""u8)));
        var answer = await link.SendOneWayAsync(sites.A.Id, bytes);

        var refusal = Assert.IsAssignableFrom<ActiveActiveException>(answer.Exception);
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
    }

    [Fact]
    public async Task Tick_ThatOrleansCannotPlace_Waits()
    {
        var (director, heard) = (new Reluctant(), new ConcurrentQueue<string>());
        await using var sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            silo.AddPlacementDirector<RandomPlacement>(_ => director).Services.AddSingleton<PlacementStrategy, RandomPlacement>();
            silo.AddOutgoingGrainCallFilter(director).Services.AddSingleton(heard);
        });

        await sites.A.Services.GetRequiredService<OrleansReminders>()
            .SetAsync(new(Newcomer.Type, IdSpan.Create("x")), "tick", TimeSpan.Zero, TimeSpan.FromDays(1));

        await Until.TrueAsync("the tick to come again", () => !heard.IsEmpty);
        Assert.True(director.HasFailedACall);
    }

    [Fact]
    public async Task TicksAndEvents_ForAClassThatTheOwnerLacks_Wait()
    {
        var (refused, heard) = (new ConcurrentDictionary<string, bool>(), new ConcurrentQueue<string>());
        await using var sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            Release.AddTo(silo.AddMemoryStreams("news").AddMemoryGrainStorage("PubSubStore"), "b-1", lacksClasses: true);
            silo.Services.AddSingleton(heard);
            silo.AddOutgoingFault(call => call.Invoke().ContinueWith(
                sent =>
                {
                    if (sent.IsFaulted && call.TargetId.Type == Newcomer.Type) refused[call.InterfaceName] = true;
                    return sent;
                },
                TaskScheduler.Default).Unwrap());
        });
        await UntilKnownAsync(sites.A.Services);

        await sites.B.Services.GetRequiredService<OrleansReminders>()
            .SetAsync(new(Newcomer.Type, IdSpan.Create("x")), "tick", TimeSpan.Zero, TimeSpan.FromDays(1));
        await sites.A.Services.GetRequiredService<IClusterClient>().GetStreamProvider("news").GetStream<string>(nameof(Newcomer), "x")
            .OnNextAsync("event");
        await Until.TrueAsync("both to be tried", () => refused.Count == 2);
        Assert.Equal(sites.A, await sites.OwnerAsync());
        await sites.HandOverAsync();

        await Until.TrueAsync("both to arrive", () => heard.Count >= 2);
        Assert.Equal(["event", "tick"], heard.Order());
    }

    private static string SiloOf(Scripted grain) => grain.Services.GetRequiredService<ILocalSiloDetails>().Name;

    private static Task UntilKnownAsync(IServiceProvider silo) =>
        Until.TrueAsync("the new classes to be known", () => silo.GetRequiredService<DeployedClasses>().Find(Newcomer.Type) is not null);

    /// <summary>Finds no silo for the first call to a <see cref="Newcomer"/>.</summary>
    private sealed class Reluctant : IPlacementDirector, IOutgoingGrainCallFilter
    {
        public bool HasFailedACall { get; private set; }

        public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
            HasFailedACall || target.GrainIdentity.Type != Newcomer.Type
                ? Task.FromResult(context.LocalSilo) : throw new OrleansException("No active nodes are compatible");

        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            try
            {
                await context.Invoke();
            }
            catch (Exception) when (context.TargetId.Type == Newcomer.Type)
            {
                HasFailedACall = true;
                throw;
            }
        }
    }

    /// <summary>Makes the silos of one process differ as two builds would.</summary>
    private sealed class Release(int version) : IGrainInterfacePropertiesProvider
    {
        public static void AddTo(ISiloBuilder silo, string updated, bool lacksClasses)
        {
            var isOld = silo.Configuration["Silo:Name"] != updated;
            if (!lacksClasses) silo.Services.AddSingleton<IGrainInterfacePropertiesProvider>(new Release(isOld ? 1 : 2));
            else if (isOld) silo.Services.PostConfigure<GrainTypeOptions>(o =>
                o.Classes.ExceptWith([typeof(Declared), typeof(Owned), typeof(Newcomer)]));
        }

        public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
        {
            if (interfaceType == typeof(IScripted)) properties[WellKnownGrainInterfaceProperties.Version] = $"{version}";
        }
    }
}

[GrainType("test.newcomer"), ImplicitStreamSubscription(nameof(Newcomer))]
public sealed class Newcomer(ConcurrentQueue<string> heard) : Grain, IGrainWithStringKey, IRemindable, IStreamSubscriptionObserver
{
    internal static readonly GrainType Type = GrainType.Create("test.newcomer");

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        heard.Enqueue(reminderName);
        return Task.CompletedTask;
    }

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<string>().ResumeAsync((item, _) => ReceiveReminder(item, default));
}
