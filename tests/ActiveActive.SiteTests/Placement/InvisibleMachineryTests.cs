using System.Collections.Concurrent;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace ActiveActive.Tests.Placement;

/// <summary>S31 and O10: what the application's filters, extensions and request context see of us, and a hook that fails.</summary>
public sealed class InvisibleMachineryTests
{
    private readonly ConcurrentQueue<string> _seen = [];

    [Fact]
    public async Task Filters_InSilosGrainsAndFrontEnds_SeeEachOfTheirCallsOnceAndNothingElse()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            silo.AddOutgoingGrainCallFilter(call => NoteAsync("out", call)).AddGrainExtension<IPeek, Peek>().Services.AddSingleton(_seen);
            silo.Services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter>(new First(this)));
        });
        await using var app = await ConnectAsync(sites);
        var grains = app.Services.GetRequiredService<IGrainFactory>();
        RequestContext.Set("aa.tenant", 1);
        await grains.Script<MovedIn>("x").AskAsync(g => g.IncrementAsync());

        // The front end still takes site a for the owner.
        await sites.HandOverAsync();
        await grains.Script<MovedIn>("x").AskAsync(g => g.Other<Watchful>().TransactAsync(w => w.AddAsync()));
        Assert.Equal(nameof(Watchful), await sites.A.Grains.Script<Watchful>("x").Grain.AsReference<IPeek>().NameAsync());

        string[] expected =
        [
            "front RunAsync", "in MovedIn RunAsync", "front RunAsync", "in MovedIn RunAsync", "out TransactAsync", "activated",
            "in Watchful TransactAsync", "own TransactAsync", "out NameAsync", "in Watchful NameAsync", "own NameAsync",
        ];
        Assert.Equal(expected.Select(line => $"{line} [aa.tenant]"), _seen);
    }

    [Fact]
    public async Task Start_OrleansRegistersItsRemindersDifferently_IsRefusedWithTheVersions()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => ScriptedSites.StartSharedAsync(silo =>
        {
            var registry = silo.UseInMemoryReminderService().Services.Last(s => s.ServiceType == typeof(Orleans.Timers.IReminderRegistry));
            silo.Services[silo.Services.IndexOf(registry)] =
                ServiceDescriptor.Singleton(registry.ServiceType, s => ActivatorUtilities.CreateInstance(s, registry.ImplementationType!));
        }));

        Assert.Contains(
            $"Orleans {OrleansMembers.Running}, which has changed how its reminder service is registered. Use version", $"{error}",
            StringComparison.Ordinal);
    }

    internal static string Describe(string what) => $"{what} [{string.Join(' ', RequestContext.Keys)}]";

    private Task NoteAsync(string where, IGrainCallContext call)
    {
        var isOursFromOutside = OwnCalls.Includes(call.Request) && (where == "front" || !CallSource.IsInSilo(call.SourceId));
        if (!isOursFromOutside && !OrleansRegistrations.IsOrleans(call.Request.GetInterfaceType().Assembly))
            _seen.Enqueue(Describe($"{where} {call.MethodName}"));
        return call.Invoke();
    }

    private async Task<WebApplication> ConnectAsync(ScriptedSites sites)
    {
        var builder = WebApplication.CreateSlimBuilder(
            ["--urls=http://127.0.0.1:0", "--Gateway:Site=a", "--Clusters:a=", "--Clusters:b=", "--Gateway:BusyLimit=1",
                "--Gateway:ProbeTimeout=1m"]);
        builder.Logging.ClearProviders();
        builder.Services.AddActiveActiveClient(builder.Configuration, (site, client) =>
        {
            var silo = (site == sites.A.Id ? sites.A : sites.B).Services.GetRequiredService<ILocalSiloDetails>();
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint)
                .AddOutgoingGrainCallFilter(call => NoteAsync("front", call));
        });
        var app = builder.Build();
        await app.StartAsync();
        foreach (var site in new[] { sites.A, sites.B })
            await app.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site.Id, LastResort.Limit);
        return app;
    }

    private sealed class First(InvisibleMachineryTests test) : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) =>
            test.NoteAsync($"in {(context.Grain as Scripted)?.GetType().Name}", context);
    }

    private sealed class Peek(IGrainContext context) : IPeek
    {
        private readonly Scripted _grain = (Scripted)context.GrainInstance!;

        public Task<string> NameAsync() => Task.FromResult(_grain.GetType().Name);
    }
}

[Alias("test.placement.IPeek")]
public interface IPeek : IGrainExtension
{
    [Alias("Name")]
    Task<string> NameAsync();
}

[GrainType($"test.{nameof(Watchful)}")]
public sealed class Watchful(
    [StrongState("purse")] Orleans.Transactions.Abstractions.ITransactionalState<Pouch> purse, ConcurrentQueue<string> seen)
    : Scripted, IIncomingGrainCallFilter
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        seen.Enqueue(InvisibleMachineryTests.Describe("activated"));
        return Task.CompletedTask;
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        seen.Enqueue(InvisibleMachineryTests.Describe($"own {context.MethodName}"));
        return context.Invoke();
    }

    internal Task<int> AddAsync() => purse.PerformUpdate(now => ++now.Coins);
}
