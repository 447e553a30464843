using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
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
    public async Task Call_ThatNoSiloCanRun_IsRefusedByName()
    {
        await using var sites = await ScriptedSites.StartSharedAsync();
        var call = new Addressee(GrainId.Create("test.Declared", "x"), GrainInterfaceType.Create("IUnknown"), Version: 3);
        var bytes = sites.B.Services.GetRequiredService<Orleans.Serialization.Serializer<ForwardedCall>>()
            .SerializeToArray(new(call.Grain, call.Interface, new Page(), [], CallTarget.SingleInstance, call.Version));

        // As a request of a type that this release does not have.
        "test.sharing.Gone"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("test.sharing.Page"u8)));
        var answer = await sites.B.Services.GetRequiredService<SiteLinkCalls>().SendOneWayAsync(sites.A.Id, bytes);

        Assert.StartsWith(
            "site a does not have grain class 'test.Declared' for version 3 of IUnknown",
            Assert.IsType<OwnerUnreachableException>(answer.Exception).Message, StringComparison.Ordinal);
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
