using ActiveActive.Operations;
using ActiveActive.Silo;
using Orleans.Dashboard;
using Orleans.Providers;

[assembly: RegisterProvider("ActiveActive.Dashboard", "Package", "ActiveActive", typeof(DashboardPackage))]

namespace ActiveActive.Silo;

/// <summary>Adds the Orleans dashboard. This silo's metrics are collected only while it is viewed.</summary>
internal sealed class DashboardPackage : ISiloPackage
{
    public void AddTo(ISiloBuilder silo, SiloSettings settings)
    {
        var others = silo.Services.Count;
        silo.AddDashboard();
        var profiler = silo.Services.Skip(others).Single(service => service.ServiceType == typeof(IIncomingGrainCallFilter));
        silo.Services[silo.Services.IndexOf(profiler)] = ServiceDescriptor.Singleton<IIncomingGrainCallFilter>(
            services => new WhileProfiling(profiler.RegisteredClass()!, services));

        // The collector is the first lifecycle participant; its type is not public. The other one counts calls, and already does so on
        // demand.
        var collector = silo.Services.Skip(others).First(service => service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>));
        silo.Services.Remove(collector);
        var audience = new DashboardAudience();
        silo.Services.AddKeyedSingleton<IControllable>(DashboardAudience.Name, audience);
        silo.Services.AddHostedService(services =>
            ActivatorUtilities.CreateInstance<DashboardCollector>(
                services, audience, () => (ILifecycleParticipant<ISiloLifecycle>)collector.ImplementationFactory!(services)));
        silo.Services.AddSingleton(OperatorsPage.Lazy("/dashboard", pages => pages.MapOrleansDashboard("/dashboard").TellSilos()));
    }

    /// <summary>The dashboard's filter costs a call as much when it times nothing.</summary>
    private sealed class WhileProfiling(Type filter, IServiceProvider services) : IOccasionalFilter
    {
        private readonly IIncomingGrainCallFilter _filter = (IIncomingGrainCallFilter)ActivatorUtilities.CreateInstance(services, filter);
        private readonly Func<bool> _isProfiling = DashboardInternals.IsProfiling(services);

        public bool Concerns(IIncomingGrainCallContext context) => _isProfiling();

        public Task Invoke(IIncomingGrainCallContext context) => _filter.Invoke(context);
    }
}
