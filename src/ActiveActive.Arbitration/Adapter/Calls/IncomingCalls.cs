using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// The only incoming filter that Orleans runs, since each costs a short call a tenth. It runs those of ours that have anything to do with
/// a call, and then the <see cref="ApplicationBoundary"/>. Most calls go straight there.
/// </summary>
internal sealed class IncomingCalls(IServiceProvider services) : IIncomingGrainCallFilter
{
    // Resolved late: it is one of them.
    private IIncomingGrainCallFilter[] Later =>
        field ??= [.. services.GetServices<IIncomingGrainCallFilter>().SkipWhile(filter => filter is not IncomingCalls).Skip(1)];

    private IIncomingGrainCallFilter[] Ours => field ??= Array.FindAll(Later, filter => OwnCalls.IsOurs(filter.GetType()));

    private ApplicationBoundary Boundary => field ??= new([.. Later.Where(filter => !Ours.Contains(filter))], Responses, services);

    private DeepCopier<Response> Responses => field ??= services.GetRequiredService<DeepCopier<Response>>();

    private CallCrossings Crossings => field ??= services.GetRequiredService<CallCrossings>();

    /// <summary>Registers it before all other filters. Safe to call again.</summary>
    public static void PutFirst(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.RegisteredClass() == typeof(IncomingCalls)) is { } added) services.Remove(added);
        var others = services.TakeWhile(service => service.ServiceType != typeof(IIncomingGrainCallFilter)).Count();
        services.Insert(others, ServiceDescriptor.Singleton<IIncomingGrainCallFilter, IncomingCalls>());
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        StrongActivation? open = null;
        foreach (var filter in Ours)
        {
            if (filter is StrongIncomingFilter strong ? strong.IsOpen(context, out open) : !IOccasionalFilter.Takes(filter, context))
                continue;
            IIncomingGrainCallFilter[] filters = [.. IOccasionalFilter.Among(Ours, context), Boundary];
            return new IncomingCall(context, context.SourceId, context.Grain, filters, Responses).Invoke();
        }

        if (open is not null) Crossings.Count(CallSource.Of(context), context.TargetId, hasCrossed: false);
        return Boundary.RunAsync(context, open);
    }
}
