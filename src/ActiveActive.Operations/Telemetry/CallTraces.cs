using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Operations;

/// <summary>
/// Keeps Orleans' tracing filters to the application's work. The runtime's and our own calls (timers, probes, membership, replication) get
/// a span only inside a trace. Otherwise they have none, so an application's call that they lead to starts a trace of its own.
/// </summary>
/// <remarks>A sampler would not do: it is the application's, and it sees only a span's name.</remarks>
internal static class CallTraces
{
    private const string TraceParent = "traceparent";

    private static readonly ConcurrentDictionary<Type, bool> AreBackground = new();

    /// <summary>Wraps what <c>AddActivityPropagation</c> has added, and drops repeats, each of which would make a span.</summary>
    public static void Restrict(IServiceCollection services)
    {
        Wrap<IOutgoingGrainCallFilter, Outgoing>(services, OrleansRegistrations.OutgoingTraces, inner => new(inner));
        Wrap<IIncomingGrainCallFilter, Incoming>(services, OrleansRegistrations.IncomingTraces, inner => new(inner));
    }

    private static void Wrap<TFilter, TWrapper>(IServiceCollection services, Type orleans, Func<TFilter, TWrapper> wrap)
        where TWrapper : class, TFilter
    {
        foreach (var added in services.Where(s => s.ServiceType == typeof(TFilter) && s.RegisteredClass() == orleans).ToArray())
            if (services.Any(s => s.ServiceType == typeof(TWrapper))) services.Remove(added);
            else
            {
                services.AddSingleton(provider => wrap((TFilter)ActivatorUtilities.CreateInstance(provider, orleans)));
                // In its place: the order of filters decides what a span covers.
                services[services.IndexOf(added)] =
                    ServiceDescriptor.Singleton(typeof(TFilter), provider => provider.GetRequiredService<TWrapper>());
            }
    }

    /// <summary>Reminders are the application's work, although their interfaces are not its own.</summary>
    private static bool IsBackground(IGrainCallContext call) => AreBackground.GetOrAdd(call.Request.GetInterfaceType(), static type =>
        type.Name is not ("IRemindable" or nameof(IStrongRemindable))
        && type.Assembly.GetName().Name is { } library
        && (OwnCalls.IsOurs(type)
            || library.StartsWith("Orleans.", StringComparison.Ordinal)
            && type.Namespace?.Split('.')[0] == nameof(Orleans)));

    private sealed class Outgoing(IOutgoingGrainCallFilter traced) : IOutgoingGrainCallFilter
    {
        public Task Invoke(IOutgoingGrainCallContext context)
        {
            // Forwarded from the other site, with its caller's span in the request context. A span here would start a new trace.
            if (Activity.Current is null && RequestContext.Get(TraceParent) is not null) return context.Invoke();
            // A loop that a call once started still has that call's span as its current one.
            if (Activity.Current is { Recorded: true, IsStopped: false } || !IsBackground(context)) return traced.Invoke(context);
            return UntracedAsync(context);
        }

        /// <summary>Asynchronous, so that the caller keeps its request context.</summary>
        private static async Task UntracedAsync(IOutgoingGrainCallContext context)
        {
            // In a trace that is not sampled, the receiver has to know that.
            if (Activity.Current is not { IsStopped: false }) RequestContext.Remove(TraceParent);
            await context.Invoke().ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private sealed class Incoming(IIncomingGrainCallFilter traced) : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) =>
            RequestContext.Get(TraceParent) is null && IsBackground(context) ? context.Invoke() : traced.Invoke(context);
    }
}
