using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Silo.Journals;
using ActiveActive.Silo.Streams;
using ActiveActive.Transactions;
using Microsoft.Extensions.Configuration;
using Orleans.EventSourcing;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Timers;

namespace ActiveActive.Silo;

/// <summary>Stops a silo in which a hook into Orleans that it needs has not taken effect. Most fail silently (O10).</summary>
internal sealed class HookCheck(IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(HookCheck), ServiceLifecycleStage.RuntimeInitialize - 1, _ => CheckAsync());

    /// <summary>A registration that is not recognised cannot be told from none, so these hooks are tried on a sample.</summary>
    private static void CheckSample()
    {
        var sample = new Sample();
        var all = sample.AddStartupTask((_, _) => Task.CompletedTask).AddMemoryStreams(nameof(sample)).AddActivityPropagation()
            .AddLogStorageBasedLogConsistencyProviderAsDefault().AddStateStorageBasedLogConsistencyProvider(nameof(sample))
            .AddGrainService<GuestService>().Services;
        StartupTasks.Postpone(all);
        var queues = StandInQueues.Install(all);
        StandInJournals.Install(all);
        CallTraces.Restrict(all);
        Require(all.Any(one => one.ServiceType == typeof(StartupTasks.Postponed)), "how start-up tasks are registered");
        Require(all.Any(one => one.LikelyClass() == typeof(GuestService)), "how grain services are registered");
        Require(
            AreOurs(typeof(Orleans.Streams.IQueueAdapterFactory)) && queues.Factories.Values.All(StandInQueues.IsMemory),
            "how stream providers are registered");
        Require(AreOurs(typeof(ILogViewAdaptorFactory)), "how log-consistency providers are registered");
        Require(AreOurs(typeof(IOutgoingGrainCallFilter)), "how its tracing filters are registered");
        Require(
            OrleansRegistrations.FieldsOf(typeof(MemoryGrainStorage)).Any(one => one.FieldType == typeof(IGrainStorageSerializer)),
            "where storage providers keep their serializers");

        bool AreOurs(Type service) =>
            all.Where(one => one.ServiceType == service).Select(one => one.Registrar()).DefaultIfEmpty()
                .All(by => by is not null && OwnCalls.IsOurs(by));
    }

    private static void Require(bool holds, string what)
    {
        if (!holds) throw OrleansMembers.Changed(what);
    }

    private async Task CheckAsync()
    {
        OrleansMembers.Verify(typeof(StreamInternals));
        OrleansMembers.Verify(typeof(SiloInternals));
        CheckOptional();
        CheckSample();
        CheckCalls();
        if (services.GetService<StrongReminders>() is not null && services.GetService<IReminderRegistry>() is { } registry)
            Require(!OrleansRegistrations.IsOrleans(registry.GetType().Assembly), "how its reminder service is registered");

        var types = services.GetRequiredService<GrainClassMap>();
        Require(
            types.TryGetGrainClass(StandInGrains.Rendezvous, out _) && types.TryGetGrainClass(StandInGrains.Queue, out _),
            "the grains of its streams");
        Require(await services.GetRequiredService<StrongTransactionAgent>().IsDistinctAsync(), "the ids of its transactions");
    }

    private void CheckOptional()
    {
        var (hooks, logger) = (OptionalHooks.Of(services), services.GetRequiredService<ILogger<HookCheck>>());
        hooks.Check(typeof(StopInternals), "calls that are under way can fail when this silo or another stops", logger);
        hooks.Check(typeof(GatewayInternals), "clients' calls that are under way can fail when this silo stops", logger);
        hooks.Check(typeof(CrashInternals), "a silo that has crashed is noticed only by probes", logger);
    }

    private void CheckCalls()
    {
        var reference = services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
        Require(SiloInternals.RuntimeOfReference(reference) is NotedCalls or FilteredCalls, "how grain references are made");
        RequestContext.Set(nameof(HookCheck), true);
        Require(SiloInternals.RemoveInPlace(nameof(HookCheck)) && RequestContext.Get(nameof(HookCheck)) is null, "its request context");
        if (services.GetServices<IIncomingGrainCallFilter>().TakeWhile(filter => filter is not IncomingCalls)
            .FirstOrDefault(filter => !OwnCalls.AreSeenBy(filter)) is { } early)
            throw new OrleansConfigurationException(
                $"the call filter {early.GetType()} would run where its grain does not: register it within AddActiveActiveSilo.");
    }

    private sealed class Sample : ISiloBuilder
    {
        public IServiceCollection Services { get; } = new ServiceCollection();

        public IConfiguration Configuration { get; } = new ConfigurationBuilder().Build();
    }
}
