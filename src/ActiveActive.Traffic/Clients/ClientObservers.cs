using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>
/// The application's observers. The clients of all clusters have one id, and each knows every observer. So a grain in either site reaches
/// it over that site's own connection, once, and the reference outlives either site. Thread-safe.
/// </summary>
/// <remarks>Orleans lets nobody choose those ids, so this uses members that are not public.</remarks>
/// <param name="carrier">The container whose id all take.</param>
internal sealed class ClientObservers(IServiceProvider carrier)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<GrainId, Observer> _observers = new();

    /// <summary>Orleans' table of observers in the latest client of each site.</summary>
    private readonly Dictionary<SiteId, object> _tables = [];
    private int _sweepAt;

    /// <summary>Their consumers are observers too.</summary>
    public ClientStreams Streams
    {
        get
        {
            lock (_lock) return field ??= new(carrier, this);
        }
    }

    private object Identity => carrier.GetRequiredService(ClientInternals.Details);

    private Serializer Serializer => field ??= carrier.GetRequiredService<Serializer>();

    /// <summary>Prepares the container of a cluster's client.</summary>
    public void AddTo(IServiceCollection services)
    {
        services.Replace(ServiceDescriptor.Singleton(Identity.GetType(), Identity));
        services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter>(client => new Boundary(this, client)));
        Intercept<IClusterClient>(services);
        Intercept<IGrainFactory>(services);
    }

    /// <summary>Tells a cluster's client of all observers, now and later. Call it before the client connects.</summary>
    public void Attach(SiteId site, IServiceProvider client)
    {
        _ = client.GetRequiredService<IClusterClient>(); // which makes the table
        var table = ClientInternals.ObserversOf(client);
        var id = GrainId.Parse($"{ClientInternals.IdInDetails(Identity)}");
        ClientInternals.Register(table, ClientIds.OpenCallsOf(id), client.GetRequiredService<OpenCalls>());
        lock (_lock)
        {
            _tables[site] = table;
            foreach (var observer in _observers.Values) Register(table, observer);
        }
    }

    /// <summary>Registers an observer. As in Orleans, that does not keep it alive.</summary>
    public IAddressable Create(IGrainFactory grains, Type interfaceType, IGrainObserver obj)
    {
        if (obj is GrainReference or IGrainBase || !interfaceType.IsInterface || !interfaceType.IsInstanceOfType(obj))
            throw new ArgumentException($"an observer implements interface {interfaceType}, and is no grain or reference.", nameof(obj));
        var id = GrainId.Parse($"{ClientInternals.IdInDetails(Identity)}+{Guid.NewGuid():N}");
        lock (_lock)
        {
            if (_observers.Count >= _sweepAt) Sweep();
            var observer = _observers[id] = new(id, new(obj), new(1)) { IsRouted = grains is IMultiClusterClient };
            foreach (var table in _tables.Values) Register(table, observer);
        }

        return (IAddressable)grains.GetGrain(id).AsReference(interfaceType);
    }

    /// <summary>Tells all clusters' clients of an object that Orleans has registered with one of them.</summary>
    /// <returns>False if the id is not one of this client's.</returns>
    public bool TryShare(GrainId id, Func<IAddressable> find)
    {
        if (!$"{id}".StartsWith($"{ClientInternals.IdInDetails(Identity)}+", StringComparison.Ordinal)) return false;
        lock (_lock)
        {
            if (_observers.ContainsKey(id)) return true;
            var observer = _observers[id] = new(id, new(find()), new(1));
            foreach (var table in _tables.Values) Register(table, observer);
            return true;
        }
    }

    public void Delete(IGrainObserver obj)
    {
        if (obj is not GrainReference reference || !reference.GrainId.IsClient())
            throw new ArgumentException("pass the reference that CreateObjectReference has returned.", nameof(obj));
        lock (_lock) Remove(reference.GrainId);
    }

    private static void Register(object table, Observer observer)
    {
        if (observer.Target.TryGetTarget(out var target)) ClientInternals.Register(table, observer.Id, target);
    }

    /// <summary>Gives an observer references that outlive the site which has sent them.</summary>
    private void RouteArguments(GrainId observer, IInvokable request)
    {
        const int BatchArgument = 2;
        if (_observers.GetValueOrDefault(observer) is not { } known) return;
        if (!known.IsRouted && Streams.IsSharedDelivery(request))
            request.SetArgument(BatchArgument, ReceivedReferences.RouteBatch(request.GetArgument(BatchArgument)!, Serializer));
        if (!known.IsRouted) return;
        for (var at = 0; at < request.GetArgumentCount(); at++)
            if (request.GetArgument(at) is { } argument)
                request.SetArgument(at, ReceivedReferences.RouteArgument(argument, request.GetMethod(), at, Serializer));
    }

    private void Remove(GrainId id)
    {
        if (!_observers.TryRemove(id, out var observer)) return;
        foreach (var table in _tables.Values) ClientInternals.Deregister(table, observer.Id);
    }

    /// <summary>Forgets those that were collected without being deleted.</summary>
    private void Sweep()
    {
        foreach (var (id, observer) in _observers)
            if (!observer.Target.TryGetTarget(out _)) Remove(id);
        _sweepAt = 2 * _observers.Count;
    }

    private void Intercept<TFactory>(IServiceCollection services) where TFactory : class, IGrainFactory
    {
        if (services.Last(s => s.ServiceType == typeof(TFactory) && !s.IsKeyedService).ImplementationFactory is not { } orleans) return;
        services.AddSingleton(provider =>
        {
            var factory = DispatchProxy.Create<TFactory, ClusterFactory>();
            ((ClusterFactory)(object)factory).Parts = ((IGrainFactory)orleans(provider), this);
            return factory;
        });
    }

    /// <summary>One cluster's own factory. Its observers bear the common id too, so the other clusters' clients must know them.</summary>
    internal class ClusterFactory : DispatchProxy
    {
        public (IGrainFactory Grains, ClientObservers Observers) Parts { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            switch (targetMethod!.Name)
            {
                case nameof(IGrainFactory.CreateObjectReference):
                    return Parts.Observers.Create(Parts.Grains, targetMethod.ReturnType, (IGrainObserver)args![0]!);
                case nameof(IGrainFactory.DeleteObjectReference):
                    Parts.Observers.Delete((IGrainObserver)args![0]!);
                    return null;
                default:
                    return targetMethod.Invoke(Parts.Grains, BindingFlags.DoNotWrapExceptions, null, args, null);
            }
        }
    }

    /// <summary>The first incoming filter of a cluster's client.</summary>
    private sealed class Boundary(ClientObservers observers, IServiceProvider client) : IIncomingGrainCallFilter
    {
        // Resolved late: it is one of them.
        private IIncomingGrainCallFilter[] Later =>
            field ??= [.. client.GetServices<IIncomingGrainCallFilter>().SkipWhile(filter => filter != this).Skip(1)];

        private DeepCopier<Response> Responses => field ??= client.GetRequiredService<DeepCopier<Response>>();

        /// <summary>An observer takes one call at a time, which each client ensures only for its own cluster's.</summary>
        public async Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.Grain is OpenCalls)
            {
                // Past the application's filters (S31).
                context.Response = await context.Request.Invoke().ConfigureAwait(false);
                return;
            }

            var source = CallSource.Take(context);
            HiddenContext.Hide();
            observers.RouteArguments(context.TargetId, context.Request);
            var rest = source == context.SourceId
                ? context
                : new IncomingCall(context, source, context.Grain, IncomingCall.FiltersOf(context.Grain, Later), Responses);
            var turn = context.Request is IRequest request && (request.Options & InvokeMethodOptions.AlwaysInterleave) == 0
                ? observers._observers.GetValueOrDefault(context.TargetId)?.Turn : null;
            if (turn is not null) await turn.WaitAsync().ConfigureAwait(false);
            try
            {
                await rest.Invoke().ConfigureAwait(false);
            }
            finally
            {
                turn?.Release();
            }
        }
    }

    private sealed record Observer(GrainId Id, WeakReference<IAddressable> Target, SemaphoreSlim Turn)
    {
        /// <summary>Whether it was not made through one cluster's own client.</summary>
        public bool IsRouted { get; init; }
    }
}
